package serverconfig

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

var (
	// ofProcess are configs about the files and the peers of Kafka's process.
	ofProcess = regexp.MustCompile(`^((metadata\.)?log\.dirs?|process\.roles|inter\.broker\.listener\.name|` +
		`controller\.(listener\.names|quorum\.voters|quorum\.bootstrap\.servers))$`)
	countsReplicas = regexp.MustCompile(`\.(replication\.factor|min\.isr|insync\.replicas)$`)
)

// Apply uses up the settings, and adds them to options that come from flags. Flags are stronger. It returns what the
// user should know, a line each. Numbers of replicas are lowered to mostReplicas.
func (s Settings) Apply(o *cluster.Options, mostReplicas int) (notes []string, err error) {
	if s["process.roles"] == "controller" {
		return nil, errors.New("process.roles=controller: remove this node, as minikafka runs its own controllers")
	}
	if signs := s.signsOfOtherNodes(o.Brokers); len(signs) > 0 {
		notes = append(notes, "the settings suggest one of several nodes ("+strings.Join(signs, ", ")+
			"), but this cluster does not join the other nodes: keep one node, and give it --brokers")
	}
	if strings.HasPrefix(s["authorizer.class.name"], "kafka.security.auth") { // those for ZooKeeper have the same rules
		s["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	}
	lowered, err := s.applyTopics(o, mostReplicas)
	if err := cmp.Or(s.applyIDs(o), s.applyListeners(o), err); err != nil {
		return nil, err
	}
	if err := cmp.Or(s.applyLoginFile(o), s.addUsers(o.Users)); err != nil {
		return nil, err
	}
	var unused []string
	for _, name := range slices.Sorted(maps.Keys(s)) {
		if _, set := o.Configs[name]; set || strings.HasPrefix(name, "config.providers") {
			continue
		}
		if !s.matters(name, o) {
			unused = append(unused, printable(name, s[name])+escape.Name(configs.Hint(configs.Broker, name)))
			continue
		}
		if n, _ := strconv.Atoi(s[name]); n > mostReplicas && countsReplicas.MatchString(name) {
			s[name], lowered = strconv.Itoa(mostReplicas), append(lowered, name)
		}
		o.Configs[name] = s[name]
	}
	return slices.Concat(notes, withoutUsers(o), note("lowered to the number of --brokers: ", lowered), note(withoutEffect, unused)), nil
}

const withoutEffect = "settings without effect here: "

// Unused returns a line that names the configs of the options that have no effect, if there are any.
func Unused(o *cluster.Options) []string {
	var unused []string
	for _, layer := range append(slices.Collect(maps.Values(o.BrokerConfigs)), o.Configs, o.ControllerConfigs) {
		for name := range layer {
			// The cluster refuses unknown configs, and those about security that it cannot enforce.
			c := lookup(name, o)
			if c != nil && !c.Effect && name != ProtocolMap && configs.CheckSecurity(name, layer[name]) == nil {
				unused = append(unused, printable(name, layer[name]))
			}
		}
	}
	slices.Sort(unused)
	return note(withoutEffect, slices.Compact(unused))
}

// numberedHost is the end of a listener's host such as kafka-2 or broker03. The number 0 or 1 is also common for a single broker.
var numberedHost = regexp.MustCompile(`(?i)(?:^|://)((?:[\w-]*(?:kafka|broker))[_-]?(?:0?[2-9]|[1-9]\d))(?:[.:]|$)`)

// signsOfOtherNodes names the settings that only make sense beside other brokers or controllers. With several brokers,
// only the addresses of other controllers count.
func (s Settings) signsOfOtherNodes(brokers int) (signs []string) {
	if strings.Contains(s["controller.quorum.voters"]+s["controller.quorum.bootstrap.servers"], ",") {
		signs = append(signs, "several controllers")
	}
	if brokers > 1 {
		return signs
	}
	if s["process.roles"] == "broker" {
		signs = append(signs, "process.roles=broker")
	}
	if strings.Contains(s["zookeeper.connect"], ",") {
		signs = append(signs, "several ZooKeeper servers")
	}
	if id, _ := strconv.Atoi(s["broker.id"]); id > 1 && s["zookeeper.connect"] != "" {
		signs = append(signs, fmt.Sprint("broker.id=", id))
	}
	if m := numberedHost.FindStringSubmatch(cmp.Or(s["advertised.listeners"], s["advertised.host.name"])); m != nil && !s.isOnlyVoter() {
		signs = append(signs, "the host "+m[1])
	}
	for name, value := range s {
		if n, _ := strconv.Atoi(value); n > 1 && countsReplicas.MatchString(name) {
			return append(signs, "several replicas")
		}
	}
	return signs
}

func (s Settings) isOnlyVoter() bool {
	return strings.Contains(s["process.roles"], "controller") && len(lists.Split(s["controller.quorum.voters"])) == 1
}

func note(text string, names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{text + strings.Join(names, ", ")}
}

// printable escapes a name. It hides a line that is no setting, which may be the rest of a password or of a key.
func printable(name, value string) string {
	if strings.Trim(value, "=") == "" && !configs.IsBroker(name) {
		return "(a line without a value)"
	}
	return strings.Trim(strconv.Quote(name), `"`)
}

// lookup finds a broker config as the release of the options defines it, or nil.
func lookup(name string, o *cluster.Options) *configs.Config {
	var rules configs.Rules
	if r, err := release.Find(o.KafkaVersion); err == nil { // The cluster refuses an unknown version.
		rules.Release = r.Name
	}
	return rules.Lookup(configs.Broker, configs.Base(name))
}

// matters reports whether the cluster applies a setting, or must refuse it.
func (s Settings) matters(name string, o *cluster.Options) bool {
	c := lookup(name, o)
	if c == nil || ofProcess.MatchString(name) {
		return false
	}
	listeners := o.Listeners
	if p := security.NewProtocol(o.TLS, len(o.Users) > 0); listeners == nil {
		listeners = []cluster.Listener{{Name: string(p), Protocol: p}}
	}
	uses := func(l cluster.Listener) bool { return configs.Secures(name, l.Name, string(l.Protocol)) }
	if configs.IsSecurity(name) {
		return slices.ContainsFunc(listeners, uses)
	}
	return c.Effect || configs.CheckSecurity(name, s[name]) != nil
}

func (s Settings) applyIDs(o *cluster.Options) error {
	o.ClusterID = s.take("cluster.id", "kraft.cluster.id")
	if err := checkPlaceholder("broker.rack", s["broker.rack"]); err != nil && o.Racks == nil {
		return err
	}
	if rack := s.take("broker.rack"); rack != "" && o.Racks == nil {
		o.Racks = slices.Repeat([]string{rack}, max(0, o.Brokers))
	}
	text := s.take("node.id", "broker.id")
	if text == "" || text == "-1" || o.BrokerIDs != nil {
		return nil
	}
	first, err := control.ParseID(text)
	if err != nil {
		return fmt.Errorf("node.id: %w", err)
	}
	for i := range o.Brokers {
		o.BrokerIDs = append(o.BrokerIDs, first+int32(i))
	}
	return nil
}

// applyListeners moves --listen and --advertise to the first listener.
func (s Settings) applyListeners(o *cluster.Options) error {
	namesListeners := s["listeners"] != ""
	usual := s.take(ListenVariable)
	all, err := s.listeners()
	if err != nil {
		return err
	}
	if o.Listeners == nil && all != nil {
		if o.TLS || len(o.Users) > 0 && !slices.ContainsFunc(all, func(l cluster.Listener) bool { return l.Protocol.SASL() }) {
			return fmt.Errorf("--tls and --user do not change the protocols of listeners: set them in %s", ProtocolMap)
		}
		if o.Listen != nil {
			all[0].Listen, all[0].Advertise = o.Listen, nil
		}
		if o.Advertise != nil {
			all[0].Advertise = o.Advertise
		}
		switch {
		case namesListeners:
		case o.Listen != nil:
			narrow(all[1:], usual)
		default:
			narrow(all, usual)
		}
		o.Listeners, o.Listen, o.Advertise = all, nil, nil
	}
	for _, l := range o.Listeners {
		err = cmp.Or(err, checkAddresses(l))
		s.secure(l)
	}
	return err
}

// applyTopics returns the topics whose replicas it has lowered.
func (s Settings) applyTopics(o *cluster.Options, mostReplicas int) (lowered []string, err error) {
	s.separateTopics()
	words := lists.Split(s.take("create.topics"))
	if len(words) == 0 {
		return nil, nil
	}
	topics, err := control.ParseTopics(strings.Join(words, ","))
	if err != nil {
		return nil, fmt.Errorf("KAFKA_CREATE_TOPICS: %w", err)
	}
	for _, t := range topics {
		if t.ReplicationFactor > mostReplicas {
			t.ReplicationFactor = mostReplicas
			lowered = append(lowered, "the replicas of "+printable(t.Name, t.Name))
		}
		o.Topics = append(o.Topics, t)
	}
	return lowered, nil
}
