package mini

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// maxDefaultReplicas limits the default replication factor.
const maxDefaultReplicas = 3

// layout is the result of the options.
type layout struct {
	asked      cluster.Options           // to compare with a stored cluster
	brokers    []broker.Config           // what differs between brokers
	added      broker.Config             // what brokers that are added later have in common
	controller election.ControllerConfig // what all controllers have in common
	topics     []cluster.Topic
	release    *release.Release
	authority  *security.Authority // nil unless the cluster makes its certificates
	stored     *security.Authority // that of the data directory, or nil
	tokens     *security.TokenIssuer
	wait       time.Duration
	warnings   []string // about configs that are accepted, but may not do what the user wants
	// firstProducerID is the same for all brokers.
	firstProducerID uint32
}

// warn notes a warning, unless it is known.
func (l *layout) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(l.warnings, text) {
		l.warnings = append(l.warnings, text)
	}
}

// plan checks the options. Its errors wrap ErrOption.
func plan(o cluster.Options) (*layout, error) {
	o = withTrimmedConfigs(o)
	l := &layout{asked: o, wait: cmp.Or(o.WaitTimeout, o.Timings.Wait), firstProducerID: o.FirstProducerID}
	switch {
	case max(o.Brokers, len(o.BrokerIDs)) > limits.Brokers:
		return nil, badOption("%d brokers: a cluster has at most %d", max(o.Brokers, len(o.BrokerIDs)), limits.Brokers)
	case o.Controllers > limits.Controllers:
		return nil, badOption("%d controllers: a cluster has at most %d", o.Controllers, limits.Controllers)
	case l.wait <= 0:
		return nil, badOption("WaitTimeout of %v: it must be positive", l.wait)
	case o.Timings.RetryISR <= 0:
		return nil, badOption("Timings.RetryISR of %v: it must be positive", o.Timings.RetryISR)
	case o.Timings.Forward <= 0:
		return nil, badOption("Timings.Forward of %v: it must be positive", o.Timings.Forward)
	}
	for _, step := range []func(cluster.Options) error{l.planBrokers, l.planListeners, l.planRelease, l.planConfigs, l.planFeatures, l.planTopics} {
		if err := step(o); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// withTrimmedConfigs removes the white space around the values of static configs, as Kafka does. It changes no map of the caller.
func withTrimmedConfigs(o cluster.Options) cluster.Options {
	trimmed := func(set map[string]string) map[string]string {
		set = maps.Clone(set)
		for name, value := range set {
			set[name] = strings.TrimSpace(value)
		}
		return set
	}
	o.Configs = trimmed(o.Configs)
	o.ControllerConfigs = trimmed(o.ControllerConfigs)
	o.Timings.Configs = trimmed(o.Timings.Configs)
	o.BrokerConfigs = maps.Clone(o.BrokerConfigs)
	for id, set := range o.BrokerConfigs {
		o.BrokerConfigs[id] = trimmed(set)
	}
	return o
}

func badOption(format string, args ...any) error {
	return fmt.Errorf("%w: %s", cluster.ErrOption, fmt.Sprintf(format, args...))
}

func (l *layout) planBrokers(o cluster.Options) error {
	ids := o.BrokerIDs
	if len(ids) == 0 {
		if o.Brokers < 1 {
			return badOption("%d brokers: at least one is needed", o.Brokers)
		}
		for i := range o.Brokers {
			ids = append(ids, int32(i))
		}
	} else if o.Brokers > 1 && o.Brokers != len(ids) {
		return badOption("%d brokers, but %d broker ids", o.Brokers, len(ids))
	}
	for i, id := range ids {
		if id < 0 {
			return badOption("broker id %d: ids start at 0", id)
		}
		if slices.Contains(ids[:i], id) {
			return badOption("duplicate broker id %d", id)
		}
		l.brokers = append(l.brokers, broker.Config{ID: id, Users: o.Users})
	}
	if len(o.Racks) != 0 && len(o.Racks) != len(ids) {
		return badOption("%d racks for %d brokers", len(o.Racks), len(ids))
	}
	for i, rack := range o.Racks {
		l.brokers[i].Rack = rack
	}
	if o.Controllers < 1 {
		return badOption("%d controllers: at least one is needed", o.Controllers)
	}
	for i := range o.Controllers {
		l.controller.Peers = append(l.controller.Peers, int32(i))
	}
	return nil
}

// planListeners gives each broker its listeners.
func (l *layout) planListeners(o cluster.Options) error {
	all := o.Listeners
	if len(all) == 0 {
		p := security.NewProtocol(o.TLS, len(o.Users) > 0)
		all = []cluster.Listener{{Name: string(p), Protocol: p, Listen: o.Listen, Advertise: o.Advertise}}
	} else if len(o.Listen)+len(o.Advertise) > 0 || o.TLS {
		return badOption("the option Listeners replaces the option Listen, the option Advertise and the option TLS")
	}
	for i, x := range all {
		if !x.Protocol.Known() {
			return badOption("listener %s: unknown protocol %q", x.Name, x.Protocol)
		}
		if slices.ContainsFunc(all[:i], func(other cluster.Listener) bool { return other.Name == x.Name }) {
			return badOption("duplicate listener %s", x.Name)
		}
		if err := checkForms(x, len(o.Listeners) > 0); err != nil {
			return err
		}
		if err := l.planAddresses(x); err != nil {
			return err
		}
	}
	return nil
}

// checkForms names the option or the listener that has a malformed address.
func checkForms(x cluster.Listener, isNamed bool) error {
	for i, address := range slices.Concat(x.Listen, x.Advertise) {
		_, _, err := hostPort(address)
		switch {
		case err == nil:
		case isNamed:
			return fmt.Errorf("%w, in the listener %s", err, x.Name)
		case i < len(x.Listen):
			return fmt.Errorf("%w, in the option Listen", err)
		default:
			return fmt.Errorf("%w, in the option Advertise", err)
		}
	}
	return nil
}

// planAddresses adds a listener to each broker.
func (l *layout) planAddresses(x cluster.Listener) error {
	if len(x.Listen) == 0 {
		x.Listen = []string{"127.0.0.1:0"}
	}
	listen, err := l.oneEach("addresses to listen on", x.Listen)
	if err != nil {
		return err
	}
	advertise, err := l.oneEach("advertised addresses", x.Advertise)
	if err != nil {
		return err
	}
	for i := range l.brokers {
		b := broker.Listener{Name: x.Name, Protocol: x.Protocol, Listen: listen[i]}
		if len(advertise) > 0 {
			b.Advertise = advertise[i]
			if slices.Contains(advertise[:i], b.Advertise) && b.Advertise != b.Listen {
				return badOption("duplicate advertised address %q", b.Advertise)
			}
		}
		if err := checkAddresses(&b); err != nil {
			return err
		}
		l.brokers[i].Listeners = append(l.brokers[i].Listeners, b)
	}
	return nil
}

// checkAddresses also sets what clients are told if they cannot dial the address on which
// the broker listens.
func checkAddresses(b *broker.Listener) error {
	host, port, err := hostPort(b.Listen)
	if err != nil {
		return err
	}
	if b.Advertise != "" {
		host, port, err := hostPort(b.Advertise)
		// If both addresses are the same, the broker fills in the free port that it gets.
		lacksPort := port == 0 && b.Advertise != b.Listen
		if err == nil && (host == "" || lacksPort) {
			err = badOption("advertised address %q: clients need a host and a port", b.Advertise)
		}
		return err
	}
	if host != "" && !net.ParseIP(host).IsUnspecified() {
		return nil
	}
	if port == 0 {
		return badOption("address %q: set the addresses to advertise too", b.Listen)
	}
	b.Advertise = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	return nil
}

// oneEach returns an address for each broker, unless there are none. After a single one, the
// others have the next ports.
func (l *layout) oneEach(what string, addresses []string) ([]string, error) {
	n := len(l.brokers)
	if len(addresses) != 1 {
		if len(addresses) != 0 && len(addresses) != n {
			return nil, badOption("%d %s for %d brokers: give one, or one for each", len(addresses), what, n)
		}
		return addresses, nil
	}
	host, port, err := hostPort(addresses[0])
	if err != nil {
		return nil, err
	}
	if port+n-1 > 65535 {
		return nil, badOption("address %q: there are not enough ports after it for %d brokers", addresses[0], n)
	}
	all := []string{net.JoinHostPort(host, strconv.Itoa(port))}
	for i := range n - 1 {
		all = append(all, laterPort(all[i], 1))
	}
	return all, nil
}

func hostPort(address string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, badOption("address %q is not host:port", address)
	}
	port, err = strconv.Atoi(text)
	if err != nil || port < 0 || port > 65535 {
		return "", 0, badOption("address %q: the port must be a number from 0 to 65535", address)
	}
	return host, port, nil
}

// reserved are the configs that follow from options, and which ones.
var reserved = map[string]string{
	"node.id":                             "BrokerIDs",
	"broker.id":                           "BrokerIDs",
	"broker.rack":                         "Racks",
	"listeners":                           "Listen",
	"advertised.listeners":                "Advertise",
	"log.dir":                             "DataDir",
	"log.dirs":                            "DataDir",
	"metadata.log.dir":                    "DataDir",
	"process.roles":                       "Controllers",
	"controller.quorum.voters":            "Controllers",
	"controller.quorum.bootstrap.servers": "Controllers",
	"controller.listener.names":           "Controllers",
}

func (l *layout) planConfigs(o cluster.Options) error {
	layers := []map[string]string{o.Configs, o.ControllerConfigs}
	for id, layer := range o.BrokerConfigs {
		if !slices.Contains(l.ids(), id) {
			return badOption("a config for unknown broker %d", id)
		}
		layers = append(layers, layer)
	}
	rules := configs.Rules{Release: l.release.Name}
	for _, layer := range layers {
		for _, name := range slices.Sorted(maps.Keys(layer)) {
			if option := reserved[name]; option != "" {
				return badOption("config %s follows from the option %s", name, option)
			}
			if rules.Lookup(configs.Broker, configs.Base(name)) == nil {
				return unknownConfig(name)
			}
		}
		if err := rules.CheckStatic(layer); err != nil {
			return badOption("%v", err)
		}
	}
	return l.planStatic(o, layers)
}

// planStatic gives each node its static configs. layers are all that the user has set.
func (l *layout) planStatic(o cluster.Options, layers []map[string]string) error {
	secured, err := l.planSecurity(o)
	if err != nil {
		return fmt.Errorf("minikafka: %w", err)
	}
	timers := followingTimers(o.Timings, layers, l.warn)
	common := merged(l.sized(), secured, timers, o.Configs)
	for i := range l.brokers {
		b := &l.brokers[i]
		b.Static = merged(common, o.BrokerConfigs[b.ID])
		b.UnsignedTokens = l.withUnsignedTokens(merged(o.Configs, o.BrokerConfigs[b.ID]))
		b.FitReplicas = o.FitReplicas
		if err := configs.CheckTogether(b.Static); err != nil {
			return badOption("broker %d: %v", b.ID, err)
		}
		b.Timing, err = brokerTiming(o.Timings, b.Static, merged(o.Configs, o.BrokerConfigs[b.ID]))
		if err != nil {
			return err
		}
	}
	l.added = broker.Config{Users: o.Users, Tokens: l.tokens, UnsignedTokens: l.withUnsignedTokens(o.Configs), Static: common, FitReplicas: o.FitReplicas}
	l.added.Timing, err = brokerTiming(o.Timings, common, o.Configs)
	if err != nil {
		return err
	}
	l.controller.Static = merged(common, o.ControllerConfigs)
	timing, err := brokerTiming(o.Timings, l.controller.Static, merged(o.Configs, o.ControllerConfigs))
	l.controller.Timing = timing.Election
	return err
}

// unknownConfig is the error of an unknown broker config, with advice.
func unknownConfig(name string) error {
	if c := configs.Lookup(configs.Topic, name); c != nil {
		return badOption("unknown broker config %q: set it on topics, or set %s for all topics", name, c.Broker)
	}
	hint := cmp.Or(configs.Hint(configs.Broker, name), configs.Hint(configs.Topic, name))
	return badOption("unknown broker config %q%s: see docs/reference/CONFIGS.md", name, hint)
}

// sized are configs of internal topics for clusters with fewer than three brokers, as
// in the server.properties that come with Kafka.
func (l *layout) sized() map[string]string {
	n := len(l.brokers)
	out := map[string]string{}
	if n < 3 {
		out["offsets.topic.replication.factor"] = strconv.Itoa(n)
		out["transaction.state.log.replication.factor"] = strconv.Itoa(n)
		out["share.coordinator.state.topic.replication.factor"] = strconv.Itoa(n)
	}
	if n < 2 {
		out["transaction.state.log.min.isr"] = "1"
		out["share.coordinator.state.topic.min.isr"] = "1"
	}
	return out
}

func (l *layout) planRelease(o cluster.Options) (err error) {
	l.release, err = release.Find(o.KafkaVersion)
	if err != nil {
		return badOption("%v", err)
	}
	if o.MaxVersions != nil {
		l.release = l.release.Limit(o.MaxVersions)
	}
	for i := range l.brokers {
		l.brokers[i].Release = l.release
	}
	return nil
}

func (l *layout) planFeatures(o cluster.Options) error {
	l.controller.Features = map[string]int16{}
	for name, feature := range l.release.Features {
		l.controller.Features[name] = feature.Default
	}
	for _, name := range slices.Sorted(maps.Keys(o.Features)) {
		level := o.Features[name]
		r := l.release.Features[name]
		_, ok := election.SupportedFeatures[name]
		switch {
		case !ok:
			return badOption("unknown feature %q", name)
		case level < r.Min || level > r.Max:
			return badOption("feature %s=%d: levels are %d to %d in Kafka %s", name, level, r.Min, r.Max, l.release.Name)
		}
		l.controller.Features[name] = level
	}
	return nil
}

func (l *layout) planTopics(o cluster.Options) error {
	for i, t := range o.Topics {
		if slices.ContainsFunc(o.Topics[:i], func(other cluster.Topic) bool { return other.Name == t.Name }) {
			return badOption("duplicate topic %s", t.Name)
		}
		if wrong := wrongWithTopic(t, len(l.brokers)); wrong != "" {
			return badOption("%s", wrong)
		}
		l.topics = append(l.topics, t)
	}
	return nil
}

// wrongWithTopic describes what is wrong with the topic, or returns "".
func wrongWithTopic(t cluster.Topic, brokers int) string {
	switch {
	case t.Name == "":
		return "a topic has no name"
	case t.Partitions < 1 || t.Partitions > math.MaxInt32:
		return fmt.Sprintf("topic %s: %d partitions", t.Name, t.Partitions)
	case t.ReplicationFactor < 0 || t.ReplicationFactor > brokers:
		return fmt.Sprintf("topic %s: %d replicas on %d brokers", t.Name, t.ReplicationFactor, brokers)
	case len(t.Replicas) > 0 && t.ReplicationFactor > 0:
		return fmt.Sprintf("topic %s: set either ReplicationFactor or Replicas", t.Name)
	case len(t.Replicas) > 0 && len(t.Replicas) != t.Partitions:
		return fmt.Sprintf("topic %s: Replicas places %d of %d partitions: place all or none", t.Name, len(t.Replicas), t.Partitions)
	default:
		return ""
	}
}

// Properties checks the options, and returns the server properties of each broker and of the
// controllers, for an engine with other brokers.
func Properties(o cluster.Options) (brokers map[int32]map[string]string, controllers map[string]string, err error) {
	l, err := plan(o)
	if err != nil {
		return nil, nil, err
	}
	brokers = map[int32]map[string]string{}
	for _, b := range l.brokers {
		brokers[b.ID] = merged(b.Static)
		if b.Rack != "" {
			brokers[b.ID]["broker.rack"] = b.Rack
		}
	}
	return brokers, l.controller.Static, nil
}

// merged returns the configs of all layers. A later layer overrides an earlier one.
func merged(layers ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, l := range layers {
		maps.Copy(out, l)
	}
	return out
}
