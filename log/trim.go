package log

import (
	"fmt"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// RaiseLogStart raises the log start offset, for DeleteRecords, retention and
// followers. Entries below it are erased later, in small steps behind appends. Their
// producer state is kept, since producers outlive their records (KIP-360). A lower
// offset changes nothing; one above the log end is ErrOffsetOutOfRange.
func (p *Partition) RaiseLogStart(offset int64) error {
	for {
		p.mu.RLock()
		tr := &trim{offset: offset, generation: p.generation, from: p.meta.prevIndex}
		start, end := p.meta.logStart, p.tail.end
		p.mu.RUnlock()
		if offset <= start {
			return nil
		}
		if offset > end {
			return p.wrap(fmt.Errorf("%w: log start %d, log end %d", ErrOffsetOutOfRange, offset, end))
		}
		if err := p.db.view(func(tx *bolt.Tx) error { return tr.prepare(p, tx) }); err != nil {
			return p.wrap(err)
		}
		if err := p.change(request{}, tr.run); err != nil {
			return p.wrap(err)
		}
		if !tr.again {
			p.db.eraser.start(p)
			return nil
		}
	}
}

// trim raises the log start.
type trim struct {
	offset       int64
	generation   uint64
	from         uint64 // the entry before the first one during prepare
	last         tail   // the last deleted entry; its index is from if there is none
	ended        int64  // log end after that entry
	cleanedBytes int64  // of the deleted entries
	state        []byte
	again        bool
}

// prepare finds the entries to delete and rebuilds the producer state after them.
func (tr *trim) prepare(p *Partition, tx *bolt.Tx) error {
	tr.last.index = tr.from
	b := tx.Bucket(p.name)
	if b == nil {
		return ErrNotFound
	}
	p.mu.RLock()
	m, last := p.meta, p.tail.index
	p.mu.RUnlock()
	v, err := newView(b, m.prevIndex+1, last)
	if err != nil {
		return err
	}
	keep, err := v.findOffset(tr.offset)
	if err != nil || keep <= m.prevIndex+1 {
		return err
	}
	s, err := v.at(keep - 1)
	if err != nil {
		return err
	}
	tr.last, tr.ended = s.tail(&m), s.end()
	served, err := v.servedUpTo(keep, &m)
	if err != nil {
		return err
	}
	tr.cleanedBytes = s.bytes - m.prevBytes - served
	producers, _, err := p.producersAt(tx, keep-1)
	if err != nil {
		return err
	}
	producers.completed = slices.DeleteFunc(producers.completed, func(t txnSpan) bool { return t.last < tr.offset })
	if !producers.empty() {
		tr.state = producers.encode()
	}
	return nil
}

func (tr *trim) run(t *fileTx, d *draft) error {
	p := d.p
	p.mu.RLock()
	tr.again = p.generation != tr.generation || d.meta.prevIndex != tr.from
	p.mu.RUnlock()
	if tr.again || tr.offset <= d.meta.logStart {
		return nil
	}
	if err := t.touch(d); err != nil {
		return err
	}
	t.setMeta(d)
	d.meta.logStart = tr.offset
	if tr.last.index > tr.from {
		empty := tr.last.index == d.tail.index
		d.meta.prevIndex, d.meta.prevTerm = tr.last.index, tr.last.term
		d.meta.prevEnd, d.meta.prevBytes = tr.ended, tr.last.bytes
		d.meta.cleanedBytes -= tr.cleanedBytes
		if empty {
			d.tail = d.meta.emptyTail()
		}
		if err := t.foldSnapshots(d, tr.last.index, tr.state); err != nil {
			return err
		}
	}
	if err := t.setEpochs(d, epochsFrom(d.epochs, tr.offset)); err != nil {
		return err
	}
	if err := t.forgetAborted(d, func(a abortedTxn) bool { return a.last < tr.offset }); err != nil {
		return err
	}
	d.publish = append(d.publish, func() { p.cache.trim(p.meta.prevIndex) })
	return nil
}
