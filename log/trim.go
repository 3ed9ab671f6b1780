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
	p.lockEnds()
	defer p.unlockEnds()
	return p.raiseLogStart(offset)
}

// raiseLogStart is RaiseLogStart for a caller that has locked the ends.
func (p *Partition) raiseLogStart(offset int64) error {
	if offset <= p.LogStartOffset() {
		return nil
	}
	if end := p.LogEndOffset(); offset > end {
		return p.wrap(fmt.Errorf("%w: log start %d, log end %d", ErrOffsetOutOfRange, offset, end))
	}
	tr := &trim{offset: offset}
	if err := p.db.view(func(tx *bolt.Tx) error { return tr.prepare(p, tx) }); err != nil {
		return p.wrap(err)
	}
	if err := p.change(request{}, tr.run); err != nil {
		return p.wrap(err)
	}
	p.db.eraser.start(p)
	return nil
}

// trim raises the log start.
type trim struct {
	offset       int64
	last         tail  // the last deleted entry; its index is 0 if there is none
	ended        int64 // log end after that entry
	cleanedBytes int64 // of the deleted entries
	state        []byte
}

// firstKept returns the index of the first entry that stays when the log starts at the offset.
// Control entries after the last deleted record stay. No high watermark shows that they are
// committed, so the next leader may lack them, and only entries in the log can be truncated.
func (v *view) firstKept(offset int64) (uint64, error) {
	index, err := v.findOffset(offset - 1)
	if err != nil {
		return 0, err
	}
	s, err := v.at(index)
	if s.last < offset {
		index++
	}
	return index, err
}

// prepare finds the entries to delete and rebuilds the producer state after them.
func (tr *trim) prepare(p *Partition, tx *bolt.Tx) error {
	p.mu.RLock()
	m := p.meta
	p.mu.RUnlock()
	v, err := p.viewIn(tx)
	if err != nil {
		return err
	}
	keep, err := v.firstKept(tr.offset)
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
	if err := t.touch(d); err != nil {
		return err
	}
	t.setMeta(d)
	d.meta.logStart = tr.offset
	if tr.last.index > 0 {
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
	return t.keepTrim(d)
}
