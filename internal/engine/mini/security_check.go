package mini

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	protocolMap       = "listener.security.protocol.map"
	enabledMechanisms = "sasl.enabled.mechanisms"
)

// mechanisms are the mechanisms of SASL that brokers have.
var mechanisms = []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}

// checkSecurity refuses configs with which Kafka would turn away a client that the cluster admits.
// It warns of other configs about security that have no effect.
func (l *layout) checkSecurity(o cluster.Options) error {
	for _, b := range l.brokers {
		set := merged(o.Configs, o.BrokerConfigs[b.ID])
		if err := l.checkProtocols(b.Listeners, set[protocolMap]); err != nil {
			return err
		}
		if err := l.checkConfigs(b, set); err != nil {
			return err
		}
	}
	return l.checkConfigs(broker.Config{}, o.ControllerConfigs) // controllers have no listeners
}

// checkProtocols refuses a protocol map that asks for TLS or SASL where a listener has none. If
// the map does not name a listener, any of its entries may be meant.
func (l *layout) checkProtocols(listeners []broker.Listener, protocols string) error {
	var all []cluster.Protocol
	for _, entry := range lists.Split(strings.ToUpper(protocols)) {
		_, protocol, _ := strings.Cut(entry, ":")
		all = append(all, cluster.Protocol(strings.TrimSpace(protocol)))
	}
	for _, x := range listeners {
		meant := all
		named := security.ProtocolOf(x.Name, protocols)
		if named != "" {
			meant = []cluster.Protocol{named}
		}
		met := func(p cluster.Protocol) bool {
			return (x.Protocol.TLS() || !p.TLS()) && (x.Protocol.SASL() || !p.SASL())
		}
		const text = "%s=%s, but the brokers have the listener %s:%s"
		switch {
		case len(all) == 0 || named == x.Protocol:
		case slices.ContainsFunc(meant, met):
			l.warn(text, protocolMap, protocols, x.Name, x.Protocol)
		default:
			return badOption(text+": change it with the option Listeners", protocolMap, protocols, x.Name, x.Protocol)
		}
	}
	return nil
}

// checkConfigs checks the configs that the user has set for a node.
func (l *layout) checkConfigs(node broker.Config, set map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(set)) {
		err := configs.CheckSecurity(name, set[name])
		applied := configs.IsSecurity(name) && strings.TrimSpace(set[name]) != (configs.Rules{}).Default(name)
		used := slices.ContainsFunc(node.Listeners, func(x broker.Listener) bool { return uses(x, node.Static, name) })
		switch {
		case err == nil && !applied:
		case !used && !strings.HasSuffix(name, ".policy.class.name"):
			l.warn("no listener uses %s, so it has no effect", name)
		case err != nil:
			return badOption("%v", err)
		case configs.Base(name) == enabledMechanisms:
			l.checkMechanisms(name, set[name])
		}
	}
	return nil
}

func (l *layout) checkMechanisms(name, list string) {
	for _, mechanism := range lists.Split(list) {
		if !slices.Contains(mechanisms, mechanism) {
			l.warn("%s has %s, which no client can use: choose among %s", name, mechanism, strings.Join(mechanisms, ", "))
		}
	}
}

// uses reports whether a config about security would matter for the clients of a listener.
func uses(x broker.Listener, static map[string]string, name string) bool {
	prefix := "listener.name." + strings.ToLower(x.Name) + "."
	value := func(name string) string { return strings.TrimSpace(cmp.Or(static[prefix+name], static[name])) }
	enabled := func(mechanism string) bool {
		return slices.Contains(mechanisms, mechanism) && slices.Contains(lists.Split(value(enabledMechanisms)), mechanism)
	}
	base := configs.Base(name)
	rest := strings.TrimPrefix(name, prefix)
	switch {
	case strings.HasPrefix(rest, "listener.name."): // of another listener
		return false
	case rest != base: // of a mechanism
		mechanism, _, _ := strings.Cut(rest, ".")
		return x.Protocol.SASL() && enabled(strings.ToUpper(mechanism))
	case strings.HasPrefix(base, "sasl.oauthbearer."):
		return x.Protocol.SASL() && enabled("OAUTHBEARER")
	case strings.HasPrefix(base, "sasl."):
		return x.Protocol.SASL()
	case strings.HasPrefix(base, "ssl.principal."): // only certificates of clients have names to map
		return x.Protocol == cluster.SSL && cmp.Or(value("ssl.client.auth"), "none") != "none"
	case strings.HasPrefix(base, "ssl."):
		return x.Protocol.TLS()
	}
	return true
}
