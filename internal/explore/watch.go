package explore

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/server/faults"
)

const (
	// ownClient is the client id of the records that a cluster writes itself.
	ownClient = "minikafka"
	// modernSession is Kafka's session timeout for members that do not choose one.
	modernSession = 45 * time.Second
)

// trace is what a program has asked of its cluster.
type trace struct {
	connected bool
	// seen counts the records of partitions and topics, and requests. Of those, a test has prepared some as its input.
	seen, prepared map[accident.Target]int
	// positions are the offsets at which the program reads.
	positions      map[accident.Target]int64
	session        time.Duration // the longest session timeout of its members
	unacknowledged bool          // it uses acks=0

	active  time.Time // when it last wrote, joined, or read something new
	pending int       // such requests that wait for their answers
}

func (t trace) count(requests ...string) (n int) {
	for _, name := range requests {
		n += t.seen[accident.Target{Request: name}]
	}
	return n
}

func (t trace) inGroup() bool {
	return t.count(joins...)+t.count("OffsetCommit", "TxnOffsetCommit") > 0
}

// quiet returns for how long the program has done nothing, after it did something.
func (t trace) quiet() time.Duration {
	if t.pending > 0 || t.active.IsZero() {
		return 0
	}
	return time.Since(t.active)
}

// watch keeps the trace of a run.
type watch struct {
	mu        sync.Mutex
	trace     trace
	committed map[accident.Target]int64
}

func newWatch() *watch {
	return &watch{
		trace:     trace{seen: map[accident.Target]int{}, prepared: map[accident.Target]int{}, positions: map[accident.Target]int64{}},
		committed: map[accident.Target]int64{},
	}
}

func (w *watch) snapshot() trace {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := w.trace
	t.seen, t.prepared, t.positions = maps.Clone(t.seen), maps.Clone(t.prepared), maps.Clone(t.positions)
	return t
}

// see adds a request to the trace. It reports whether the request is work, and whether it is at or after a point.
func (w *watch) see(q *faults.Request, at point, prepares bool) (work, due bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.trace.connected = true
	for _, p := range accident.Points(q) {
		targets := []accident.Target{p.Target, wholeTopic(p.Topic)}
		if p.Request != "" {
			if !slices.Contains(requests, p.Request) || w.isHeartbeat(q.Body) {
				continue
			}
			targets = []accident.Target{{Request: p.Request}}
		}
		for _, t := range targets {
			if w.trace.seen[t] += p.Count; prepares {
				w.trace.prepared[t] += p.Count
			}
			work, due = true, due || t == at.Target && w.trace.seen[t] >= at.nth
		}
	}
	return w.follow(q) && work, due
}

// isHeartbeat reports whether a request only keeps a member in its group. It notes the session of one that joins.
func (w *watch) isHeartbeat(body kmsg.Request) bool {
	epoch, session := int32(0), modernSession
	switch q := body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		epoch = q.MemberEpoch
	case *kmsg.ShareGroupHeartbeatRequest:
		epoch = q.MemberEpoch
	case *kmsg.StreamsGroupHeartbeatRequest:
		epoch = q.MemberEpoch
	case *kmsg.JoinGroupRequest:
		session = time.Duration(q.SessionTimeoutMillis) * time.Millisecond
	default:
		return false
	}
	w.trace.session = max(w.trace.session, session)
	return epoch != 0
}

// follow notes how far the program has come. It returns false for a commit that repeats the last one.
func (w *watch) follow(q *faults.Request) (news bool) {
	move := func(offsets map[accident.Target]int64, t accident.Target, to int64) {
		if from, known := offsets[t]; !known || from != to {
			offsets[t], w.trace.active, news = to, time.Now(), true
		}
	}
	switch body := q.Body.(type) {
	case *kmsg.ProduceRequest:
		w.trace.unacknowledged = cmp.Or(w.trace.unacknowledged, body.Acks == 0)
	case *kmsg.FetchRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				at := accident.Target{Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}
				move(w.trace.positions, at, max(p.FetchOffset, w.trace.positions[at]))
			}
		}
	case *kmsg.OffsetCommitRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				move(w.committed, accident.Target{Group: body.Group, Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}, p.Offset)
			}
		}
		return news
	}
	return true
}

// busy notes that work begins (1) or ends (-1), or only that something has happened (0).
func (w *watch) busy(change int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.trace.pending += change
	w.trace.active = time.Now()
}

// restart forgets where a killed program has read.
func (w *watch) restart() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.trace.positions)
	w.trace.active = time.Time{}
}

// settle waits until the program has been quiet for a while, or ten times as long. No event says that no more
// requests are on their way.
func (w *watch) settle(while time.Duration) {
	for range 10 {
		<-time.After(while)
		if t := w.snapshot(); t.active.IsZero() || t.quiet() >= while {
			return
		}
	}
}
