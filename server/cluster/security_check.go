package cluster

import (
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/configs"
	"github.com/minikafka/minikafka/server/security"
)

// checkSecurity refuses configs about security that would not take effect.
func (l *layout) checkSecurity(o Options) error {
	for _, b := range l.brokers {
		if err := checkListeners(b.Listeners, merged(o.Configs, o.BrokerConfigs[b.ID])); err != nil {
			return err
		}
	}
	return checkListeners(nil, o.ControllerConfigs)
}

func checkListeners(listeners []broker.Listener, set map[string]string) error {
	protocols := set["listener.security.protocol.map"]
	for _, l := range listeners {
		if protocols != "" && security.ProtocolOf(l.Name, protocols) != l.Protocol {
			return badOption("listener.security.protocol.map=%s, but the brokers have the listener %s:%s: change it with the option Listeners",
				protocols, l.Name, l.Protocol)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if err := configs.CheckSecurity(name, set[name]); err != nil {
			return badOption("%v", err)
		}
		uses := func(l broker.Listener) bool { return configs.Secures(name, l.Name, string(l.Protocol)) }
		if configs.IsSecurity(name) && strings.TrimSpace(set[name]) != (configs.Rules{}).Default(name) && !slices.ContainsFunc(listeners, uses) {
			return badOption("no listener uses %s: set the option TLS, the option Users or the option Listeners", name)
		}
	}
	return nil
}
