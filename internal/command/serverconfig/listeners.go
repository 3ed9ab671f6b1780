package serverconfig

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

// ProtocolMap is the config with the protocols of listeners.
const ProtocolMap = "listener.security.protocol.map"

// ListenVariable is the environment variable with the default of serve's --listen. The image sets it.
const ListenVariable = "MINIKAFKA_LISTEN"

// impliedListeners is the setting with the listeners that follow from KAFKA_ADVERTISED_LISTENERS, if the user has named none.
const impliedListeners = "IMPLIED_LISTENERS"

// hosts finds the hosts in a list of listeners.
var hosts = regexp.MustCompile(`://[^,]*:`)

// ParseListeners reads NAME://host:port,... with a value of [ProtocolMap]. It skips the listeners of controllers.
func ParseListeners(text, protocols string, controllers ...string) (all []cluster.Listener, err error) {
	for _, entry := range lists.Split(text) {
		name, address, ok := strings.Cut(entry, "://")
		name = strings.ToUpper(name)
		protocol := cmp.Or(security.ProtocolOf(name, protocols), cluster.Protocol(name))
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

// parseSetting is [ParseListeners] for the value of a setting, which its errors name.
func parseSetting(setting, text, protocols string, controllers []string) ([]cluster.Listener, error) {
	all, err := ParseListeners(text, protocols, controllers...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	for _, l := range all {
		address := l.Listen[0]
		isPlaceholder := checkPlaceholder("", address) != nil // It gets a better message later.
		if _, _, err := net.SplitHostPort(address); err != nil && !isPlaceholder {
			return nil, fmt.Errorf("%s: listener %q: write NAME://host:port", setting, l.Name+"://"+address)
		}
	}
	return all, nil
}

// oldListeners turns the hosts and ports of Kafka before version 3 into listeners. host.name is only advertised.
func (s Settings) oldListeners() {
	if s["advertised.listeners"] != "" {
		return
	}
	host, port := s.take("advertised.host.name"), "9092"
	if s["listeners"] != "" && host == "" {
		return
	}
	host = cmp.Or(host, s.take("host.name"))
	for _, name := range []string{"port.number", "port"} {
		if _, err := strconv.Atoi(s[name]); err == nil && s["listeners"] == "" { // Kubernetes sets KAFKA_PORT to a URL
			port = s.take(name)
			s["listeners"] = "PLAINTEXT://:" + port
		}
	}
	if host+s["advertised.port"] != "" {
		s["advertised.listeners"] = "PLAINTEXT://" + net.JoinHostPort(host, cmp.Or(s.take("advertised.port"), port))
	}
}

// listeners returns the listeners for clients, or nil if the settings say nothing of them.
func (s Settings) listeners() ([]cluster.Listener, error) {
	s.oldListeners()
	if value, set := s["listeners"]; set && value == "" {
		return nil, errors.New("listeners is empty: write NAME://host:port, or leave it out")
	}
	if s["listeners"]+s["advertised.listeners"]+s["zookeeper.connect"] == "" { // with ZooKeeper, the default listener was enough
		return nil, nil
	}
	protocols, controllers := s.take(ProtocolMap), lists.Split(strings.ToUpper(s.take("controller.listener.names")))
	all, err := parseSetting("listeners", cmp.Or(s.take("listeners", impliedListeners), "PLAINTEXT://:9092"), protocols, controllers)
	if err != nil {
		return nil, err
	}
	advertised, err := parseSetting("advertised.listeners", s.take("advertised.listeners"), protocols, controllers)
	hostname, _ := os.Hostname()
	for _, a := range slices.Concat(all, advertised) {
		host, _, _ := net.SplitHostPort(a.Listen[0])
		switch i := slices.IndexFunc(all, func(l cluster.Listener) bool { return l.Name == a.Name }); {
		case i < 0:
			return nil, fmt.Errorf("advertised.listeners has %s: add it to listeners", a.Name)
		case strings.HasPrefix(a.Listen[0], ":"):
			all[i].Advertise = []string{hostname + a.Listen[0]}
		case a.Listen[0] != all[i].Listen[0] || net.ParseIP(host) == nil: // the cluster would resolve a name
			all[i].Advertise = a.Listen
		}
	}
	return all, err
}

// narrow keeps the network away from listeners whose host the user has not named, if they advertise only loopback.
// usual is the value of [ListenVariable], whose host wins: in a container, published ports arrive on another interface.
func narrow(listeners []cluster.Listener, usual string) {
	isRemote := func(address string) bool { return loopbackOf(address) == "" }
	for _, l := range listeners {
		if len(l.Advertise) == 0 || slices.ContainsFunc(l.Advertise, isRemote) {
			return
		}
	}
	if _, address, hasScheme := strings.Cut(usual, "://"); hasScheme {
		usual = address
	}
	first, _, _ := strings.Cut(usual, ",")
	for i, l := range listeners {
		host, _, err := net.SplitHostPort(strings.TrimSpace(first))
		if err != nil {
			host = loopbackOf(l.Advertise[0])
		}
		_, port, _ := net.SplitHostPort(l.Listen[0])
		listeners[i].Listen = []string{net.JoinHostPort(host, port)}
	}
}

// loopbackOf returns the IP address of a host:port on loopback, or "" for any other.
func loopbackOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	switch {
	case strings.EqualFold(host, "localhost"):
		return "127.0.0.1"
	case net.ParseIP(host).IsLoopback():
		return host
	}
	return ""
}

// hostName is what clients can resolve. Docker's names may have underscores.
var hostName = regexp.MustCompile(`^[\pL\pN_.-]*$`)

// checkAddresses refuses addresses in which something was still to be filled in.
func checkAddresses(l cluster.Listener) error {
	for _, address := range slices.Concat(l.Advertise, l.Listen) {
		if err := checkPlaceholder("the listener "+l.Name, address); err != nil {
			return err
		}
		host, _, _ := net.SplitHostPort(address) // the cluster refuses what is not host:port
		if _, err := netip.ParseAddr(host); err != nil && !hostName.MatchString(host) {
			return fmt.Errorf("the listener %s has the host %q, which looks like a placeholder: write a name or an IP address", l.Name, host)
		}
	}
	return nil
}
