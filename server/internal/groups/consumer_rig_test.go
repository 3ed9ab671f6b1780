package groups

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/coordinatortest"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// rig runs a shard without a runtime: outcomes are applied at once, and the test moves the
// clock.
type rig struct {
	*coordinatortest.Runtime
	t       testing.TB
	shard   *Shard
	log     []coordinator.Record
	static  map[string]string            // broker configs
	configs map[string]map[string]string // group configs
}

func newRig(t testing.TB, static map[string]string) *rig {
	t.Helper()
	image := &election.Image{Index: 1}
	r := &rig{
		Runtime: coordinatortest.New(time.UnixMilli(1_700_000_000_000), image),
		t:       t, static: static, configs: map[string]map[string]string{},
	}
	r.shard = r.newShard()
	return r
}

func (r *rig) newShard() *Shard {
	v := configs.BrokerValues{Static: r.static}
	return New(r, Config{Settings: v.Settings(), Group: func(id string) configs.GroupValues { return v.Group(r.configs[id]) }})
}

// topics sets the topics, by their numbers of partitions. The suffix #2 of a name makes a
// new topic with the same name.
func (r *rig) topics(partitions map[string]int) {
	m := *r.Metadata
	m.Index++
	m.Topics = election.Topics{}
	for id, n := range partitions {
		name, _, _ := strings.Cut(id, "#")
		t := &election.Topic{Name: name, ID: topicID(id)}
		for range n {
			t.Partitions = append(t.Partitions, &election.Partition{})
		}
		m.Topics = m.Topics.With(t)
	}
	r.Metadata = &m
	r.shard.Changed(r.Metadata)
}

func topicID(name string) (id log.TopicID) {
	copy(id[:], name)
	return id
}

// apply does what the runtime does with a successful outcome.
func (r *rig) apply(o coordinator.Outcome) {
	r.t.Helper()
	for _, rec := range o.Records {
		r.log = append(r.log, rec)
		if o.Applied {
			continue
		}
		if err := r.shard.Replay(coordinator.Position{Offset: int64(len(r.log)), ProducerID: -1, ProducerEpoch: -1}, rec); err != nil {
			r.t.Fatalf("replay: %v", err)
		}
	}
	if o.Done != nil {
		o.Done(nil)
	}
}

// pass moves the clock and runs the timers that are due, in order.
func (r *rig) pass(d time.Duration) {
	r.t.Helper()
	r.Pass(d, func(key string, op coordinatortest.Operation) {
		o, err := op()
		if err != nil {
			r.t.Fatalf("timer %s: %v", key, err)
		}
		r.apply(o)
	})
}

// testGroup is the group in most tests.
const testGroup = "g"

// beatOption changes a heartbeat.
type beatOption func(*kmsg.ConsumerGroupHeartbeatRequest)

func topics(names ...string) beatOption {
	return func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.SubscribedTopicNames = append([]string{}, names...) }
}

func instance(id string) beatOption {
	return func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.InstanceID = &id }
}

func matching(regex string) beatOption {
	return func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.SubscribedTopicRegex = &regex }
}

func server(assignor string) beatOption {
	return func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.ServerAssignor = &assignor }
}

// has sets the partitions that the member reports, such as "topic 0 1".
func has(partitions ...string) beatOption {
	return func(q *kmsg.ConsumerGroupHeartbeatRequest) {
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, p := range partitions {
			fields := strings.Fields(p)
			t := kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: topicID(fields[0])}
			for _, f := range fields[1:] {
				var n int32
				_, _ = fmt.Sscan(f, &n)
				t.Partitions = append(t.Partitions, n)
			}
			q.Topics = append(q.Topics, t)
		}
	}
}

// try sends a heartbeat.
func (r *rig) try(member string, epoch int32, options ...beatOption) (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	r.t.Helper()
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.MemberEpoch = 1, testGroup, member, epoch
	if epoch == joinEpoch {
		q.RebalanceTimeoutMillis = 10_000
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	for _, o := range options {
		o(q)
	}
	if err := CheckConsumerHeartbeat(q, []string{"uniform", "range"}); err != nil {
		return nil, err
	}
	resp, o, err := r.shard.ConsumerGroupHeartbeat(Client{ID: "client", Host: "/127.0.0.1", Version: 1}, q)
	if err != nil {
		return nil, err
	}
	r.apply(o)
	return resp, nil
}

// beat sends a heartbeat that must succeed, and returns the epoch and the assignment, if
// any.
func (r *rig) beat(member string, epoch int32, options ...beatOption) string {
	r.t.Helper()
	resp, err := r.try(member, epoch, options...)
	if err != nil {
		r.t.Fatalf("heartbeat of %s in epoch %d: %v", member, epoch, err)
	}
	return shown(resp)
}

func shown(resp *kmsg.ConsumerGroupHeartbeatResponse) string {
	if resp.Assignment == nil {
		return fmt.Sprint(resp.MemberEpoch)
	}
	var out []string
	for _, t := range resp.Assignment.Topics {
		out = append(out, strings.TrimRight(string(t.TopicID[:]), "\x00")+fmt.Sprint(t.Partitions))
	}
	return fmt.Sprintf("%d: %s", resp.MemberEpoch, strings.Join(out, " "))
}

func (r *rig) consumer() *modernGroup { return r.group(consumer) }

func (r *rig) group(k kind) *modernGroup {
	r.t.Helper()
	g, err := r.shard.modern(testGroup, k, timeline.Latest)
	if err != nil {
		r.t.Fatal(err)
	}
	return g
}

// replayed returns a shard that is loaded from the log.
func (r *rig) replayed() *Shard {
	r.t.Helper()
	return r.loadedFrom(r.log)
}

func (r *rig) loadedFrom(log []coordinator.Record) *Shard {
	r.t.Helper()
	s := New(coordinatortest.New(r.Clock, r.Metadata), r.shard.config)
	for i, rec := range log {
		if err := s.Replay(coordinator.Position{Offset: int64(i), ProducerID: -1, ProducerEpoch: -1}, rec); err != nil {
			r.t.Fatalf("record %d of %d: %v", i, len(log), err)
		}
	}
	return s
}

// dump returns the persisted state of the groups as text.
func dump(s *Shard) string {
	var lines []string
	for id, known := range s.groups.All() {
		g := modern(known)
		if g == nil {
			lines = append(lines, fmt.Sprintf("%s classic", id))
			continue
		}
		lines = append(lines, fmt.Sprintf("%s epoch %d hash %x target %+v old %v states %v",
			id, g.epoch.Get(), g.metadata.Get().hash, g.targetOf.Get(), g.oldMetadata.Get(), *g.states.Get().clone()))
		for _, m := range sortedKeys(g.members) {
			member, _ := g.members.Get(m)
			target, has := g.target.Get(m)
			c := *member
			text := fmt.Sprintf("%s/%s epoch %d<%d state %d has %v revokes %v target %v %v", id, m, c.epoch, c.previousEpoch, c.state, c.assigned, c.revoking, has, target)
			text += fmt.Sprintf(" topics %v regex %q rebalance %d client %s%s classic %v", c.topics, c.subscribedRegex(), c.rebalanceMs, c.clientID, c.clientHost, c.isClassic())
			lines = append(lines, text)
		}
		for _, e := range sortedKeys(g.regexes) {
			x, _ := g.regexes.Get(e)
			lines = append(lines, fmt.Sprintf("%s/~%s %+v", id, e, *x))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// checkReplay compares the shard with one that is loaded from the log.
func (r *rig) checkReplay() {
	r.t.Helper()
	if got, want := dump(r.replayed()), dump(r.shard); got != want {
		r.t.Fatalf("the log gives\n%s\nbut the shard has\n%s", got, want)
	}
	// The cleaner may work before the loading, or when a part has been read. It stops at the last segment.
	random := rand.New(rand.NewPCG(uint64(len(r.log)), 0))
	to := random.IntN(len(r.log) + 1)
	for _, cleaned := range [][2]int{{0, len(r.log)}, {0, to}, {to, len(r.log)}, {random.IntN(to + 1), to}} {
		if got, want := dump(r.loadedFrom(compacted(r.log, cleaned[0], cleaned[1]))), dump(r.shard); got != want {
			r.t.Fatalf("with records %v compacted, the log gives\n%s\nbut the shard has\n%s", cleaned, got, want)
		}
	}
}

// compacted returns a log that has only the last record of each key in a range.
func compacted(log []coordinator.Record, from, to int) (left []coordinator.Record) {
	last := map[string]int{}
	for i, r := range log[:to] {
		last[string(r.Key)] = i
	}
	for i, r := range log {
		if i < from || i >= to || last[string(r.Key)] == i {
			left = append(left, r)
		}
	}
	return left
}

func outcomeOf(r coordinator.Record) coordinator.Outcome {
	return coordinator.Outcome{Records: []coordinator.Record{r}}
}
