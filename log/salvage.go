package log

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// Salvage reads what is left in a damaged file, and copies it to a new one. It never writes to the damaged file.
//
// A log is copied entry by entry, as a follower copies it. So of the bucket state, which has one checksum for all
// partitions, only the start of each log is needed, and that can be guessed.
type Salvage struct {
	// Commit is the number of the last commit that can be read.
	Commit uint64

	file  *os.File
	logs  map[string]*boltfile.Remains // all buckets, by name
	state map[string][]byte
	// stateIntact is set if the state matches its checksum, listed if no partition can be unknown.
	stateIntact, listed bool
}

// OpenSalvage opens a file, however damaged it is.
func OpenSalvage(path string) (*Salvage, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	s := &Salvage{file: file, logs: map[string]*boltfile.Remains{}, state: map[string][]byte{}}
	complete := boltfile.ReadRemains(file, info.Size()).Walk(func(item boltfile.Item) {
		if s.logs[string(item.Key)] == nil { // a damaged count of items may bring stale ones
			s.logs[string(item.Key)] = item.Bucket
		}
	})
	if m := s.logs[bucketMeta]; m != nil {
		s.Commit = m.Sequence
	}
	if state := s.logs[bucketState]; state != nil {
		s.stateIntact = state.Verify(func(item boltfile.Item) { s.state[string(item.Key)] = item.Value })
		s.listed = complete || s.stateIntact
	}
	return s, nil
}

// Close closes the damaged file.
func (s *Salvage) Close() error { return s.file.Close() }

// Remnant is what is left of a log: its entries up to the first damaged one.
type Remnant struct {
	Progress
	End int64 // the offset after its records
	// Whole is set if no entry is missing. Exact is set if the log's start is known too; otherwise deleted records
	// may come back.
	Whole, Exact bool
	// MayLackStart is set if records below LogStart may be lost, rather than deleted on purpose.
	MayLackStart bool

	id            PartitionID
	start         ResetState
	highWatermark int64
}

// Survey finds out what is left of a log. lastTerm is the highest term that the partition has had.
func (s *Salvage) Survey(id PartitionID, lastTerm uint64) Remnant {
	encoded, stored := s.state[string(stateKey(id, stateMeta, nil))]
	bucket := s.logs[string(bucketName(id))]
	if bucket == nil {
		unused := s.listed && !stored
		return Remnant{Whole: unused, Exact: unused, id: id}
	}
	m, err := parseMeta(encoded)
	known := err == nil && s.stateIntact
	if m.prevTerm > lastTerm {
		m, known = meta{}, false
	}
	v := survey{Remnant: Remnant{id: id, highWatermark: m.highWatermark}, meta: m, lastTerm: lastTerm}
	if known {
		v.begin(s.startOf(id, m))
	} else {
		v.begin(guessStart(bucket, m))
	}
	v.Whole = bucket.Verify(v.see) && !v.broken
	v.Exact = v.Whole && known
	if v.Whole {
		return v.Remnant
	}
	left := v.Remnant
	if v.beforeGap != nil {
		left = *v.beforeGap
	}
	left.MayLackStart = !known && left.LogStart > 0
	return left
}

// survey follows the entries of a log.
type survey struct {
	Remnant
	meta     meta
	lastTerm uint64
	broken   bool
	// beforeGap is the log before its offsets first jump. In a damaged log, that may be where a wrong page was read.
	beforeGap *Remnant
}

func (v *survey) see(item boltfile.Item) {
	index, err := entryIndex(item.Key)
	trimmed := err == nil && index <= v.start.Index // but not erased yet
	if v.broken || trimmed {
		return
	}
	e, err := storedIn(item)
	if err != nil || e.term > v.lastTerm || !v.continuesWith(&e) {
		v.broken = true
		return
	}
	if e.base > v.End && v.beforeGap == nil {
		v.beforeGap = new(v.Remnant)
	}
	v.Index, v.Term, v.End = e.index, e.term, max(v.End, e.end())
	if e.index > v.meta.highWatermarkAt {
		v.highWatermark = e.highWatermark
	}
}

func (r *Remnant) begin(start ResetState) {
	r.start = start
	r.Progress, r.End = Progress{start.Term, start.Index, start.LogStartOffset}, start.LogStartOffset
}

// startOf returns the start of a log from a state that is intact.
func (s *Salvage) startOf(id PartitionID, m meta) ResetState {
	epochs, _ := parseEpochs(s.state[string(stateKey(id, stateEpochs, nil))]) // the checksum is right
	return ResetState{
		Index: m.prevIndex, Term: m.prevTerm, LogStartOffset: m.logStart, Epochs: epochsUpTo(epochs, m.prevTerm),
		Producers: s.state[string(stateKey(id, stateSnapshot, entryKey(m.prevIndex)))],
	}
}

// guessStart returns the start of a log whose state m may be damaged. That is its first entry, unless erasing has
// left a gap: all entries before such a gap were trimmed.
func guessStart(bucket *boltfile.Remains, m meta) ResetState {
	intact := bucket.Verify(func(boltfile.Item) {})
	var first, last *stored
	bucket.Walk(func(item boltfile.Item) {
		e, err := storedIn(item)
		if err != nil {
			return
		}
		gap := last != nil && e.index > last.index+1
		erased := intact || e.index <= m.prevIndex+1 // otherwise entries may be lost here
		if first == nil || (gap && erased) {
			first = &e
		}
		last = &e
	})
	// If all entries were trimmed, the gap is after the last one. Two fields must say so, as one may be damaged.
	if last == nil || (last.index < m.prevIndex && last.end() < m.logStart) {
		return ResetState{Index: m.prevIndex, Term: m.prevTerm, LogStartOffset: m.logStart}
	}
	return startBefore(first, m)
}

// startBefore guesses the start of a log from its first entry. A damaged log start must not delete records.
func startBefore(first *stored, m meta) ResetState {
	start := ResetState{Index: first.index - 1, Term: first.term, LogStartOffset: max(0, first.base)}
	if m.prevIndex == start.Index {
		start.Term = min(m.prevTerm, first.term)
	}
	return start
}

// storedIn is storedAt for a damaged file.
func storedIn(item boltfile.Item) (stored, error) {
	index, err := entryIndex(item.Key)
	if err != nil || index == 0 {
		return stored{}, fmt.Errorf("%w: the key of an entry", ErrCorruptFile)
	}
	if item.Bucket == nil {
		return parseStored(index, item.Value)
	}
	parts := map[string][]byte{}
	item.Bucket.Walk(func(part boltfile.Item) { parts[string(part.Key)] = part.Value })
	e, err := parseStored(index, parts[keyHeader])
	e.data = parts[keyBatch]
	return e, err
}

// continuesWith reports whether an entry is sound, as far as it shows that itself, and can be appended.
func (r *Remnant) continuesWith(s *stored) bool {
	e := s.entry()
	if s.index != r.Index+1 || s.term < r.Term || checkFraming(&e) != nil || s.check() != nil {
		return false
	}
	if s.kind == KindControl {
		return s.last == s.base-1
	}
	holdsStart := r.Index == r.start.Index && s.end() >= r.End
	if s.kind == KindBatch {
		if b := readBatch(s.data); b.Magic != 2 || int64(b.LeaderEpoch)+1 != int64(s.term) {
			return false
		}
	}
	return s.base >= r.End || holdsStart
}

// copyBytes is how much is appended at a time.
const copyBytes = 4 << 20

// Copy appends a remnant to a file that does not have its partition.
func (s *Salvage) Copy(r Remnant, to *DB) error {
	if r.Index == 0 && r.End == 0 {
		return nil
	}
	p, err := to.Partition(r.id)
	if err != nil {
		return err
	}
	err = p.Reset(r.start)
	var entries []Entry
	size, next := 0, r.start.Index+1
	s.logs[string(bucketName(r.id))].Walk(func(item boltfile.Item) {
		e, unreadable := storedIn(item)
		if err != nil || unreadable != nil || e.index != next || next > r.Index {
			return
		}
		entries = append(entries, e.entry())
		next++
		if size += headerBytes + len(e.data); size >= copyBytes || e.index == r.Index {
			err = p.Append(entries, false)
			entries, size = nil, 0
		}
	})
	if r.Exact {
		p.SetHighWatermark(r.highWatermark)
	}
	if err != nil || r.Whole {
		return err
	}
	return p.abortAll()
}

// abortAll aborts the open transactions of a log that has lost its end. Their markers may be lost too, and consumers
// with read_committed would wait for them forever.
func (p *Partition) abortAll() error {
	for _, producer := range p.Producers() {
		if producer.TxnStart < 0 {
			continue
		}
		marker := MarkerRecord(max(0, producer.CoordinatorEpoch), false)
		marker.Timestamp = time.Now().UnixMilli()
		batch, err := BuildBatch([]Record{marker}, BatchOptions{
			ProducerID: producer.ID, ProducerEpoch: producer.Epoch, BaseSequence: -1, Transactional: true, Control: true,
		})
		if err == nil {
			err = p.Append([]Entry{{Index: p.LastIndex() + 1, Term: p.Term(), Data: batch}}, true)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
