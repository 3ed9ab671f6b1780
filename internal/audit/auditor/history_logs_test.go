package auditor

import (
	"encoding/binary"
	"math"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
)

// This file has the logs of a [history], and shows them to the audit.

type simulatedLog struct {
	Leadership
	// batches are those of the leader, with the ones that retention and compaction have removed.
	batches []*simulatedBatch
	// former are those of the previous leader, and ever those of all leaders.
	former, ever []*simulatedBatch
	compacted    *log.Partition  // nil unless the cleaner has run
	group        *simulatedGroup // nil without one
}

type simulatedBatch struct {
	log.Batch
	records      []*simulatedRecord // none in a marker
	conn         simulatedConn      // the one that has stored it
	acknowledged bool
	answered     bool // a response with its offsets could not be written
	txn          *simulatedTransaction
	commits      bool  // it is a commit marker
	fetches      []int // for each of its offsets
}

func (b *simulatedBatch) end() int64 { return b.BaseOffset + int64(b.NumRecords) }

// committed reports whether its producer has committed the batch, or did not need to.
func (b *simulatedBatch) committed() bool { return b.txn == nil || b.txn.ending == commitSucceeded }

// addLog adds a partition, which the broker with its number leads.
func (h *history) addLog(topic byte, number int32) *simulatedLog {
	l := &simulatedLog{Leadership: Leadership{Topic: topicName(topic), ID: partitionOf(topic, number), Broker: number}}
	l.Log.Epochs = []log.EpochStart{{}}
	h.logs[l.ID] = l
	h.ledger.Lead(l.Leadership)
	return l
}

func (l *simulatedLog) append(b *simulatedBatch) {
	b.BaseOffset = l.Log.End
	b.LeaderEpoch = l.Epoch
	b.Raw = slices.Clone(b.Raw)
	binary.BigEndian.PutUint64(b.Raw, uint64(b.BaseOffset))
	binary.BigEndian.PutUint32(b.Raw[12:], uint32(b.LeaderEpoch))
	b.fetches = make([]int, b.NumRecords)
	l.batches = append(l.batches, b)
	l.ever = append(l.ever, b)
	l.Log.End = b.end()
}

// store appends a batch, unless the log has its sequence number.
func (l *simulatedLog) store(a *Append, p *simulatedProducer, records []*simulatedRecord) *simulatedBatch {
	i := slices.IndexFunc(l.batches, func(b *simulatedBatch) bool {
		return p.idempotent && b.ProducerID == p.id && b.ProducerEpoch == p.epoch && b.BaseSequence == a.Batch.BaseSequence
	})
	a.Duplicate = i >= 0
	if i < 0 {
		i = len(l.batches)
		l.append(&simulatedBatch{Batch: a.Batch, records: records, conn: p.connTo(l), txn: p.txn})
	}
	a.Refused = false
	a.Epoch = l.batches[i].LeaderEpoch
	a.First = l.batches[i].BaseOffset
	a.Last = l.batches[i].end() - 1
	return l.batches[i]
}

// mark appends the marker that ends a producer's transaction.
func (l *simulatedLog) mark(p *simulatedProducer, commit bool) {
	marker := log.MarkerRecord(0, commit)
	marker.Timestamp = time.Now().UnixMilli()
	raw, _ := log.BuildBatch([]log.Record{marker}, log.BatchOptions{ProducerID: p.id, ProducerEpoch: p.epoch, Transactional: true, Control: true})
	batch, _, _ := log.ParseBatch(raw)
	l.append(&simulatedBatch{Batch: batch, commits: commit})
}

// marker says which marker follows the i-th batch. After an election, it can be that of a later transaction.
func (l *simulatedLog) marker(i int) (commit, abort bool) {
	if b := l.batches[i]; b.txn != nil {
		for _, later := range l.batches[i:] {
			if later.Control() && later.ProducerID == b.ProducerID {
				return later.commits, !later.commits
			}
		}
	}
	return false, false
}

// without returns the log of a follower that lacks the last n batches.
func (l *simulatedLog) without(n int) []*simulatedBatch {
	rest := l.batches
	for ; n > 0 && len(rest) > 0 && rest[len(rest)-1].BaseOffset >= l.Log.Start; n-- {
		rest = rest[:len(rest)-1]
	}
	return slices.Clone(rest)
}

// elect chooses a leader that has some batches.
func (h *history) elect(l *simulatedLog, batches []*simulatedBatch) {
	l.Broker = 1 - l.Broker
	l.Unclean = true
	h.lead(l, batches)
}

// lead begins the next leader epoch with some batches.
func (h *history) lead(l *simulatedLog, batches []*simulatedBatch) {
	l.former = l.batches
	l.batches = batches
	l.Epoch++
	l.Log = History{Start: l.Log.Start}
	for i, b := range batches {
		if i == 0 || b.LeaderEpoch != batches[i-1].LeaderEpoch {
			l.Log.Epochs = append(l.Log.Epochs, log.EpochStart{Epoch: b.LeaderEpoch, Offset: b.BaseOffset})
		}
		l.Log.End = b.end()
	}
	l.Log.Epochs = append(l.Log.Epochs, log.EpochStart{Epoch: l.Epoch, Offset: l.Log.End})
	h.ledger.Lead(l.Leadership)
	if l.group != nil {
		l.group.followLeader()
	}
}

// compact copies the logs to a file, and runs the brokers' cleaner on them.
func (h *history) compact(t *testing.T) {
	t.Helper()
	db, err := log.Open(filepath.Join(t.TempDir(), "broker.db"), log.Options{Temporary: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	for id, l := range h.logs {
		h.ledger.Configure(l.Topic, id, Settings{Compacts: true, DeleteRetention: time.Hour})
		var entries []log.Entry
		for i, b := range l.batches {
			entries = append(entries, log.Entry{Index: uint64(i + 1), Term: uint64(b.LeaderEpoch + 1), Base: b.BaseOffset, Last: b.end() - 1, Data: b.Raw})
		}
		if len(entries) == 0 {
			continue
		}
		l.compacted = db.LazyPartition(id)
		if err := l.compacted.Append(entries, false); err != nil {
			t.Fatal(err)
		}
		l.compacted.SetHighWatermark(l.Log.End)
		settings := log.Compaction{Now: time.Now(), DeleteRetention: time.Hour.Milliseconds(), SegmentBytes: 1, SegmentMs: 1, Bound: h.Stable(id)}
		if _, err := l.compacted.Compact(settings); err != nil {
			t.Fatal(err)
		}
	}
}

func (h *history) Copies(log.PartitionID) ([]Copy, error) { return nil, nil }

func (h *history) Names() map[log.TopicID]string { return nil }

func (h *history) InSync(id log.PartitionID) (leader int32, logs map[int32]*log.Partition) {
	if l := h.logs[id]; l.compacted != nil {
		return l.Broker, map[int32]*log.Partition{l.Broker: l.compacted}
	}
	return -1, nil
}

func (h *history) Whole(id log.PartitionID) int64 {
	if h.logs[id].compacted != nil {
		return math.MaxInt64
	}
	return h.logs[id].Log.Start
}

func (h *history) Stable(id log.PartitionID) int64 {
	l := h.logs[id]
	for i, b := range l.batches {
		if commit, abort := l.marker(i); b.txn != nil && !commit && !abort && b.BaseOffset >= l.Log.Start {
			return b.BaseOffset
		}
	}
	return l.Log.End
}

func (h *history) Scan(id log.PartitionID, from int64, fn func(*log.Batch)) (start, end int64, err error) {
	l := h.logs[id]
	if l.compacted != nil {
		for b, err := range l.compacted.Batches(from, l.Log.End) {
			if err != nil {
				return 0, 0, err
			}
			fn(b)
		}
		return 0, l.Log.End, nil
	}
	for _, b := range l.batches {
		if b.end() > max(from, l.Log.Start) {
			fn(&b.Batch)
		}
	}
	return l.Log.Start, l.Log.End, nil
}

func (h *history) Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) (stop error) {
	l := h.logs[id]
	aborted := map[int64]bool{}
	for i, b := range l.batches {
		_, aborted[b.BaseOffset] = l.marker(i)
	}
	reached := false
	_, _, err := h.Scan(id, 0, func(b *log.Batch) {
		reached = reached || b.MaxTimestamp >= since.UnixMilli()
		if reached && stop == nil && !b.Control() && !aborted[b.BaseOffset] {
			stop = fn(b)
		}
	})
	if err != nil {
		return err
	}
	return stop
}
