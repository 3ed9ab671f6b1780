package log

import (
	"fmt"
	"math"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// ResetState is where a follower starts that is behind the leader's log start.
type ResetState struct {
	// Index and Term of the entry before the first one.
	Index, Term    uint64
	LogStartOffset int64
	// Producers is the encoded producer state.
	Producers []byte
	// Epochs are the leader epochs at or below the log start.
	Epochs []EpochStart
}

// ResetState returns what a follower needs to start at this log's start.
func (p *Partition) ResetState() (ResetState, error) {
	var s ResetState
	err := p.db.view(func(tx *bolt.Tx) error {
		// All parts come from the file: while the log start moves, memory may differ from it.
		state := tx.Bucket([]byte(bucketState))
		stored := state.Get(stateKey(p.id, stateMeta, nil))
		if stored == nil {
			return nil // the log is absent
		}
		m, err := parseMeta(stored)
		if err != nil {
			return err
		}
		epochs, err := parseEpochs(state.Get(stateKey(p.id, stateEpochs, nil)))
		s = ResetState{
			Index: m.prevIndex, Term: m.prevTerm, LogStartOffset: m.logStart, Epochs: epochsUpTo(epochs, m.prevTerm),
			Producers: slices.Clone(state.Get(stateKey(p.id, stateSnapshot, entryKey(m.prevIndex)))),
		}
		return err
	})
	return s, p.wrap(err)
}

// Reset empties the log and starts it at s, in one transaction
// (UnifiedLog.truncateFullyAndStartAt). The term never falls.
func (p *Partition) Reset(s ResetState) error {
	producers, err := parseProducers(s.Producers)
	if err != nil {
		return p.wrap(err)
	}
	if s.LogStartOffset < 0 {
		return p.wrap(fmt.Errorf("%w: log start %d", ErrOffsetOutOfRange, s.LogStartOffset))
	}
	if producers.empty() {
		s.Producers = nil
	}
	p.lockEnds()
	defer p.unlockEnds()
	p.terms = nil
	err = p.change(request{alone: true}, func(t *fileTx, d *draft) error { return t.reset(d, s, producers.Clone()) })
	if err != nil {
		return p.wrap(err)
	}
	p.db.erase()
	return nil
}

func (t *fileTx) reset(d *draft, s ResetState, producers *Producers) error {
	p := d.p
	wasSynced := d.synced.existed
	if err := t.moveToTrash(d); err != nil {
		return err
	}
	if err := t.create(d); err != nil {
		return err
	}
	if err := t.forgetAborted(d, func(abortedTxn) bool { return true }); err != nil {
		return err
	}
	t.setMeta(d)
	d.meta = meta{
		logStart: s.LogStartOffset, prevIndex: s.Index, prevTerm: s.Term, prevEnd: s.LogStartOffset,
		term: max(d.meta.term, d.tail.term),
	}
	d.tail = d.meta.emptyTail()
	if err := t.foldSnapshots(d, math.MaxUint64, s.Producers); err != nil {
		return err
	}
	if err := t.setEpochs(d, slices.Clone(s.Epochs)); err != nil {
		return err
	}
	d.publish = append(d.publish, func() {
		p.cache.clear()
		p.producers = producers
		p.nextSnapshot = snapshotBytes
		p.hw = s.LogStartOffset
		p.generation++
		p.openedAt = 0
	})
	if wasSynced && t.deletesDurably() {
		return t.keepUpTo(d, d.tail.index)
	}
	return nil
}
