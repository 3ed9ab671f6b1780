package configs

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
)

// Source is the place where a value was set, numbered as in the protocol (ConfigSource).
type Source int8

// The sources.
const (
	FromTopic         Source = 1
	FromBroker        Source = 2 // dynamic, this broker
	FromCluster       Source = 3 // dynamic, all brokers
	FromStatic        Source = 4
	FromDefault       Source = 5
	FromLogger        Source = 6
	FromClientMetrics Source = 7
	FromGroup         Source = 8
)

// BrokerValues are the configs of one broker, by the place where they were set. The maps
// are never written. An invalid value counts as not set.
type BrokerValues struct {
	Own     map[string]string // dynamic configs of this broker
	Cluster map[string]string // dynamic configs of all brokers
	Static  map[string]string // what the broker was started with
	// Release is the name of the release whose configs these are, such as 3.9. "" means the latest.
	Release string
}

// layer is one place where configs are set.
type layer struct {
	set    map[string]string
	source Source
}

// layers returns the strongest first.
func (b BrokerValues) layers() [3]layer {
	return [3]layer{{b.Own, FromBroker}, {b.Cluster, FromCluster}, {b.Static, FromStatic}}
}

// Listener returns the configs of one listener: those that the broker was started with, and that
// have the prefix listener.name.NAME., are stronger than others.
func (b BrokerValues) Listener(name string) BrokerValues {
	own := map[string]string{}
	for key, value := range b.Static {
		if config, ok := strings.CutPrefix(key, "listener.name."+strings.ToLower(name)+"."); ok {
			own[config] = value
		}
	}
	b.Static = maps.Clone(b.Static)
	maps.Copy(b.Static, own)
	return b
}

// Value returns the effective value of a broker config; ok is false if it is null. A
// layer that sets a synonym hides the config in weaker layers
// (DynamicBrokerConfig.overrideProps). Value panics if Kafka does not know the name.
func (b BrokerValues) Value(name string) (value string, ok bool) {
	c := b.mustLookup(Broker, name)
	for _, l := range b.layers() {
		if v, set := l.set[name]; set {
			if parsed, err := c.Parse(v); err == nil {
				return parsed, true
			}
			continue
		}
		if slices.ContainsFunc(synonyms(name), func(s synonym) bool { _, ok := l.set[s.name]; return ok }) {
			break
		}
	}
	if c.Default == nil {
		return "", false
	}
	return *c.Default, true
}

// synonym is a broker config that sets the same thing in another unit.
type synonym struct {
	name string
	unit int64 // in ms; 0 means that the value needs no conversion
}

// synonyms returns the broker configs that set the same thing as this one, including
// itself, in their order of precedence.
func synonyms(name string) []synonym {
	const minute, hour = 60_000, 60 * 60_000
	switch name {
	case "log.roll.ms", "log.roll.hours":
		return []synonym{{"log.roll.ms", 0}, {"log.roll.hours", hour}}
	case "log.roll.jitter.ms", "log.roll.jitter.hours":
		return []synonym{{"log.roll.jitter.ms", 0}, {"log.roll.jitter.hours", hour}}
	case "log.flush.interval.ms":
		return []synonym{{"log.flush.interval.ms", 0}, {"log.flush.scheduler.interval.ms", 0}}
	case "log.retention.ms", "log.retention.minutes", "log.retention.hours":
		return []synonym{{"log.retention.ms", 0}, {"log.retention.minutes", minute}, {"log.retention.hours", hour}}
	}
	return []synonym{{name, 0}}
}

// TopicValues are the effective configs of one topic on one broker.
type TopicValues struct {
	broker    BrokerValues
	overrides map[string]string
}

// Topic returns a topic's configs; the broker's are their defaults.
func (b BrokerValues) Topic(overrides map[string]string) TopicValues {
	return TopicValues{b, overrides}
}

// Value returns the effective value of a topic config; no topic config is null.
func (t TopicValues) Value(name string) string {
	v, _ := t.broker.resolve(t.broker.mustLookup(Topic, name), layer{t.overrides, FromTopic})
	return v
}

// resolve finds the value and the source of a topic's or a group's config as Kafka's controller
// does (KafkaConfigSchema.resolveEffectiveTopicConfig). own is what the topic or group sets.
func (b BrokerValues) resolve(c *Config, own layer) (string, Source) {
	if v, ok := own.set[c.Name]; ok {
		if parsed, err := c.Parse(v); err == nil {
			return parsed, own.source
		}
	}
	if c.Broker == "" {
		return *c.Default, FromDefault
	}
	for _, l := range b.layers() {
		for _, s := range synonyms(c.Broker) {
			if v, ok := l.set[s.name]; ok {
				if converted, err := b.convert(s, v); err == nil {
					return converted, l.source
				}
			}
		}
	}
	if c.Default == nil { // a group's assignor: the first of the broker's
		v, _ := b.Value(c.Broker)
		first, _, _ := strings.Cut(v, ",")
		return first, FromDefault
	}
	return *c.Default, FromDefault
}

// convert converts a synonym's value to the unit of the topic config. Negative values
// mean unlimited.
func (b BrokerValues) convert(s synonym, value string) (string, error) {
	parsed, err := b.mustLookup(Broker, s.name).Parse(value)
	if err != nil || s.unit == 0 {
		return parsed, err
	}
	n := mustInt(s.name, parsed)
	if n < 0 {
		return "-1", nil
	}
	return strconv.FormatInt(n*s.unit, 10), nil
}

// GroupValues are the effective configs of one group on one broker.
type GroupValues struct {
	broker    BrokerValues
	overrides map[string]string
}

// Group returns a group's configs; the broker's are their defaults.
func (b BrokerValues) Group(overrides map[string]string) GroupValues {
	return GroupValues{b, overrides}
}

// Value returns the effective value of a group config, within the broker's limits.
func (g GroupValues) Value(name string) string {
	v, source := g.broker.resolve(g.broker.mustLookup(Group, name), layer{g.overrides, FromGroup})
	if source == FromGroup {
		return g.broker.clamped(name, v)
	}
	return v
}

// The typed methods panic if the config has another type, or is null.

// Int returns the value of a SHORT, INT or LONG config.
func (b BrokerValues) Int(name string) int64 { v, _ := b.Value(name); return mustInt(name, v) }

// Bool returns the value of a BOOLEAN config.
func (b BrokerValues) Bool(name string) bool { v, _ := b.Value(name); return v == "true" }

// List returns the value of a LIST config.
func (b BrokerValues) List(name string) []string { v, _ := b.Value(name); return splitList(v) }

// Int returns the value of a SHORT, INT or LONG config.
func (t TopicValues) Int(name string) int64 { return mustInt(name, t.Value(name)) }

// Bool returns the value of a BOOLEAN config.
func (t TopicValues) Bool(name string) bool { return t.Value(name) == "true" }

// Int returns the value of an INT or LONG config.
func (g GroupValues) Int(name string) int64 { return mustInt(name, g.Value(name)) }

// Ms returns the value of a config in milliseconds, but at most a hundred years.
func (b BrokerValues) Ms(name string) time.Duration { return durations.Millis(b.Int(name)) }

// Ms returns the value of a config in milliseconds, but at most a hundred years.
func (g GroupValues) Ms(name string) time.Duration { return durations.Millis(g.Int(name)) }

func mustInt(name, value string) int64 {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		panic(fmt.Sprintf("configs: %s is not a number: %q", name, value))
	}
	return n
}

func mustFloat(name, value string) float64 {
	d, err := parseDouble(value)
	if err != nil {
		panic(fmt.Sprintf("configs: %s is not a number: %q", name, value))
	}
	return d
}

func (b BrokerValues) mustLookup(s Scope, name string) *Config {
	c := b.rules().Lookup(s, name)
	if c == nil {
		panic(fmt.Sprintf("configs: unknown config %q", name))
	}
	return c
}
