package auditor

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
)

// This file compares the replicas of a partition with each other.

// replicated is what [Logs] can know if the brokers run in this process.
type replicated interface {
	// InSync returns the logs of a partition's leader and of its running in-sync followers, by broker.
	// The leader is -1 if there is none.
	InSync(id log.PartitionID) (leader int32, logs map[int32]*log.Partition)
	// Names returns the names of all topics, also of internal ones.
	Names() map[log.TopicID]string
}

// replicaSet are the replicas of a partition that end with the same batch as the leader. Apart from
// what each has deleted and compacted, they must be equal.
type replicaSet struct {
	topic  string
	id     log.PartitionID
	leader int32
	end    int64
	logs   map[int32]*log.Partition
}

func newReplicaSet(all replicated, topic string, id log.PartitionID) replicaSet {
	s := replicaSet{topic: topic, id: id}
	s.leader, s.logs = all.InSync(id)
	if own := s.logs[s.leader]; own != nil {
		s.end = own.LogEndOffset()
		epoch := own.EpochAt(s.end - 1)
		maps.DeleteFunc(s.logs, func(broker int32, other *log.Partition) bool {
			return broker != s.leader && (other.LogEndOffset() != s.end || other.EpochAt(s.end-1) != epoch)
		})
	}
	return s
}

// verdict is what a look at replicas has found.
type verdict struct {
	breaches []breach
	notes    basis.Notes
}

// away notes what follows if a replica never gets a tombstone or a marker, because the leader has removed it already.
func (v *verdict) away(s replicaSet, broker int32, has string) {
	text := fmt.Sprintf("In %s/%d, broker %d has %s, because a replica was away for longer than delete.retention.ms. "+
		"Apache Kafka does the same. Raise delete.retention.ms above the longest outage.", s.topic, s.id.Partition, broker, has)
	v.notes = append(v.notes, basis.Note{Text: text, Topic: s.topic})
}

// confirmed returns what a second look finds too: the first may have seen a log before and after a change.
func confirmed(look func() verdict) verdict {
	if v := look(); len(v.breaches)+len(v.notes) == 0 {
		return v
	}
	return look()
}

func (d *draft) addVerdict(v verdict) {
	d.breaches = append(d.breaches, v.breaches...)
	for _, n := range v.notes {
		addNote(d.Report, n)
	}
}

// compareReplicas compares the last stable offsets of all partitions, except those of the topics that the report skips.
func (s *snapshot) compareReplicas() {
	l, logs, d := s.ledger, s.logs, s.draft
	all, ok := logs.(replicated)
	if !ok {
		return
	}
	for topic, name := range s.names(all) {
		for p := range logs.Partitions(topic) {
			id := log.PartitionID{Topic: topic, Partition: p}
			l.mu.Lock()
			inherited := l.inherited[id]
			l.mu.Unlock()
			d.addVerdict(confirmed(func() verdict { return newReplicaSet(all, name, id).compareStable(inherited) }))
		}
	}
}

// compareStable finds transactions that are open on one replica and have ended on another. These
// would have different last stable offsets as leaders. It ignores those that began before start: the ledger
// does not know what happened to an earlier cluster.
func (s replicaSet) compareStable(start int64) (v verdict) {
	open := map[int32]map[int64]int64{}
	for broker, replica := range s.logs {
		open[broker] = openTransactions(replica)
		start = max(start, replica.LogStartOffset())
		if replica.LogEndOffset() != s.end {
			return verdict{}
		}
	}
	brokers := slices.Sorted(maps.Keys(s.logs))
	for _, broker := range brokers {
		for producer, first := range open[broker] {
			// A replica knows only the part of a transaction that it has copied.
			differs := func(other int32) bool {
				at, isOpen := open[other][producer]
				return first >= start && (!isOpen || at > first)
			}
			i := slices.IndexFunc(brokers, differs)
			switch {
			case i < 0:
			case missedMarker(s.logs[broker], producer, first, s.end):
				v.away(s, broker, "a transaction that stays open, or whose aborted records return")
			default:
				what := fmt.Sprintf("the last stable offsets differ: a transaction is open on broker %d, but not on broker %d", broker, brokers[i])
				v.breaches = append(v.breaches, newBreach(s.topic, s.id, first, first, what))
			}
		}
	}
	return v
}

// openTransactions returns their first offsets, by producer id.
func openTransactions(replica *log.Partition) map[int64]int64 {
	if replica.FirstUnstableOffset() < 0 {
		return nil
	}
	open := map[int64]int64{}
	for _, p := range replica.Producers() {
		if p.TxnStart >= 0 {
			open[p.ID] = p.TxnStart
		}
	}
	return open
}

// missedMarker reports whether a log has batches of a transaction, and after them no marker, but a gap that
// compaction has left. A log's own cleaner removes the records before their marker.
func missedMarker(replica *log.Partition, producer, first, end int64) bool {
	next := first
	var records, gap bool
	for b, err := range replica.Batches(first, end) {
		if err != nil {
			return false
		}
		emptied := b.Control() && b.NumRecords == 0
		if records && (b.BaseOffset > next || emptied) {
			gap = true
		}
		next = b.BaseOffset + int64(b.LastOffset) + 1
		switch {
		case b.ProducerID != producer || emptied:
		case b.Control():
			return false
		default:
			records = true
		}
	}
	if replica.LogStartOffset() > first {
		return false // Retention may have left the gap.
	}
	return gap || (records && next < end)
}

// whole returns the offset from which on the leader's log has all that was stored. A leader that has never compacted
// may have copied a compacted log.
func (e *evidence) whole(p *partitionEvidence, files Files) int64 {
	from := files.Whole(p.id)
	all, ok := e.logs.(replicated)
	if !ok || !p.compacted || from == math.MaxInt64 || p.end == 0 {
		return from
	}
	leader, logs := all.InSync(p.id)
	if logs[leader] == nil {
		return math.MaxInt64
	}
	next := from
	for b, err := range logs[leader].Batches(from, logs[leader].LogEndOffset()) {
		if err != nil || b.BaseOffset > next || b.NumRecords <= b.LastOffset {
			return math.MaxInt64
		}
		next = b.BaseOffset + int64(b.LastOffset) + 1
	}
	return from
}
