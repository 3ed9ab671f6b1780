package log

import (
	"bytes"
	"fmt"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// fileTx is one transaction of the writer, with drafts of the partitions that it changes.
// Nothing else changes before the commit, so that it can be rolled back and repeated.
type fileTx struct {
	db     *DB
	tx     *bolt.Tx
	nowMs  int64
	drafts map[*Partition]*draft
	// changes counts changes. If a request fails without any, the others need not be
	// repeated.
	changes int
	// after runs after the commit, when the drafts are published.
	after []func()
}

func (t *fileTx) state() *bolt.Bucket { return t.tx.Bucket([]byte(bucketState)) }
func (t *fileTx) undo() *bolt.Bucket  { return t.tx.Bucket([]byte(bucketUndo)) }

// draft is the new state of a partition.
type draft struct {
	p         *Partition
	meta      meta
	tail      tail
	epochs    []EpochStart
	synced    synced
	gone      bool
	absent    bool
	entries   *bolt.Bucket
	snapshots []uint64
	aborted   []abortedTxn // without those that this transaction appends

	metaChanged bool
	// publish runs after the commit, under the partition's lock, when the fields above
	// have been copied to the partition.
	publish []func()
}

func (t *fileTx) draft(p *Partition) (*draft, error) {
	d := t.drafts[p]
	if d == nil {
		p.mu.RLock()
		d = &draft{
			p: p, meta: p.meta, tail: p.tail, epochs: p.epochs, synced: p.synced, gone: p.gone, absent: p.absent,
			snapshots: p.snapshots, aborted: p.aborted,
		}
		p.mu.RUnlock()
	}
	if d.gone {
		return nil, p.wrap(ErrClosed)
	}
	if t.drafts == nil {
		t.drafts = map[*Partition]*draft{}
	}
	t.drafts[p] = d
	return d, nil
}

// bucket returns the bucket with the partition's entries.
func (t *fileTx) bucket(d *draft) (*bolt.Bucket, error) {
	if d.entries == nil {
		d.entries = t.tx.Bucket(d.p.name)
		if d.entries == nil {
			return nil, fmt.Errorf("%w: the bucket of %v is missing", ErrCorruptFile, d.p.id)
		}
		// Entries are appended in order, so full pages need no room.
		d.entries.FillPercent = 1
	}
	return d.entries, nil
}

// setMeta marks the partition's meta as changed.
func (t *fileTx) setMeta(d *draft) {
	t.changes++
	d.metaChanged = true
}

// finish writes the changed drafts.
func (t *fileTx) finish(sync bool) error {
	for _, d := range t.drafts {
		if !d.metaChanged || d.gone {
			continue
		}
		if err := t.touch(d); err != nil {
			return err
		}
		d.meta.highWatermark, d.meta.highWatermarkAt = min(d.p.HighWatermark(), d.tail.end), d.tail.index
		hw := d.meta.highWatermark
		d.publish = append(d.publish, func() { d.p.storedHW = hw })
		if err := t.putState(stateKey(d.p.id, stateMeta, nil), d.meta.encode()); err != nil {
			return err
		}
	}
	if sync {
		return t.clearUndo()
	}
	return nil
}

// publish shows the committed drafts to readers.
func (t *fileTx) publish() {
	for _, d := range t.drafts {
		p := d.p
		p.mu.Lock()
		if p.endMoved != nil && p.tail.end != d.tail.end {
			p.endMoved()
			p.endMoved = nil
		}
		p.meta, p.tail, p.epochs, p.synced, p.gone, p.snapshots = d.meta, d.tail, d.epochs, d.synced, d.gone, d.snapshots
		p.absent = d.absent
		for _, f := range d.publish {
			f()
		}
		p.mu.Unlock()
		if d.gone {
			delete(t.db.touched, p)
			delete(t.db.newRecords, p)
		} else if d.synced.noted {
			t.db.touched[p] = struct{}{}
		}
	}
	for _, f := range t.after {
		f()
	}
}

// putState sets a key of the state bucket; nil deletes it. The value of the last sync is
// saved first.
func (t *fileTx) putState(key, value []byte) error {
	t.changes++
	if err := t.saveState(key); err != nil {
		return err
	}
	if value == nil {
		return boltfile.Delete(t.state(), key)
	}
	return boltfile.Put(t.state(), key, value)
}

// stateKeys lists the keys of the state bucket that start with prefix.
func (t *fileTx) stateKeys(prefix []byte) [][]byte { return keysWithPrefix(t.state(), prefix) }

func keysWithPrefix(b *bolt.Bucket, prefix []byte) [][]byte {
	var keys [][]byte
	c := b.Cursor()
	for k, _ := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, _ = c.Next() {
		keys = append(keys, bytes.Clone(k))
	}
	return keys
}
