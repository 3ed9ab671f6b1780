package configs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/election"
)

// Rules is the catalogue as the controller uses it (election.ConfigRules). Errors have
// Kafka's message and wrap an error of package election.
type Rules struct {
	// Release is the name of the release whose rules these are, such as 3.9. "" means the latest.
	Release string
}

// ValidateTopic refuses unknown configs and invalid values with
// election.ErrInvalidConfig (LogConfig.validate).
func (r Rules) ValidateTopic(configs map[string]string) error {
	unknown := func(name string) error { return invalid("Unknown topic config name: " + name) }
	if err := r.validate(Topic, configs, unknown, func(*Config, string) error { return nil }); err != nil {
		return err
	}
	t := BrokerValues{}.Topic(configs)
	if least, most := t.Int("min.compaction.lag.ms"), t.Int("max.compaction.lag.ms"); least > most {
		return invalid(fmt.Sprintf("conflict topic config setting min.compaction.lag.ms (%d) > max.compaction.lag.ms (%d)",
			least, most))
	}
	if t.Bool("remote.storage.enable") {
		return invalid("Tiered Storage functionality is disabled in the broker. " +
			"Topic cannot be configured with remote log storage.")
	}
	return nil
}

// validate checks the configs of a resource in the order of their names. unknown makes the error
// for a name that the scope lacks, and more checks a value that is valid in the catalogue.
func (r Rules) validate(s Scope, set map[string]string, unknown func(name string) error, more validator) error {
	if err := checkLengths(set); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		c := r.Lookup(s, name)
		if c == nil {
			return unknown(name)
		}
		value, err := c.Parse(set[name])
		if err != nil {
			return invalid(err.Error())
		}
		if err := more(c, value); err != nil {
			return err
		}
	}
	return nil
}

// ValidateBroker refuses only values that are too long: the broker that received the
// request has checked the rest with [Rules.CheckBrokerChange], and Kafka's controller does
// not repeat that (ControllerConfigurationValidator).
func (Rules) ValidateBroker(configs map[string]string) error { return checkLengths(configs) }

// IsList reports whether a config is a list, in any scope.
func (Rules) IsList(name string) bool {
	for _, s := range []Scope{Topic, Broker, Group, ClientMetrics} {
		if c := Lookup(s, name); c != nil && c.Type == List {
			return true
		}
	}
	return false
}

// Default returns the default of a config, and "" if that is null or Kafka does not know
// the config.
func (Rules) Default(name string) string {
	for _, s := range []Scope{Broker, Topic, Group, ClientMetrics} {
		if c := Lookup(s, name); c != nil {
			return *cmp.Or(c.Default, new(""))
		}
	}
	return ""
}

// CheckBrokerChange checks the dynamic configs that brokers would have after a change, as
// a broker does before it sends the change to the controller
// (DynamicBrokerConfig.validate). Known configs must be dynamic and have valid values;
// unknown ones are accepted. one means the configs of one broker, not of all. Errors are
// election.ErrInvalidRequest.
func (r Rules) CheckBrokerChange(configs map[string]string, one bool) error {
	names := slices.Sorted(maps.Keys(configs))
	fixed, bare, each := r.restricted(names)
	switch {
	case fixed != nil:
		return refuseNames("Cannot update these configs dynamically", fixed)
	case bare != nil:
		return refuseNames("These security configs can be dynamically updated only per-listener using the listener prefix", bare)
	}
	for _, name := range names {
		base, _ := listenerConfig(name)
		if c := r.Lookup(Broker, base); c != nil && c.Update != ReadOnly {
			if _, err := c.Parse(configs[name]); err != nil {
				return refuse(election.ErrInvalidRequest, err.Error())
			}
		}
	}
	if each != nil && !one {
		return refuseNames("Cannot update these configs at default cluster level, broker id must be specified", each)
	}
	if message := logsTogether(BrokerValues{Own: configs}); message != "" {
		return refuse(election.ErrInvalidRequest, message)
	}
	return nil
}

// restricted returns the broker configs that may not change freely at run time: fixed ones never
// change, bare ones lack the prefix of a listener, and each must be set for one broker at a time.
func (r Rules) restricted(names []string) (fixed, bare, each []string) {
	for _, name := range names {
		base, listener := listenerConfig(name)
		switch c := r.Lookup(Broker, base); {
		case listener:
			if base != "max.connections" && base != "max.connection.creation.rate" && base != "num.network.threads" {
				each = append(each, name)
			}
		case c == nil:
		case c.Update == ReadOnly:
			fixed = append(fixed, name)
		case isStore(name):
			bare = append(bare, name)
		case c.Update == PerBroker:
			each = append(each, name)
		}
	}
	return fixed, bare, each
}

// isStore reports whether a config is about keys and certificates
// (SslConfigs.RECONFIGURABLE_CONFIGS).
func isStore(name string) bool {
	return name == "ssl.key.password" || strings.HasPrefix(name, "ssl.keystore.") || strings.HasPrefix(name, "ssl.truststore.")
}

// CheckStatic refuses invalid values among the configs that a broker is started with.
// Like Kafka it accepts unknown names. See also [CheckTogether].
func (r Rules) CheckStatic(configs map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		base, _ := listenerConfig(name)
		if c := r.Lookup(Broker, base); c != nil {
			if _, err := c.Parse(configs[name]); err != nil {
				return invalid(err.Error())
			}
		}
	}
	return nil
}

// IsBroker reports whether Kafka knows a broker config, or one of a listener.
func IsBroker(name string) bool { return Lookup(Broker, Base(name)) != nil }

// listenerConfig removes the prefix listener.name.NAME. from a name; ok reports whether
// there was one.
func listenerConfig(name string) (base string, ok bool) {
	if rest, ok := strings.CutPrefix(name, "listener.name."); ok {
		if _, base, ok := strings.Cut(rest, "."); ok {
			return base, true
		}
	}
	return name, false
}

func refuseNames(why string, names []string) error {
	return refuse(election.ErrInvalidRequest, why+": ["+strings.Join(names, ", ")+"]")
}

func invalid(message string) error { return refuse(election.ErrInvalidConfig, message) }

func refuse(sentinel error, message string) error {
	return &election.Error{Err: sentinel, Message: message}
}
