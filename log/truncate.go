package log

import (
	"fmt"
	"math"
	"slices"

	bolt "go.etcd.io/bbolt"
)

const (
	// truncateChunk and truncateChunkBytes bound the entries that one transaction
	// removes.
	truncateChunk      = 512
	truncateChunkBytes = 4 << 20
)

// TruncateFrom removes the entry at index and all after it. It restores producer state
// and leader epochs, and lowers the high watermark to the log end. Unknown indexes are
// ignored.
//
// Many entries are removed in steps, from the end, so that other partitions can append
// in between. After a crash between two steps, the log is longer than requested, but
// consistent.
func (p *Partition) TruncateFrom(index uint64) error {
	p.lockEnds()
	defer p.unlockEnds()
	p.mu.RLock()
	first, last := p.meta.prevIndex+1, p.tail.index
	p.mu.RUnlock()
	index = max(index, first)
	if index > last {
		return nil
	}
	p.terms = slices.Clip(p.terms[:p.termsUpTo(index-1)])
	tr := &truncation{index: index}
	err := p.db.view(func(tx *bolt.Tx) (err error) {
		tr.producers, _, err = p.producersAt(tx, index-1)
		return err
	})
	for err == nil && !tr.done {
		err = p.change(request{low: last-index >= truncateChunk}, tr.step)
	}
	return p.wrap(err)
}

// truncation is a running truncation.
type truncation struct {
	index     uint64
	producers *Producers
	begun     bool
	done      bool
}

// step removes entries from the end. The first step also removes state that would be
// wrong after it.
func (tr *truncation) step(t *fileTx, d *draft) error {
	tr.done = false
	p := d.p
	if err := t.touch(d); err != nil {
		return err
	}
	b, err := t.bucket(d)
	if err != nil {
		return err
	}
	t.setMeta(d)
	if !tr.begun {
		if err := tr.begin(t, d, b); err != nil {
			return err
		}
	}
	if err := tr.remove(t, d, b); err != nil {
		return err
	}
	if err := t.setEpochs(d, epochsUpTo(d.epochs, d.tail.term)); err != nil {
		return err
	}
	tr.done = d.tail.index < tr.index
	d.publish = append(d.publish, func() { tr.stepped(p) })
	return nil
}

// begin removes snapshots and aborted transactions beyond the point.
func (tr *truncation) begin(t *fileTx, d *draft, b *bolt.Bucket) error {
	d.meta.term = max(d.meta.term, d.tail.term) // Term must not fall
	left, err := d.tailAt(b, tr.index-1)
	if err != nil {
		return err
	}
	d.meta.cleanedTo = min(d.meta.cleanedTo, left.end)
	if err := t.dropSnapshots(d, tr.index, math.MaxUint64); err != nil {
		return err
	}
	return t.forgetAborted(d, func(a abortedTxn) bool { return a.last >= left.end })
}

// remove deletes a chunk of entries from the end.
func (tr *truncation) remove(t *fileTx, d *draft, b *bolt.Bucket) error {
	var keys [][]byte
	c := b.Cursor()
	size, served, was := 0, int64(0), d.tail.bytes
	t.changes++
	// Not Last: it never returns if the transaction has emptied the bucket (bbolt
	// 1.5.0).
	k, value := c.Seek(entryKey(d.tail.index))
	for ; k != nil && len(keys) < truncateChunk && size < truncateChunkBytes; k, value = c.Prev() {
		s, err := storedAt(b, k, value)
		if err != nil {
			return err
		}
		if s.index < tr.index {
			break
		}
		if err := t.saveEntry(d, &s); err != nil {
			return err
		}
		keys = append(keys, slices.Clone(k))
		size += headerBytes + len(s.data)
		served += int64(s.servedBytes())
	}
	var err error
	if d.tail, err = d.tailAt(b, d.tail.index-uint64(len(keys))); err != nil {
		return err
	}
	d.meta.cleanedBytes -= was - d.tail.bytes - served
	return deleteEntries(b, keys)
}

func (s *stored) servedBytes() int {
	if s.kind != KindBatch {
		return 0
	}
	return len(s.data)
}

// tailAt returns the tail of the log as if the entry at index were the last one.
func (d *draft) tailAt(b *bolt.Bucket, index uint64) (tail, error) {
	m := &d.meta
	if index == m.prevIndex {
		return m.emptyTail(), nil
	}
	v := view{c: b.Cursor(), first: m.prevIndex + 1, last: d.tail.index}
	s, err := v.at(index)
	if err != nil {
		return tail{}, fmt.Errorf("entry %d: %w", index, err)
	}
	return s.tail(m), nil
}

// stepped updates the state in memory after a step. The caller holds mu.
func (tr *truncation) stepped(p *Partition) {
	tr.begun = true
	p.cache.truncate(p.tail.index)
	p.hw = min(p.hw, p.tail.end)
	p.generation++
	p.truncating = !tr.done
	if !tr.done {
		return
	}
	p.producers = tr.producers
	p.producers.onHighWatermarkUpdated(p.clampedHW())
	p.nextSnapshot = snapshotBytes
	if p.openedAt >= tr.index {
		p.openedAt = 0
	}
}
