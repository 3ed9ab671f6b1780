package log

import bolt "go.etcd.io/bbolt"

// Replaying a compacted log does not give the producer state that the whole log gave: a
// transaction whose marker is gone would stay open. So the cleaner first replaces the snapshots
// of the part that it will change. Kafka needs no such step, because it takes a snapshot at the
// start of each segment, and never cleans the newest one.

// cleanedSnapshots are the snapshots at both ends of the part of a log that is compacted.
type cleanedSnapshots struct {
	last    uint64 // the last entry of that part; 0 if the part has been deleted
	atStart []byte // nil: unchanged
	atLast  []byte
}

// snapshotBeforeCleaning makes the producer state independent of the entries below an offset,
// which must not be above the last stable offset.
func (p *Partition) snapshotBeforeCleaning(offset int64) error {
	p.lockEnds()
	defer p.unlockEnds()
	if offset <= p.LogStartOffset() || offset > p.LogEndOffset() {
		return nil // the log has been cut meanwhile
	}
	var c cleanedSnapshots
	err := p.db.view(func(tx *bolt.Tx) error { return c.prepare(p, tx, offset) })
	if err == nil && c.last > 0 {
		err = p.change(request{low: true}, c.write)
	}
	return p.wrap(err)
}

func (c *cleanedSnapshots) prepare(p *Partition, tx *bolt.Tx, offset int64) error {
	v, err := p.viewIn(tx)
	if err != nil {
		return err
	}
	next, err := v.firstKept(offset)
	if err != nil || next == v.first {
		return err
	}
	c.last = next - 1
	atLast, _, err := p.producersAt(tx, c.last)
	if err != nil {
		return err
	}
	atLast.onHighWatermarkUpdated(offset)
	c.atLast = atLast.encode()

	// Followers begin with the state at the log start. The transactions that are open there have
	// ended, as the last stable offset has passed them. They need no entry: the first record that
	// is left of one opens it again.
	atStart, _, err := p.producersAt(tx, v.first-1)
	if err == nil && len(atStart.ongoing) > 0 {
		atStart.forgetTransactions()
		c.atStart = atStart.encode()
	}
	return err
}

func (c *cleanedSnapshots) write(t *fileTx, d *draft) error {
	if err := t.touch(d); err != nil {
		return err
	}
	if c.atStart != nil {
		if err := t.putState(stateKey(d.p.id, stateSnapshot, entryKey(d.meta.prevIndex)), c.atStart); err != nil {
			return err
		}
	}
	if err := t.dropSnapshots(d, d.meta.prevIndex+1, c.last); err != nil {
		return err
	}
	return t.putSnapshotAt(d, c.last, c.atLast)
}

// forgetTransactions removes the ongoing transactions from the state.
func (s *Producers) forgetTransactions() {
	for _, t := range s.ongoing {
		p := s.byID[t.producerID]
		p.inTxn, p.txnStart = false, -1
		s.byID[t.producerID] = p
	}
	s.ongoing = nil
}
