package proxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// leaders follows the leaders of the partitions that clients use, and tells the ledger of new ones.
//
// The answer to a Produce request does not say in which epoch its broker leads. So an
// acknowledgement counts for the last epoch that the broker is known to have led. The brokers are
// asked every second, and also before an acknowledgement by a broker that is not known to lead is
// passed on.
type leaders struct {
	proxy  *Proxy
	ledger *auditor.Ledger
	soon   notify.Notifier // signalled when the brokers are to be asked at once

	mu         sync.Mutex             // guards the following
	topics     map[string]log.TopicID // those that clients use; the id is zero until it is known
	refusals   map[string]error       // why the last request for the leaders of a topic, or for their logs, has failed
	counts     map[log.TopicID]int32  // of partitions
	partitions map[log.PartitionID]*followed
	down       map[int32]bool // brokers that do not answer
	ended      map[int32]bool // those that somebody has ended: they may still answer for a moment
	turn       int            // counts the times that a broker was asked
	answeredIn map[int32]int  // the latest turn in which each broker has answered
	hungUpIn   map[int32]int  // the first turn after each broker has last ended a client's connection, as it does in a crash
	unsent     bool           // some records had acks=0
	unchecked  []deletion     // of topics, before a new leader's log was compared
}

// followed is what is known of a partition.
type followed struct {
	topic    string
	replicas int
	epoch    int32 // the newest that the ledger knows; -1 for none
	log      auditor.History
	led      map[int32]int32 // the last epoch of each broker
	// reigns has the newest epochs that brokers have named, and the one that the ledger knows.
	reigns map[int32]reign
	// since is the lowest offset that was acknowledged since the leader was asked last, in this turn.
	// asked is the same for the time before, until the leader has confirmed that it still leads.
	since, asked int64
	turn         int
	served       int  // the last turn in which the leader has answered
	hasRecords   bool // Some were acknowledged.
	isDoubtful   bool // Only the records in its log show whether a change of leader has lost some.
}

// reign is an epoch with its leader, -1 for none.
type reign struct {
	leader    int32
	isr       []int32
	mayFollow bool // without a leader: there is a broker that could become one
}

const (
	askEvery   = time.Second
	retryEvery = 100 * time.Millisecond // if leaders are missing
	askWithin  = 2 * time.Second
	none       = math.MaxInt64 // no offset
)

func newLeaders(p *Proxy) *leaders {
	l := &leaders{
		proxy: p, ledger: auditor.NewLedger(), topics: map[string]log.TopicID{}, counts: map[log.TopicID]int32{},
		partitions: map[log.PartitionID]*followed{}, down: map[int32]bool{}, ended: map[int32]bool{}, answeredIn: map[int32]int{},
		refusals: map[string]error{}, hungUpIn: map[int32]int{},
	}
	l.ledger.Outside = true
	return l
}

// hurry lets all brokers be asked at once.
func (l *leaders) hurry() {
	if l != nil {
		l.soon.Signal()
	}
}

// follow asks a broker again and again until the proxy ends.
func (l *leaders) follow(ctx context.Context, broker int32) {
	for ctx.Err() == nil {
		soon := l.soon.Next()
		wait := askEvery
		l.poll(ctx, broker)
		if l.missing(0) {
			wait = retryEvery
		}
		select {
		case <-time.After(wait):
		case <-soon:
		case <-ctx.Done():
		}
	}
}

// next is the number of the next turn.
func (l *leaders) next() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.turn + 1
}

// refresh asks all brokers that were not down the last time.
func (l *leaders) refresh(ctx context.Context) {
	var all sync.WaitGroup
	for id := range l.proxy.addresses() {
		l.mu.Lock()
		if !l.down[id] {
			all.Go(func() { l.poll(ctx, id) })
		}
		l.mu.Unlock()
	}
	all.Wait()
}

// poll asks a broker for the leaders of all topics that clients use.
func (l *leaders) poll(ctx context.Context, broker int32) {
	l.mu.Lock()
	l.turn++
	turn := l.turn
	topics := slices.Collect(maps.Keys(l.topics))
	for _, f := range l.partitions {
		if f.reigns[f.epoch].leader == broker {
			f.asked = min(f.since, f.asked)
			f.since = none
			f.turn = turn
		}
	}
	l.mu.Unlock()
	if len(topics) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	m, err := l.proxy.MetadataOf(ctx, broker, topics...)
	_, hasCode := errors.AsType[*kerr.Error](err)
	l.reached(broker, turn, m != nil || hasCode)
	if m != nil {
		l.learn(broker, m, turn)
		l.claim(ctx, AnyBroker)
	} else if hasCode {
		l.refuse(err, topics...)
	}
}

// refuse notes why nothing could be learned of some topics.
func (l *leaders) refuse(err error, topics ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, topic := range topics {
		l.refusals[topic] = err
	}
}

// missing reports whether the leader of some partition has not answered since a turn, though there could be one,
// and asking again may help.
func (l *leaders) missing(since int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for topic, err := range l.refusals {
		if l.topics[topic] == (log.TopicID{}) && !engine.IsFinal(err) {
			return true
		}
	}
	for id, f := range l.partitions {
		r, led := l.serves(f, since)
		canHaveLeader := l.counts[id.Topic] > 0 && (r.leader >= 0 || r.mayFollow)
		if canHaveLeader && !led && !engine.IsFinal(l.refusals[f.topic]) {
			return true
		}
	}
	return false
}

// serves returns the newest reign, and reports whether its leader has answered since a turn. Called with mu.
func (l *leaders) serves(f *followed, since int) (reign, bool) {
	newest := slices.Max(slices.Collect(maps.Keys(f.reigns)))
	r := f.reigns[newest]
	leaderRuns := r.leader >= 0 && !l.down[r.leader]
	return r, leaderRuns && newest == f.epoch && f.served >= since
}

// reached notes whether a broker has answered in a turn.
func (l *leaders) reached(broker int32, turn int, answered bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if answered {
		l.answeredIn[broker] = max(l.answeredIn[broker], turn)
	} else if turn < l.answeredIn[broker] {
		return // It has been restarted, and has answered a later request.
	}
	if l.proxy.ctx.Err() != nil || l.ended[broker] || l.down[broker] == !answered {
		return
	}
	l.down[broker] = !answered
	change := auditor.Reachable
	if !answered {
		change = auditor.Unreachable
	}
	l.ledger.NodeChanged(broker, change)
}

// learn notes what a broker says about leaders. turn is 0 if it was asked for another reason.
func (l *leaders) learn(broker int32, m *kmsg.MetadataResponse, turn int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range m.Topics {
		t := &m.Topics[i]
		if t.Topic == nil {
			continue
		}
		delete(l.refusals, *t.Topic)
		if err := engine.OfTopic(*t.Topic, errorcode.Err(t.ErrorCode)); errors.Is(err, cluster.ErrUnknownTopic) {
			l.forget(broker, *t.Topic)
			continue
		} else if err != nil {
			l.refusals[*t.Topic] = err
			continue
		}
		_, id := l.proxy.identify(*t.Topic, t.TopicID)
		if old := l.topics[*t.Topic]; old != id {
			l.drop(old) // deleted, and created again
		}
		l.topics[*t.Topic] = id
		l.counts[id] = int32(len(t.Partitions))
		for j := range t.Partitions {
			a := &t.Partitions[j]
			f := l.followed(*t.Topic, log.PartitionID{Topic: id, Partition: a.Partition})
			f.learn(l.ledger, broker, a)
			if turn > 0 && a.Leader == broker && a.LeaderEpoch == f.epoch {
				f.served = max(f.served, turn)
				if f.turn == turn {
					f.asked = none
				}
			}
		}
	}
}

// forget notes that a topic was deleted, if the leader of one of its partitions says so, or can say nothing.
func (l *leaders) forget(broker int32, topic string) {
	id := l.topics[topic]
	for n := range l.counts[id] {
		f := l.partitions[log.PartitionID{Topic: id, Partition: n}]
		if f != nil && (f.reigns[f.epoch].leader == broker || l.down[f.reigns[f.epoch].leader]) {
			l.drop(id)
		}
	}
}

// drop stops following a deleted topic. Only the next leader's log shows a loss, so it warns if one may be hidden. Called with mu.
func (l *leaders) drop(id log.TopicID) {
	for n := range l.counts[id] {
		f := l.partitions[log.PartitionID{Topic: id, Partition: n}]
		if f == nil || !f.hasRecords || slices.ContainsFunc(l.unchecked, func(d deletion) bool { return d.id == id }) {
			continue
		}
		newest, _ := l.serves(f, 0)
		old := f.reigns[f.epoch].leader
		mayHaveCrashed := l.down[old] || f.served < l.hungUpIn[old]
		if mayHaveCrashed || newest.leader != old || f.isDoubtful {
			l.unchecked = append(l.unchecked, deletion{id, f.topic, time.Now()})
			l.proxy.stage.Warn(fmt.Sprintf("the records of %q were not checked, because %s.\nKeep the topic until the test has ended.", f.topic, deletedEarly))
		}
	}
	l.counts[id] = 0
}

// deletion is the time at which the proxy has first noticed that a topic is gone. Stale metadata can show the topic again.
type deletion struct {
	id    log.TopicID
	topic string
	at    time.Time
}

const deletedEarly = "the topic was deleted after its leader had changed or failed"

// noteHangUp records that a broker has ended a client's connection.
func (l *leaders) noteHangUp(broker int32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hungUpIn[broker] = l.turn + 1
}

// followed returns a partition, and adds it the first time. Called with mu.
func (l *leaders) followed(topic string, id log.PartitionID) *followed {
	f := l.partitions[id]
	if f == nil {
		f = &followed{topic: topic, epoch: -1, led: map[int32]int32{}, reigns: map[int32]reign{}, since: none, asked: none}
		l.partitions[id] = f
	}
	return f
}

// learn notes what a broker says about the partition.
func (f *followed) learn(l *auditor.Ledger, broker int32, a *kmsg.MetadataResponseTopicPartition) {
	known, before := f.reigns[a.LeaderEpoch]
	leaderKnown := before && known.leader >= 0
	if a.LeaderEpoch < f.epoch || (leaderKnown && a.Leader != broker) {
		return // the leader knows better
	}
	f.replicas = len(a.Replicas)
	candidates := a.ISR
	if len(candidates) == 0 {
		candidates = a.Replicas
	}
	r := reign{leader: a.Leader, isr: slices.Sorted(slices.Values(a.ISR))}
	r.mayFollow = slices.ContainsFunc(candidates, func(id int32) bool { return !slices.Contains(a.OfflineReplicas, id) })
	f.reigns[a.LeaderEpoch] = r
	if a.Leader >= 0 {
		f.led[a.Leader] = max(f.led[a.Leader], a.LeaderEpoch)
	}
	if before && !slices.Equal(known.isr, r.isr) {
		l.Note(audit.Event{Broker: a.Leader, Kind: audit.ISR, Topic: f.topic, Partition: a.Partition, Text: auditor.InSync(r.isr)})
	}
}

// lead tells the ledger of a new leader. end is where its log ends now.
func (l *leaders) lead(id log.PartitionID, epoch int32, h auditor.History, end int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.partitions[id]
	if epoch <= f.epoch {
		return
	}
	s := auditor.Leadership{Topic: f.topic, ID: id, Broker: f.reigns[epoch].leader, Epoch: epoch, Log: h, SeenEnd: end}
	doubtful := false
	before := f.reigns[f.epoch]
	for e := f.epoch + 1; e <= epoch; e++ {
		r, known := f.reigns[e]
		doubtful = doubtful || !known || r.leader == f.reigns[f.epoch].leader
		if e < epoch && len(r.isr) > 0 { // it can be empty while nobody leads
			before = r
		}
	}
	if f.epoch >= 0 {
		s.Unclean = len(before.isr) > 0 && !slices.Contains(before.isr, s.Broker)
		if from := min(f.since, f.asked); doubtful && from < end {
			s.Doubtful = [2]int64{from, end}
			f.isDoubtful = true
		}
	}
	l.ledger.Lead(s)
	f.epoch = epoch
	f.log = h
	f.since = none
	f.asked = none
	f.served = l.turn
	maps.DeleteFunc(f.reigns, func(e int32, _ reign) bool { return e < epoch })
}
