package log

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// Thanks to snapshots of the producer state, truncating and opening do not replay the
// whole log. A snapshot is stored under the index of the last entry that it includes, in
// the transaction of the next append. It has all batches that the producer state can
// recognise. Opening drops all but the last batch of each producer, as Kafka does;
// truncation in a running broker does not.

const (
	// A snapshot is taken after at least snapshotBytes of batches, and snapshotFactor
	// times the size of the last snapshot.
	snapshotBytes  = 4 << 20
	snapshotFactor = 16
	// snapshotsKept bounds the snapshots of a log.
	snapshotsKept = 6
)

const (
	snapshotVersion = 1
	snapshotFixed   = 9
	producerFixed   = 8 + 2 + 4 + 8 + 1 + 8 + 1
	sentBatchBytes  = 4 + 4 + 8 + 8
	txnSpanBytes    = 24
)

// encode encodes the state for snapshots and ResetState.
func (s *Producers) encode() []byte {
	be := binary.BigEndian
	b := []byte{snapshotVersion}
	b = be.AppendUint32(b, uint32(len(s.byID)))
	b = be.AppendUint32(b, uint32(len(s.completed)))
	for _, id := range slices.Sorted(maps.Keys(s.byID)) {
		p := s.byID[id]
		b = be.AppendUint64(b, uint64(id))
		b = be.AppendUint16(b, uint16(p.epoch))
		b = be.AppendUint32(b, uint32(p.coordinatorEpoch))
		b = be.AppendUint64(b, uint64(p.lastTimestamp))
		inTxn := byte(0)
		if p.inTxn {
			inTxn = 1
		}
		b = append(b, inTxn)
		b = be.AppendUint64(b, uint64(p.txnStart))
		b = append(b, byte(p.sent))
		for _, s := range p.batches[:p.sent] {
			b = be.AppendUint32(b, uint32(s.lastSequence))
			b = be.AppendUint32(b, uint32(s.delta))
			b = be.AppendUint64(b, uint64(s.base))
			b = be.AppendUint64(b, uint64(s.timestamp))
		}
	}
	for _, t := range s.completed {
		b = be.AppendUint64(b, uint64(t.producerID))
		b = be.AppendUint64(b, uint64(t.first))
		b = be.AppendUint64(b, uint64(t.last))
	}
	return b
}

// parseProducers decodes the state. No bytes are the empty state.
func parseProducers(b []byte) (*Producers, error) {
	s := newProducers()
	if len(b) == 0 {
		return s, nil
	}
	if b[0] != snapshotVersion {
		return nil, fmt.Errorf("%w: producer snapshot of version %d", ErrFormat, b[0])
	}
	short := fmt.Errorf("%w: producer snapshot of %d bytes", ErrCorruptFile, len(b))
	if len(b) < snapshotFixed {
		return nil, short
	}
	be := binary.BigEndian
	n, completed := be.Uint32(b[1:]), be.Uint32(b[5:])
	b = b[snapshotFixed:]
	for ; n > 0; n-- {
		if len(b) < producerFixed || b[31] > batchesKept || len(b) < producerFixed+int(b[31])*sentBatchBytes {
			return nil, short
		}
		p := producer{
			epoch: int16(be.Uint16(b[8:])), coordinatorEpoch: int32(be.Uint32(b[10:])), lastTimestamp: int64(be.Uint64(b[14:])),
			inTxn: b[22] != 0, txnStart: int64(be.Uint64(b[23:])), sent: int(b[31]),
		}
		id := int64(be.Uint64(b))
		b = b[producerFixed:]
		for i := range p.batches[:p.sent] {
			p.batches[i] = sentBatch{
				lastSequence: int32(be.Uint32(b)), delta: int32(be.Uint32(b[4:])),
				base: int64(be.Uint64(b[8:])), timestamp: int64(be.Uint64(b[16:])),
			}
			b = b[sentBatchBytes:]
		}
		s.byID[id] = p
		if p.inTxn {
			s.ongoing = append(s.ongoing, txnSpan{producerID: id, first: p.txnStart, last: -1})
		}
	}
	if uint64(len(b)) != uint64(completed)*txnSpanBytes {
		return nil, short
	}
	for ; len(b) > 0; b = b[txnSpanBytes:] {
		s.completed = append(s.completed, txnSpan{
			producerID: int64(be.Uint64(b)), first: int64(be.Uint64(b[8:])), last: int64(be.Uint64(b[16:])),
		})
	}
	slices.SortFunc(s.ongoing, func(a, b txnSpan) int { return cmp.Compare(a.first, b.first) })
	return s, nil
}

// snapshot stores the producer state as of the log end, if a snapshot is due.
func (t *fileTx) snapshot(d *draft) error {
	p := d.p
	p.mu.RLock()
	due := p.tail.index == d.tail.index && p.tail.bytes >= p.nextSnapshot && p.tail.producer > d.newestSnapshot()
	var state []byte
	if due {
		state = p.producers.encode()
	}
	p.mu.RUnlock()
	if !due {
		return nil
	}
	return t.putSnapshot(d, state)
}

// newestSnapshot returns the index of the newest snapshot, or of the entry before the
// first one.
func (d *draft) newestSnapshot() uint64 {
	if n := len(d.snapshots); n > 0 {
		return d.snapshots[n-1]
	}
	return d.meta.prevIndex
}

// putSnapshot stores the state as of the published log end.
func (t *fileTx) putSnapshot(d *draft, state []byte) error {
	p := d.p
	p.mu.RLock()
	at, bytes := p.tail.index, p.tail.bytes
	p.mu.RUnlock()
	size := int64(len(state) + len(d.aborted)*abortedBytes)
	d.publish = append(d.publish, func() { p.nextSnapshot = bytes + max(snapshotBytes, snapshotFactor*size) })
	return t.putSnapshotAt(d, at, state)
}

// putSnapshotAt stores the state as of an entry, and the aborted transactions. If there are too
// many snapshots, it deletes the oldest but two. Those may be of the log start and of the cleaned
// part, and could not be rebuilt.
func (t *fileTx) putSnapshotAt(d *draft, index uint64, state []byte) error {
	if err := t.putState(stateKey(d.p.id, stateSnapshot, entryKey(index)), state); err != nil {
		return err
	}
	if len(d.aborted) > 0 {
		if err := t.putAborted(d.p, d.aborted); err != nil {
			return err
		}
	}
	if at, found := slices.BinarySearch(d.snapshots, index); !found {
		d.snapshots = slices.Insert(slices.Clone(d.snapshots), at, index)
	}
	if len(d.snapshots) > snapshotsKept {
		return t.dropSnapshots(d, d.snapshots[2], d.snapshots[2])
	}
	return nil
}

// dropSnapshots deletes the snapshots of the entries from first to last.
func (t *fileTx) dropSnapshots(d *draft, first, last uint64) error {
	var kept []uint64
	for _, index := range d.snapshots {
		if index < first || index > last {
			kept = append(kept, index)
		} else if err := t.putState(stateKey(d.p.id, stateSnapshot, entryKey(index)), nil); err != nil {
			return err
		}
	}
	d.snapshots = kept
	return nil
}

// foldSnapshots deletes the snapshots up to the entry at last, and stores the state as of the
// log start, unless that is nil.
func (t *fileTx) foldSnapshots(d *draft, last uint64, state []byte) error {
	if err := t.dropSnapshots(d, 0, last); err != nil || state == nil {
		return err
	}
	d.snapshots = append([]uint64{d.meta.prevIndex}, d.snapshots...)
	return t.putState(stateKey(d.p.id, stateSnapshot, entryKey(d.meta.prevIndex)), state)
}

// producersAt rebuilds the producer state as of the entry at index, which may be the one
// before the first. It also returns the transactions that were aborted since the snapshot
// that it starts from. The caller has locked the ends, or is opening the file.
func (p *Partition) producersAt(tx *bolt.Tx, index uint64) (*Producers, []abortedTxn, error) {
	p.mu.RLock()
	m, last := p.meta, p.tail.index
	r := replay{at: m.prevIndex, to: index, opened: p.openedAt}
	p.mu.RUnlock()
	// Not p.snapshots: appends may have changed that list since the transaction began.
	prefix := stateKey(p.id, stateSnapshot, nil)
	state := tx.Bucket([]byte(bucketState))
	for _, key := range keysWithPrefix(state, prefix) {
		if s, err := entryIndex(key[len(prefix):]); err == nil && s <= index {
			r.at = max(r.at, s)
		}
	}
	var err error
	r.state, err = parseProducers(state.Get(stateKey(p.id, stateSnapshot, entryKey(r.at))))
	if err != nil {
		return nil, nil, err
	}
	if d := p.db.opts.ProducerExpiration; d > 0 { // ProducerStateManager.loadFromSnapshot
		r.state.Expire(p.db.opts.Now().UnixMilli(), d.Milliseconds())
	}
	r.reached(r.at)
	if r.at >= index || tx.Bucket(p.name) == nil {
		return r.state, nil, nil
	}
	v, err := p.viewUpTo(tx, last)
	if err != nil {
		return nil, nil, err
	}
	if upTo, err := v.at(index); err == nil && upTo.producer <= r.at {
		// No producer has written since the snapshot.
		if r.opened > r.at && r.opened <= index {
			r.state.keepLast()
		}
		return r.state, nil, nil
	}
	err = v.walk(r.at+1, r.step)
	return r.state, r.aborted, err
}

// replay applies the entries after at, up to and including to.
type replay struct {
	at, to  uint64
	opened  uint64 // the last entry when the file was opened
	state   *Producers
	aborted []abortedTxn
}

// reached drops, at the entry where the file was opened, what opening has dropped.
func (r *replay) reached(index uint64) {
	if index == r.opened {
		r.state.keepLast()
	}
}

func (r *replay) step(e *stored) (more bool, err error) {
	if e.index > r.to {
		return false, nil
	}
	if e.kind == KindBatch {
		b, err := producerBatchOf(e.data)
		if err != nil {
			return false, fmt.Errorf("%w: entry %d: %w", ErrCorruptFile, e.index, err)
		}
		if b != nil {
			if a, ok := r.state.addStored(b); ok {
				r.aborted = append(r.aborted, a)
			}
		}
	}
	r.reached(e.index)
	return true, nil
}
