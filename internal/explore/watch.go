package explore

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/server/faults"
)

// modernSession is Kafka's session timeout for members that do not choose one.
const modernSession = 45 * time.Second

// owner is who has sent a request.
type owner int

const (
	ofProgram  owner = iota
	ofWorkload       // --input, --drive, or a test that fills a topic
)

// counts are numbers of records by partition and by topic, and of requests by name.
type counts map[accident.Target]int

// offsets has an offset for each partition.
type offsets map[accident.Target]int64

// trace is what a program has asked of its cluster.
type trace struct {
	connected bool
	// seeksGroup is set if it has asked for a group's coordinator. Some clients join only when their topic exists.
	seeksGroup bool
	// handshakes counts the requests with which clients begin.
	handshakes int
	clients    []string
	// seen counts as accidents do, whoever the owner is. workload is the part that is not the program's.
	seen, workload counts
	// batches are the parts of seen that came in one request.
	batches map[accident.Target][]batch
	// reads has the topics that the program has fetched from. delivered is when it first got records, and
	// seenByThen is what seen was when it first got some that it had not written itself.
	reads      map[string]bool
	delivered  time.Time
	seenByThen counts
	// The current instance began to read at starts, has come to positions, and uses these groups.
	starts, positions offsets
	groups            map[string]bool
	// seeksEnd is set if it has asked for the end of a partition before its first fetch.
	seeksEnd bool
	// resets is set if an instance has joined its group again, and has then begun at the end of a partition.
	resets bool
	// joins has the request with which it has first joined each group that rebalances.
	joins map[string]kmsg.Request

	// session and pollInterval are the longest timeouts of its members.
	session, pollInterval time.Duration
	unacknowledged        bool // it uses acks=0
}

// batch is the records of a target in one request.
type batch struct {
	request int // numbers the requests of a run
	last    int // the number of the last record
}

func (t trace) count(requests ...string) (n int) {
	for _, name := range requests {
		n += t.seen[accident.Target{Request: name}]
	}
	return n
}

// written returns the number of records that the program has sent to a topic.
func (t trace) written(topic string) int {
	return t.seen[wholeTopic(topic)] - t.workload[wholeTopic(topic)]
}

// precedesInput reports whether a topic had all its records before the program got any.
func (t trace) precedesInput(topic string) bool {
	early := t.seenByThen[wholeTopic(topic)]
	return early > 0 && early == t.seen[wholeTopic(topic)]
}

// watch keeps the trace of a run, and knows for how long the program has been quiet.
type watch struct {
	mu        sync.Mutex
	trace     trace
	committed offsets // by group and partition
	requests  int
	restarted bool
	// rejoined has the partitions that were not fetched again since the last join, and whether their end was asked for.
	rejoined map[accident.Target]bool
	sequence *sequence

	noise   map[string]bool  // topics whose records are no sign of work
	pending int              // requests and calls that wait for their responses
	active  time.Time        // the last sign of work, other than a write; zero until an instance gives one
	writes  map[string]burst // by topic, since active
}

// burst is a number of writes, and the time of the last.
type burst struct {
	count int
	last  time.Time
}

func newWatch(noise map[string]bool, events *sequence) *watch {
	return &watch{
		trace: trace{
			seen: counts{}, workload: counts{}, reads: map[string]bool{},
			starts: offsets{}, positions: offsets{}, groups: map[string]bool{},
			batches: map[accident.Target][]batch{}, joins: map[string]kmsg.Request{},
		},
		sequence:  events,
		committed: offsets{},
		rejoined:  map[accident.Target]bool{},
		noise:     noise,
		writes:    map[string]burst{},
	}
}

func (w *watch) snapshot() trace {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := w.trace
	t.clients = slices.Clone(t.clients)
	t.seen = maps.Clone(t.seen)
	t.workload = maps.Clone(t.workload)
	t.starts = maps.Clone(t.starts)
	t.positions = maps.Clone(t.positions)
	t.reads = maps.Clone(t.reads)
	t.groups = maps.Clone(t.groups)
	t.batches = maps.Clone(t.batches)
	t.joins = maps.Clone(t.joins)
	return t
}

// requestClass is what a request means for the run.
type requestClass struct {
	// work is set if the request shows progress, and due if it is at or after the run's point.
	work, due bool
	// topics are those that it writes to, and fetched the partitions that it reads.
	topics  []string
	fetched []accident.Target
}

// see adds a request to the trace.
func (w *watch) see(q *faults.Request, from owner, at point) (s requestClass) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests++
	for _, p := range accident.Points(q) {
		targets := []accident.Target{p.Target, wholeTopic(p.Topic)}
		if p.Request != "" {
			if !slices.Contains(requests, p.Request) || keepsMember(q.Body) {
				continue
			}
			targets = []accident.Target{{Request: p.Request}}
			w.trace.groups[p.Group] = true
			s.work = true
		} else if !w.noise[p.Topic] {
			s.topics = append(s.topics, p.Topic)
			s.work = true
		}
		for _, t := range targets {
			w.count(t, p.Count, from)
			if t == at.Target && w.trace.seen[t] >= at.nth {
				s.due = true
			}
		}
	}
	w.trace.connected = true
	w.trace.session = max(w.trace.session, sessionOf(q.Body))
	w.follow(q, &s)
	return s
}

func (w *watch) count(t accident.Target, n int, from owner) {
	w.trace.seen[t] += n
	if from == ofWorkload {
		w.trace.workload[t] += n
	} else if t.Topic != "" {
		w.trace.batches[t] = append(w.trace.batches[t], batch{w.requests, w.trace.seen[t]})
	}
}

// join keeps a copy of the first request with which the program joins a group.
func (w *watch) join(group string, body kmsg.Request, rebalanceTimeoutMs int32) {
	if w.trace.joins[group] != nil {
		return
	}
	w.trace.pollInterval = max(w.trace.pollInterval, time.Duration(rebalanceTimeoutMs)*time.Millisecond)
	again := kmsg.RequestForKey(body.Key())
	again.SetVersion(body.GetVersion())
	if again.ReadFrom(body.AppendTo(nil)) == nil {
		w.trace.joins[group] = again
	}
}

func (w *watch) joinClassic(body *kmsg.JoinGroupRequest) {
	if body.ProtocolType == "consumer" {
		w.join(body.Group, body, body.RebalanceTimeoutMillis)
		w.rejoin()
	}
}

// keepsMember reports whether a request is a heartbeat of the new protocols with which no member joins.
func keepsMember(body kmsg.Request) bool {
	switch q := body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.MemberEpoch != 0
	case *kmsg.ShareGroupHeartbeatRequest:
		return q.MemberEpoch != 0
	case *kmsg.StreamsGroupHeartbeatRequest:
		return q.MemberEpoch != 0
	}
	return false
}

// sessionOf returns the session timeout of the member that sends a request, or 0 if the request does not show it.
func sessionOf(body kmsg.Request) time.Duration {
	switch q := body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest, *kmsg.ShareGroupHeartbeatRequest, *kmsg.StreamsGroupHeartbeatRequest:
		return modernSession
	case *kmsg.JoinGroupRequest:
		return time.Duration(q.SessionTimeoutMillis) * time.Millisecond
	}
	return 0
}

// follow notes how far the program has come.
func (w *watch) follow(q *faults.Request, s *requestClass) {
	switch body := q.Body.(type) {
	case *kmsg.ApiVersionsRequest:
		w.handshake(q.ClientID, body.ClientSoftwareName)
	case *kmsg.MetadataRequest:
		w.handshake(q.ClientID)
	case *kmsg.FindCoordinatorRequest:
		w.trace.seeksGroup = w.trace.seeksGroup || body.CoordinatorType == 0
	case *kmsg.JoinGroupRequest:
		w.joinClassic(body)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		w.join(body.Group, body, body.RebalanceTimeoutMillis)
	case *kmsg.ProduceRequest:
		w.trace.unacknowledged = w.trace.unacknowledged || body.Acks == 0
	case *kmsg.FetchRequest, *kmsg.ShareFetchRequest:
		s.fetched = w.fetch(q)
	case *kmsg.ListOffsetsRequest:
		w.listOffsets(body)
	case *kmsg.OffsetCommitRequest:
		s.work = w.commit(q, body)
	case *kmsg.OffsetFetchRequest: // metrics of lag ask again and again
		s.work = s.work && len(w.trace.positions) == 0
	}
}

func (w *watch) handshake(names ...string) {
	const namesKept = 32
	w.trace.handshakes++
	for _, name := range names {
		if len(w.trace.clients) < namesKept && !slices.Contains(w.trace.clients, name) {
			w.trace.clients = append(w.trace.clients, name)
		}
	}
}

// fetch returns the partitions that a request reads.
func (w *watch) fetch(q *faults.Request) (fetched []accident.Target) {
	switch body := q.Body.(type) {
	case *kmsg.FetchRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				fetched = append(fetched, w.read(q.TopicName(t.Topic, t.TopicID), p.Partition, p.FetchOffset))
			}
		}
	case *kmsg.ShareFetchRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				fetched = append(fetched, w.read(q.TopicName("", t.TopicID), p.Partition, 0))
			}
		}
	}
	return fetched
}

func (w *watch) read(topic string, partition int32, offset int64) accident.Target {
	at := accident.Target{Topic: topic, Partition: partition}
	position, known := w.trace.positions[at]
	if !known {
		w.trace.starts[at] = offset
		w.trace.reads[topic] = true
	}
	if !known && w.restarted {
		w.sequence.resume(at, offset, "")
	}
	w.noteReset(at, offset)
	if !known || offset > position {
		w.trace.positions[at] = offset
		// The program's own records were a sign of work when it wrote them, unless they are heartbeats.
		if !known || w.trace.written(topic) == 0 || w.trace.workload[wholeTopic(topic)] > 0 {
			w.touchLocked()
		}
	}
	return at
}

// commit reports whether a commit differs from the last one. Some clients repeat theirs for ever.
func (w *watch) commit(q *faults.Request, body *kmsg.OffsetCommitRequest) (differs bool) {
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			at := accident.Target{Group: body.Group, Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}
			if last, known := w.committed[at]; !known || last != p.Offset {
				w.committed[at] = p.Offset
				differs = true
			}
		}
	}
	return differs
}

// noteDelivery notes a response that has records for the program, and reports whether it is one.
func (w *watch) noteDelivery(q *faults.Request, response kmsg.Response) bool {
	topics, shared := delivered(q, response)
	w.mu.Lock()
	defer w.mu.Unlock()
	delivers := len(topics) > 0
	if (delivers || shared) && w.trace.delivered.IsZero() {
		w.trace.delivered = time.Now()
	}
	foreign := shared || slices.ContainsFunc(topics, func(topic string) bool { return w.trace.written(topic) == 0 })
	if foreign && w.trace.seenByThen == nil {
		w.trace.seenByThen = maps.Clone(w.trace.seen)
	}
	if shared { // share groups have no position that would show progress
		w.touchLocked()
	}
	return delivers || shared
}

// delivered returns the topics of which a Fetch response has records. shared is set if a ShareFetch response has some.
func delivered(q *faults.Request, response kmsg.Response) (topics []string, shared bool) {
	switch a := response.(type) {
	case *kmsg.FetchResponse:
		for _, t := range a.Topics {
			for _, p := range t.Partitions {
				if len(p.RecordBatches) > 0 {
					topics = append(topics, q.TopicName(t.Topic, t.TopicID))
				}
			}
		}
	case *kmsg.ShareFetchResponse:
		for _, t := range a.Topics {
			for _, p := range t.Partitions {
				shared = shared || len(p.AcquiredRecords) > 0
			}
		}
	}
	return topics, shared
}

// restart forgets what only a dead instance has known.
func (w *watch) restart() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.trace.starts)
	clear(w.trace.positions)
	clear(w.trace.groups)
	clear(w.trace.joins)
	w.trace.seeksEnd = false
	w.restarted = true
	w.sequence.restart()
	clear(w.committed)
	clear(w.rejoined)
	clear(w.writes)
	w.active = time.Time{}
}
