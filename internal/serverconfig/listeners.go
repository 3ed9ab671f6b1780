package serverconfig

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/properties"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/security"
)

// ProtocolMap is the config with the protocols of listeners.
const ProtocolMap = "listener.security.protocol.map"

// hosts finds the hosts in a list of listeners.
var hosts = regexp.MustCompile(`://[^,]*:`)

// ParseListeners reads NAME://host:port,... with a value of [ProtocolMap]. It skips the listeners of controllers.
func ParseListeners(text, protocols string, controllers ...string) (all []cluster.Listener, err error) {
	for _, entry := range properties.List(text) {
		name, address, ok := strings.Cut(entry, "://")
		name = strings.ToUpper(name)
		protocol := cmp.Or(security.ProtocolOf(name, protocols), security.Protocol(name))
		switch {
		case !ok:
			return nil, fmt.Errorf("listener %q: write NAME://host:port", entry)
		case slices.Contains(controllers, name):
		case !protocol.Known():
			return nil, fmt.Errorf("listener %q: give it PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL in %s", name, ProtocolMap)
		default:
			all = append(all, cluster.Listener{Name: name, Protocol: protocol, Listen: []string{address}})
		}
	}
	return all, nil
}

// listeners returns the listeners for clients, or nil if the settings say nothing of them.
func (s Settings) listeners() ([]cluster.Listener, error) {
	if host := s["advertised.host.name"]; host != "" && s["advertised.listeners"] == "" { // before Kafka 3
		s["advertised.listeners"] = "PLAINTEXT://" + net.JoinHostPort(s.take("advertised.host.name"), cmp.Or(s.take("advertised.port"), "9092"))
	}
	if value, set := s["listeners"]; set && value == "" {
		return nil, errors.New("listeners is empty: write NAME://host:port, or leave it out")
	}
	if s["listeners"]+s["advertised.listeners"]+s["zookeeper.connect"] == "" { // with ZooKeeper, the default listener was enough
		return nil, nil
	}
	protocols, controllers := s.take(ProtocolMap), properties.List(strings.ToUpper(s.take("controller.listener.names")))
	all, err := ParseListeners(cmp.Or(s.take("listeners"), "PLAINTEXT://:9092"), protocols, controllers...)
	if err != nil {
		return nil, err
	}
	advertised, err := ParseListeners(s.take("advertised.listeners"), protocols, controllers...)
	hostname, _ := os.Hostname()
	for _, a := range slices.Concat(all, advertised) {
		switch i := slices.IndexFunc(all, func(l cluster.Listener) bool { return l.Name == a.Name }); {
		case i < 0:
			return nil, fmt.Errorf("advertised.listeners has %s: add it to listeners", a.Name)
		case strings.HasPrefix(a.Listen[0], ":"):
			all[i].Advertise = []string{hostname + a.Listen[0]}
		case a.Listen[0] != all[i].Listen[0]:
			all[i].Advertise = a.Listen
		}
	}
	return all, err
}
