package auditor

import (
	"fmt"
	"hash/maphash"
	"math"
	"os"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/internal/audit/lag"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// Ledger notes what happens to records while a cluster runs. Its methods can be used from any
// goroutine. They can wait, for example while another call makes room in a full journal. A nil Ledger records nothing.
type Ledger struct {
	// Outside is set at first if the ledger sees only what passes a proxy. Then elections may have
	// been unclean without its knowledge, and it does not look for bugs of the brokers.
	Outside bool

	bounds       bounds
	interference *interference.Record // has its own lock
	// twin is nil except in minikafka's own tests. See journal_twin.go.
	twin *Ledger

	mu           sync.Mutex // guards the following
	from         time.Time
	now          time.Time // when the latest change began
	round        int32     // counts the calls of [Ledger.EndTests]
	changes      int64     // counts the calls of [Ledger.touchAll]
	seed         maphash.Seed
	partitions   map[log.PartitionID]*partitionLedger
	topics       map[string]log.TopicID // the newest of each name
	byTopic      map[log.TopicID][]*partitionLedger
	sources      map[basis.Source]bool // those that have a total
	index        topicIndex
	ends         logEnds
	unknown      int                    // how many of the partitions do not exist
	deleted      []log.TopicID          // the oldest first
	closedTopics map[string]time.Time   // by name, when a deleted topic got the last record that is forgotten
	closedIDs    map[log.TopicID]string // the names of those topics, of which a paused broker may still report
	nodes        map[int32]outage       // the latest of each broker
	outages      []outage               // of all brokers, the latest last
	backlog      audit.Event            // the latest of [Ledger.NoteBacklog]
	// inherited are the log ends with which partitions began, also those of internal topics. They are above 0 if
	// an earlier cluster has written to the data directory, or if a proxy has found records.
	inherited map[log.PartitionID]int64

	producers    map[audit.Producer]*audit.Producer
	transactions map[producerEpoch]*transaction // those that may be open
	owners       map[string]*owner              // by transactional id
	// transactionalBatches is at least the number of those that all partitions have.
	transactionalBatches int
	journal              journal
	conns                map[connectionKey]*connection
	clients              map[string]*client  // by client id
	libraries            map[string]greeting // by client id
	setbacks             []*setback          // the latest last
	clientsInUse         int                 // when they were last pruned
	expected             []Expectation
	calls                map[string][]*sent.Calls // of Sent, by topic
	committers           map[string]bool          // the groups that have committed in any partition
	groupRequests        lag.Requests
	timeline             eventQueue
	disk                 diskFailure
	streams              map[string]map[string]*stream // by topic and client id
	// settled has the totals, and the findings and notes that need no more evidence. Each report begins with them.
	settled *draft
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger {
	l := newLedger(defaultBounds, &interference.Record{})
	if os.Getenv(twinSwitch) == "1" {
		l.twin = newLedger(twinBounds, l.interference)
	}
	return l
}

func newLedger(limits bounds, interfered *interference.Record) *Ledger {
	return &Ledger{
		from: time.Now(), seed: maphash.MakeSeed(), interference: interfered,
		partitions: map[log.PartitionID]*partitionLedger{}, topics: map[string]log.TopicID{}, nodes: map[int32]outage{},
		producers: map[audit.Producer]*audit.Producer{}, committers: map[string]bool{},
		transactions: map[producerEpoch]*transaction{}, owners: map[string]*owner{},
		calls: map[string][]*sent.Calls{}, conns: map[connectionKey]*connection{}, libraries: map[string]greeting{},
		inherited: map[log.PartitionID]int64{}, clients: map[string]*client{},
		byTopic: map[log.TopicID][]*partitionLedger{}, closedTopics: map[string]time.Time{}, closedIDs: map[log.TopicID]string{}, streams: map[string]map[string]*stream{},
		sources: map[basis.Source]bool{}, index: topicIndex{edited: map[log.TopicID]bool{}}, ends: logEnds{moved: map[log.PartitionID]bool{}},
		bounds: limits, settled: newDraft(),
	}
}

// update calls change with the ledger, and then with its twin. It does nothing if l is nil. Both get the same changes in
// the same order, and the same time in now.
func (l *Ledger) update(change func(*Ledger)) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.now = time.Now()
	change(l)
	if l.twin != nil {
		l.twin.mu.Lock()
		defer l.twin.mu.Unlock()
		l.twin.now = l.now
		l.twin.Outside = l.Outside
		change(l.twin)
	}
}

// Exchange is a request of a client, and what the client is answered.
type Exchange struct {
	Broker   int32
	ClientID string
	Address  string // host:port of the client
	Request  kmsg.Request
	// Arrived is when the request was read; the zero time means now.
	Arrived time.Time
	// Response is nil if the client gets none.
	Response kmsg.Response
	// Forged is set if a fault has answered instead of the broker.
	Forged bool
	// Appends are what became of the batches of a Produce request, in any order. Those of
	// which nothing is known are missing.
	Appends []Append

	attempts []*attempt // of the ledger and of its twin
	batches  [][]byte   // of the attempts, which the journal may drop before [Ledger.Unsent]
}

// Append is what became of a batch of a Produce request.
type Append struct {
	Topic string
	ID    log.PartitionID
	Batch log.Batch // as it was sent
	// Epoch, First and Last are where it was stored; First is -1 if it was not, or if a proxy knows only Last.
	Epoch       int32
	First, Last int64
	// Duplicate is set if an earlier request had stored it.
	Duplicate bool
	Refused   bool
}

// Watches reports whether the ledger has to know of requests with this key.
func Watches(key kmsg.Key) bool {
	switch key {
	case kmsg.Produce, kmsg.Fetch, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.OffsetFetch, kmsg.InitProducerID,
		kmsg.DeleteGroups, kmsg.DeleteTopics:
		return true
	default:
		return lag.Watches(key)
	}
}

// Answer records an exchange. It must be called before the response is sent: then nobody knows
// of an acknowledgement that the ledger does not know.
func (l *Ledger) Answer(x *Exchange) {
	x.attempts = nil
	x.batches = nil
	l.update(func(l *Ledger) {
		l.groupRequests.See(x.Broker, x.ClientID, x.Request, x.Response, l.now)
		switch q := x.Request.(type) {
		case *kmsg.ProduceRequest:
			l.produced(x, q)
			l.noteStored(x.Appends)
		case *kmsg.MetadataRequest:
			l.askedForMetadata(x, q)
		case *kmsg.FetchRequest:
			l.fetched(x, q)
		case *kmsg.OffsetFetchRequest:
			l.offsetsFetched(x, q)
		case *kmsg.InitProducerIDRequest:
			l.initialized(x, q)
		case *kmsg.EndTxnRequest:
			l.ended(x, q)
		case *kmsg.OffsetCommitRequest:
			l.committed(x, q)
		case *kmsg.TxnOffsetCommitRequest:
			l.committedInTransaction(x, q)
		case *kmsg.DeleteGroupsRequest:
			l.groupsDeleted(x)
		case *kmsg.DeleteTopicsRequest:
			l.topicsDeleted(x)
		}
	})
}

// Unsent records that the response of an exchange did not reach the client.
func (l *Ledger) Unsent(x *Exchange) {
	l.update(func(l *Ledger) {
		for i, a := range x.attempts {
			if a.errorCode == 0 && a.producer.Acks != 0 && l.edit(a.partition.id) == a.partition {
				l.retract(a, x.batches[i])
			}
		}
	})
}

// Leadership is a broker that leads a partition from now on.
type Leadership struct {
	Topic  string
	ID     log.PartitionID
	Broker int32
	Epoch  int32
	// Unclean is set if the broker was elected though it was not in sync.
	Unclean bool
	// ISR is nil if it is not known.
	ISR []int32
	// Internal is set for topics of coordinators.
	Internal bool
	Log      History
	// SeenEnd is where the log ended when a proxy learnt of the leader, or 0.
	SeenEnd int64
	// Doubtful are the offsets from one to another, the latter excluded, whose acknowledgements may
	// have been of a later epoch than the ledger was told. They count as present.
	Doubtful [2]int64
}

// History is what the leader's log holds.
type History struct {
	Start, End int64
	// Committed is the high watermark, as far as the new leader knows it.
	Committed int64
	Epochs    []log.EpochStart
}

// epochEnd returns the first offset from which on the log does not have what the leader of an
// epoch has written. Below the log start everything counts as present: it was deleted.
func (h *History) epochEnd(epoch int32) int64 {
	later := sort.Search(len(h.Epochs), func(i int) bool { return h.Epochs[i].Epoch > epoch })
	isLacking := later > 0 && h.Epochs[later-1].Epoch != epoch
	switch {
	case isLacking || len(h.Epochs) == 0:
		return h.Start
	case later < len(h.Epochs):
		return max(h.Start, h.Epochs[later].Offset)
	default:
		return max(h.Start, h.End)
	}
}

// agreesBelow returns an epoch below which [History.epochEnd] is the same for an earlier log.
func (h *History) agreesBelow(earlier *History) int32 {
	n := len(earlier.Epochs)
	if n == 0 || n > len(h.Epochs) || h.Start != earlier.Start || !slices.Equal(h.Epochs[:n], earlier.Epochs) {
		return math.MinInt32
	}
	return earlier.Epochs[n-1].Epoch
}

// Lead records a new leader. It must be called before the leader serves clients.
func (l *Ledger) Lead(s Leadership) {
	l.update(func(l *Ledger) { l.newLeader(s) })
}

func (l *Ledger) newLeader(s Leadership) {
	if s.Unclean {
		l.interference.Add(interference.UncleanElection, interference.Partition(s.ID))
	}
	if _, known := l.inherited[s.ID]; !known {
		l.inherited[s.ID] = max(s.Log.End, s.SeenEnd)
	}
	if s.Internal { // A new coordinator may lack offsets or transactions of any topic.
		l.touchAll()
	}
	if s.Internal || l.closedIDs[s.ID.Topic] != "" {
		return
	}
	p := l.partition(s.Topic, s.ID)
	if s.Epoch <= p.leader.Epoch {
		return
	}
	p.cause = l.explain(p, &s)
	if p.leader.Epoch < 0 {
		p.adopt(l, &s.Log)
	}
	p.isr = audit.Event{}
	if s.ISR != nil { // The timeline shows only its changes under one leader.
		p.isr = audit.Event{Broker: s.Broker, Text: InSync(s.ISR)}
	}
	if p.cause.unclean {
		p.uncleanAt = l.now
	}
	previous := p.leader.Epoch
	p.changeLeader(l, s)
	text := fmt.Sprintf("leads %s/%d from offset %d", s.Topic, s.ID.Partition, s.Log.End)
	if s.Unclean && previous >= 0 { // The first leader after a start has the longest log.
		text += ", not in sync"
	}
	p.cause.events = append(p.cause.events, l.timeline.add(audit.Event{
		Time: p.cause.at, Broker: s.Broker, Kind: audit.Leads, Topic: s.Topic, Partition: s.ID.Partition, Text: text,
	}))
	if len(p.acked) > 0 {
		l.markAfterLeaderChange(p)
		l.noteReplicasChanged(p)
	}
	l.noteNewLeader(p, p.cause.at)
	p.check(l, previous)
}

// NodeChanged records what has happened to a broker.
func (l *Ledger) NodeChanged(broker int32, c NodeChange) {
	l.update(func(l *Ledger) {
		l.touchAll()
		now := l.now
		e := audit.Event{Time: now, Broker: broker, Kind: audit.NodeUp, Text: c.Text, Name: c.Fault}
		if c.Down {
			e.Kind = audit.NodeDown
			l.noteDown(l.timeline.add(e))
			l.disruptByOutage(broker, now)
		} else {
			l.timeline.add(e)
			l.noteUp(broker)
			l.endOutage(broker, now)
		}
	})
}

// Note adds an event to the timeline.
func (l *Ledger) Note(e audit.Event) {
	l.update(func(l *Ledger) {
		e.Time = l.now
		p := l.find(e.Topic, log.TopicID{}, e.Partition)
		if p == nil || e.Kind != audit.ISR {
			l.timeline.add(e)
			return
		}
		// A leader that was paused or cut off catches up with old metadata. A proxy learns the ISR before the leader's log.
		if e.Broker == p.leader.Broker || l.Outside {
			p.isr = l.timeline.add(e)
		}
		p.hasISRChanged = true
		l.noteReplicasChanged(p)
	})
}

// EndTests records that tests which share the cluster have ended, and that no other one is running. No later record is the
// resend of one that they have sent. It is for minikafka's own packages.
func (l *Ledger) EndTests() {
	l.update(func(l *Ledger) {
		l.round++
		l.timeline.notes++ // Later batches must not join their events.
	})
}

// Break records a broken promise that somebody else has found in the brokers' own decisions.
// what begins with the partition.
func (l *Ledger) Break(what string) {
	l.update(func(l *Ledger) {
		f := audit.Finding{Kind: audit.BrokenPromise, First: -1, Last: -1, Cause: "in " + what, Time: l.now}
		l.settled.addFrom(originOf(&f, log.PartitionID{}, f.Cause, 0), f)
	})
}

// producer returns the one value that describes a producer.
func (l *Ledger) producer(d audit.Producer) *audit.Producer {
	p := l.producers[d]
	if p == nil {
		if len(l.producers) >= l.bounds.producers {
			clear(l.producers) // those in use live on
		}
		p = new(d)
		l.producers[d] = p
	}
	return p
}
