package configs

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/election"
)

const rackTags = "streams.rack.aware.assignment.tags"

// ValidateGroup refuses unknown configs, invalid values, and values outside the broker's
// limits with election.ErrInvalidConfig (GroupConfig.validate).
func (b BrokerValues) ValidateGroup(set map[string]string) error {
	unknown := func(name string) error { return invalid("Unknown group config name: " + name) }
	if err := b.rules().validate(Group, set, unknown, b.withinLimits); err != nil {
		return err
	}
	// Not in withinLimits: parsing removes duplicates.
	tags := splitList(strings.TrimSpace(set[rackTags]))
	if len(unique(tags)) < len(tags) {
		return invalid(rackTags + " must not contain duplicate tag keys.")
	}
	g := b.Group(set)
	for _, kind := range []string{"consumer", "share", "streams"} {
		session, heartbeat := kind+".session.timeout.ms", kind+".heartbeat.interval.ms"
		if g.Int(session) <= g.Int(heartbeat) {
			return invalid(session + " must be greater than " + heartbeat)
		}
	}
	return nil
}

// withinLimits checks a group's config against the broker's configs.
func (b BrokerValues) withinLimits(c *Config, value string) error {
	switch low, high := groupLimits(c.Name); {
	case c.Name == "streams.assignor.name" && !slices.Contains(b.List(c.Broker), value):
		return invalid(fmt.Sprintf("%s '%s' is not a registered task assignor. Registered assignors are: [%s].",
			c.Name, value, strings.Join(b.List(c.Broker), ", ")))
	case c.Name == "errors.deadletterqueue.topic.name" && strings.HasPrefix(value, "__"):
		return invalid(c.Name + ": DLQ topic name must not start with '__'")
	case b.clamped(c.Name, value) == value:
		return nil
	case high == "":
		return invalid(fmt.Sprintf("%s must be greater than or equal to %d", c.Name, b.Int(low)))
	case low == "":
		return invalid(fmt.Sprintf("%s must be less than or equal to %d", c.Name, b.Int(high)))
	default:
		return invalid(fmt.Sprintf("%s must be in the range %d to %d inclusive.", c.Name, b.Int(low), b.Int(high)))
	}
}

// groupLimits returns the broker configs that limit a group's config, such as
// group.consumer.min.session.timeout.ms; "" means no limit.
func groupLimits(name string) (low, high string) {
	kind, rest, _ := strings.Cut(name, ".")
	rest = strings.TrimPrefix(rest, "num.")
	low, high = "group."+kind+".min."+rest, "group."+kind+".max."+rest
	if Lookup(Broker, low) == nil {
		low = ""
	}
	if Lookup(Broker, high) == nil {
		high = ""
	}
	return low, high
}

// clamped returns a group's value within the broker's limits, which may have changed
// since the value was set (KIP-1240, GroupConfig.evaluate).
func (b BrokerValues) clamped(name, value string) string {
	low, high := groupLimits(name)
	switch {
	case low != "" && mustInt(name, value) < b.Int(low):
		value, _ = b.Value(low)
	case high != "" && mustInt(name, value) > b.Int(high):
		value, _ = b.Value(high)
	}
	return value
}

// ValidateClientMetrics refuses unknown configs and invalid values with
// election.ErrInvalidRequest or election.ErrInvalidConfig (ClientMetricsConfigs.validate).
func ValidateClientMetrics(set map[string]string) error {
	unknown := func(name string) error {
		return refuse(election.ErrInvalidRequest, "Unknown client metrics configuration: "+name)
	}
	return Rules{}.validate(ClientMetrics, set, unknown, func(c *Config, value string) error {
		switch c.Name {
		case "interval.ms":
			const least, most = 100, 3_600_000
			if n, err := strconv.Atoi(value); err != nil || n < least || n > most {
				return refuse(election.ErrInvalidRequest, fmt.Sprintf(
					"Invalid value %s for interval.ms, interval must be between %d and %d (1 hour)", value, least, most))
			}
		case "match":
			return checkMatch(value)
		}
		return nil
	})
}

// checkMatch checks the patterns by which a subscription selects clients.
func checkMatch(value string) error {
	for _, pattern := range splitList(value) {
		name, expression, ok := strings.Cut(pattern, "=")
		switch strings.TrimSpace(name) {
		case "client_instance_id", "client_id", "client_software_name", "client_software_version",
			"client_source_address", "client_source_port":
		default:
			ok = false
		}
		if _, err := regexp.Compile(strings.TrimSpace(expression)); !ok || err != nil {
			return invalid("Illegal client matching pattern: " + pattern)
		}
	}
	return nil
}

// DescribeClientMetrics describes a subscription's configs, sorted by name
// (ConfigHelper.createClientMetricsConfigEntry).
func DescribeClientMetrics(set map[string]string) []Entry {
	var entries []Entry
	for _, c := range catalogue().described[ClientMetrics] {
		e := c.entry(c.Default)
		if v, ok := set[c.Name]; ok {
			e = c.entry(&v)
			e.Synonyms = []Synonym{{c.Name, &v, FromClientMetrics}}
		}
		entries = append(entries, e.fromSynonyms())
	}
	return entries
}
