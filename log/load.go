package log

import (
	"bytes"
	"errors"
	"fmt"
	"sort"

	bolt "go.etcd.io/bbolt"
)

// loadPartitions reads the state of all partitions. It returns the partitions that have
// trimmed entries to erase, and whether there is trash.
func (d *DB) loadPartitions(tx *bolt.Tx) (prefixes []*Partition, trash bool, err error) {
	if err := d.loadState(tx); err != nil {
		return nil, false, err
	}
	if err := d.loadUndo(tx); err != nil {
		return nil, false, err
	}
	for _, p := range d.parts {
		b := tx.Bucket(p.name)
		if b == nil || !p.loaded {
			return nil, false, p.wrap(fmt.Errorf("%w: the entries or the state are missing", ErrCorruptFile))
		}
		if err := p.load(tx, b); err != nil {
			return nil, false, p.wrap(err)
		}
		if p.hasUnsyncedEntries(tx) {
			d.newRecords[p] = true // The file does not say whether they have asked for a sync.
		}
		if k, _ := b.Cursor().First(); k != nil && bytes.Compare(k, entryKey(p.meta.prevIndex)) <= 0 {
			prefixes = append(prefixes, p)
		}
	}
	k, _ := tx.Bucket([]byte(bucketTrash)).Cursor().First()
	return prefixes, k != nil, nil
}

// loadState reads the state bucket in one pass.
func (d *DB) loadState(tx *bolt.Tx) error {
	c := tx.Bucket([]byte(bucketState)).Cursor()
	prefix := []byte("p")
	for k, v := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, v = c.Next() {
		if len(k) < 2+idBytes {
			return fmt.Errorf("%w: state key of %d bytes", ErrCorruptFile, len(k))
		}
		id := readID(k[1:])
		p := d.parts[id]
		if p == nil {
			p = newPartition(d, id)
			d.parts[id] = p
		}
		if err := p.loadKey(k[1+idBytes], k[2+idBytes:], v); err != nil {
			return p.wrap(err)
		}
	}
	return nil
}

// loadKey reads one key of the state bucket.
func (p *Partition) loadKey(kind byte, suffix, value []byte) (err error) {
	switch kind {
	case stateMeta:
		p.meta, err = parseMeta(value)
		p.loaded = err == nil
	case stateEpochs:
		p.epochs, err = parseEpochs(value)
	case stateSnapshot:
		var index uint64
		index, err = entryIndex(suffix)
		p.snapshots = append(p.snapshots, index)
	case stateAborted:
		p.aborted, err = parseAborted(withMarker(value, suffix))
	default:
		err = fmt.Errorf("%w: state of kind %q", ErrFormat, kind)
	}
	return err
}

// loadUndo reads what the last sync point still needs.
func (d *DB) loadUndo(tx *bolt.Tx) error {
	for _, p := range d.parts {
		p.synced = synced{existed: true}
	}
	err := eachImage(tx, func(id PartitionID, image synced) error {
		if p := d.parts[id]; p != nil {
			p.synced = image
			d.touched[p] = struct{}{}
		}
		return nil
	})
	if err != nil {
		return err
	}
	k, _ := tx.Bucket([]byte(bucketUndo)).Cursor().First()
	d.unsynced = k != nil
	return eachUndoByID(tx, undoRemoved, func(id PartitionID, value []byte) error {
		n, err := entryIndex(value)
		if err != nil {
			return err
		}
		d.kept[n] = struct{}{}
		if p := d.parts[id]; p != nil {
			p.synced = synced{noted: true}
		}
		return nil
	})
}

// load reads the log end and the producer state.
func (p *Partition) load(tx *bolt.Tx, b *bolt.Bucket) error {
	p.tail = p.meta.emptyTail()
	p.hw = p.meta.highWatermark
	last, err := lastStored(b)
	if err != nil {
		return err
	}
	if last.index > p.meta.prevIndex {
		p.tail = last.tail(&p.meta)
		if last.index > p.meta.highWatermarkAt {
			p.hw = last.highWatermark
		}
	}
	if p.tail.end < p.meta.logStart || p.tail.bytes < p.meta.prevBytes {
		return fmt.Errorf("%w: the log ends before it starts", ErrCorruptFile)
	}
	p.hw = p.clampedHW()
	p.storedHW = p.hw
	if !p.synced.noted {
		p.synced.prev, p.synced.last = p.meta.prevIndex, p.tail.index
	}
	return p.loadProducers(tx)
}

// lastStored returns the last entry of the bucket. Its index is 0 if there is none.
func lastStored(b *bolt.Bucket) (stored, error) {
	k, v := b.Cursor().Last()
	if k == nil {
		return stored{}, nil
	}
	return storedAt(b, k, v)
}

// loadProducers rebuilds the producer state. Only the last batch of each producer is kept,
// as after a restart of Kafka.
func (p *Partition) loadProducers(tx *bolt.Tx) error {
	producers, aborted, err := p.producersAt(tx, p.tail.index)
	if err != nil {
		return err
	}
	producers.keepLast()
	producers.onHighWatermarkUpdated(p.hw)
	p.producers = producers
	p.openedAt = p.tail.index
	known := int64(-1)
	if n := len(p.aborted); n > 0 {
		known = p.aborted[n-1].last
	}
	n := sort.Search(len(aborted), func(i int) bool { return aborted[i].last > known })
	p.aborted = append(p.aborted, aborted[n:]...)
	return nil
}

// finalCheckpoint writes high watermarks and producer snapshots, as a sync point.
func (d *DB) finalCheckpoint() error {
	t := &fileTx{db: d}
	err := d.update(func(tx *bolt.Tx) error {
		return t.runAll(tx, []*request{{sync: true, run: func(t *fileTx) error {
			if err := d.checkpointAll(t); err != nil {
				return err
			}
			return d.snapshotAll(t)
		}}})
	})
	if errors.Is(err, errNothing) {
		return nil
	}
	return err
}

func (d *DB) snapshotAll(t *fileTx) error {
	for _, p := range d.all() {
		dr, err := t.draft(p)
		if err != nil {
			return err
		}
		if dr.tail.producer <= dr.newestSnapshot() {
			continue
		}
		p.mu.RLock()
		state, outdated := p.producers.encode(), p.truncating
		p.mu.RUnlock()
		if outdated {
			continue
		}
		if err := t.touch(dr); err != nil {
			return err
		}
		if err := t.putSnapshot(dr, state); err != nil {
			return err
		}
	}
	return nil
}
