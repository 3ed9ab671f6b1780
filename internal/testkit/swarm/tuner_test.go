package swarm

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// tuned is the partition whose configs change. It may lose records, so the model knows nothing of it.
var tuned = partition{"tuned", 0}

// A knob is a config with its names for topics and for brokers. The first value acts as the default does.
type knob struct {
	topic, broker string
	values        []string
}

const never = "9223372036854775807"

var (
	minISRKnob        = &knob{"min.insync.replicas", "min.insync.replicas", []string{"1", "2", "3"}}
	uncleanKnob       = &knob{"unclean.leader.election.enable", "unclean.leader.election.enable", []string{"false", "true"}}
	flushMessagesKnob = &knob{"flush.messages", "log.flush.interval.messages", []string{never, "1"}}
	flushMsKnob       = &knob{"flush.ms", "log.flush.interval.ms", []string{never, "20", "300"}}
)

// A setting is a knob at a level, which is a broker's id or one of these constants.
type setting struct {
	*knob
	level int32
}

const (
	topicLevel   = -1
	clusterLevel = -2
)

// A tuner changes configs, and remembers what it has set. It is for the run's own goroutine.
type tuner struct {
	*run
	values map[setting]string // an empty value is not set
	// unconfirmed changes may take effect at any time. So they get no other value, and are repeated after the repair.
	unconfirmed []setting
}

// newTuner gives the other topics configs of their own, so that their promises hold whatever the defaults become.
func newTuner(r *run) *tuner {
	t := &tuner{run: r, values: map[setting]string{}}
	for _, p := range r.on.partitions() {
		r.configure(kmsg.ConfigResourceTypeTopic, p.topic, uncleanKnob.topic, t.value(uncleanKnob, clusterLevel))
		if p != transactionState && p != shareState { // These have a minimum of their own.
			r.configure(kmsg.ConfigResourceTypeTopic, p.topic, minISRKnob.topic, t.value(minISRKnob, clusterLevel))
		}
	}
	return t
}

// value returns what must be in force for the tuned partition on a broker, or with clusterLevel on the controller.
func (t *tuner) value(k *knob, broker int32) string {
	dynamic := cmp.Or(t.values[setting{k, topicLevel}], t.values[setting{k, broker}], t.values[setting{k, clusterLevel}])
	return cmp.Or(dynamic, t.options.Configs[k.broker], k.values[0])
}

func (t *tuner) number(k *knob, broker int32) int64 {
	n, err := strconv.ParseInt(t.value(k, broker), 10, 64)
	t.must(err)
	return n
}

// anyLevel returns a level at which Kafka lets a knob change.
func (t *tuner) anyLevel(k *knob) setting {
	if k == minISRKnob && !t.on[noELR] {
		return setting{k, pick[int32](t.rng, topicLevel, clusterLevel)}
	}
	return setting{k, pick(t.rng, topicLevel, clusterLevel, t.replica(tuned))}
}

func (t *tuner) changeDuringFaults() {
	s := t.anyLevel(pick(t.rng, minISRKnob, uncleanKnob, flushMessagesKnob, flushMsKnob))
	if s.knob == minISRKnob && !t.on[unclean] {
		s.level = topicLevel // At another level, the change would clear the ELRs of all topics.
	}
	if slices.Contains(t.unconfirmed, s) {
		return
	}
	if t.change(s) == nil {
		t.paths.take(changedDuringFaults)
	} else {
		t.unconfirmed = append(t.unconfirmed, s)
	}
}

// change sets a random value, or deletes one that hides the cluster's.
func (t *tuner) change(s setting) error {
	t.values[s] = pick(t.rng, s.values...)
	if s.level != clusterLevel && oneIn(t.rng, 2) {
		t.values[s] = ""
	}
	return t.request(s)
}

// request asks a broker to put the remembered value in force.
func (t *tuner) request(s setting) error {
	kind, resource, name := kmsg.ConfigResourceTypeBroker, "", s.broker
	via := t.rng.Int32N(brokers)
	if s.level == topicLevel {
		kind, resource, name = kmsg.ConfigResourceTypeTopic, tuned.topic, s.topic
	} else if s.level != clusterLevel {
		resource, via = fmt.Sprint(s.level), s.level
	}
	q := configRequest(kind, resource, name, t.values[s])
	if t.values[s] == "" {
		q.Resources[0].Configs[0].Op = kmsg.IncrementalAlterConfigOpDelete
	}
	_, err := t.newClient("tuner", nil).askBroker(via, q)
	t.tell(tuned, "set %s=%q for %v %q: %v", name, t.values[s], kind, resource, err)
	return err
}
