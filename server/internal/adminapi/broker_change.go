package adminapi

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// checkBrokerChange checks a change of the dynamic configs of one broker, or of all (DynamicBrokerConfig.validate).
// A value that stays as it is passes the rules of this file, so it cannot block a change of another config.
func checkBrokerChange(b *broker.Broker, now, next map[string]string, one bool) error {
	rules := configs.Rules{Release: b.Static.Release}
	if err := cmp.Or(rules.CheckBrokerChange(next, one), checkSecurityChange(b, now, next)); err != nil {
		return err
	}
	before := values(b)
	after := before
	if one {
		after.Own = next
	} else {
		after.Cluster = next
	}
	if admitsNoHost(after) && !admitsNoHost(before) {
		return invalid("max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides property is set.")
	}
	for _, name := range slices.Sorted(maps.Keys(next)) {
		if old, wasSet := now[name]; wasSet && old == next[name] {
			continue
		}
		if err := checkNewValue(b, after, name); err != nil {
			return err
		}
	}
	return nil
}

func admitsNoHost(v configs.BrokerValues) bool {
	overrides, _ := v.Value("max.connections.per.ip.overrides")
	return v.Int("max.connections.per.ip") == 0 && overrides == ""
}

// checkNewValue has the rules that the catalogue cannot express. Those for configs without effect are left out.
func checkNewValue(b *broker.Broker, v configs.BrokerValues, name string) error {
	switch name {
	case "max.connections":
		if v.Int(name) == 0 {
			return invalid("Invalid max.connections 0")
		}
	case "group.consumer.assignment.interval.ms", "group.share.assignment.interval.ms", "group.streams.assignment.interval.ms":
		if low := strings.Replace(name, "assignment", "min.assignment", 1); v.Int(name) < v.Int(low) {
			return invalid("%s must be greater than or equal to %s", name, low)
		}
		if high := strings.Replace(name, "assignment", "max.assignment", 1); v.Int(name) > v.Int(high) {
			return invalid("%s must be less than or equal to %s", name, high)
		}
	case "listeners":
		return checkListeners(v, b.Config.Listeners[0].Name)
	case "listener.security.protocol.map":
		if len(v.List(name)) == 0 {
			return invalid("No security protocol defined for listener %s", b.Config.Listeners[0].Name)
		}
	}
	return nil
}

// endpoint matches NAME://host:port.
var endpoint = regexp.MustCompile(`^(.*)://([][\w%.:-]*):(-?\d+)$`)

// checkListeners refuses listeners with which Kafka could not start. The one between the brokers must stay.
func checkListeners(v configs.BrokerValues, interBroker string) error {
	type binding struct {
		port string
		ipv6 bool
	}
	names := map[string]bool{}
	bound := map[binding]bool{}
	for _, listener := range v.List("listeners") {
		parts := endpoint.FindStringSubmatch(listener)
		if parts == nil {
			return invalid("Unable to parse %s to a broker endpoint", listener)
		}
		name := strings.ToUpper(parts[1])
		at := binding{port: parts[3], ipv6: strings.Contains(parts[2], ":")}
		switch {
		case !hasProtocol(v, name):
			return invalid("No security protocol defined for listener %s", name)
		case names[name]:
			return invalid("Each listener must have a different name, but two have %s", name)
		case bound[at] && at.port != "0":
			return invalid("Each listener must have a different port, but two have %s", at.port)
		}
		names[name] = true
		bound[at] = true
	}
	if !names[strings.ToUpper(interBroker)] {
		return invalid("listeners must include the inter-broker listener %s", interBroker)
	}
	return nil
}

func hasProtocol(v configs.BrokerValues, listener string) bool {
	return cluster.Protocol(listener).Known() || slices.ContainsFunc(v.List("listener.security.protocol.map"), func(entry string) bool {
		name, _, _ := strings.Cut(entry, ":")
		return strings.EqualFold(strings.TrimSpace(name), listener)
	})
}

// checkSecurityChange refuses changes of a listener's security: a broker reads it only from its static configs.
func checkSecurityChange(b *broker.Broker, now, next map[string]string) error {
	for name, value := range next {
		for _, l := range b.Config.Listeners {
			if value != now[name] && (name == "listener.security.protocol.map" || configs.Secures(name, l.Name, string(l.Protocol))) {
				return invalid("minikafka cannot update %s dynamically: set it when the cluster starts.", name)
			}
		}
	}
	return nil
}
