package log

import (
	"encoding/binary"
	"fmt"
	"math"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// The undo bucket holds what is needed to go back to the last sync point. The first
// change of a partition after a sync records its first and last entry, so that later
// entries are known by their index. Entries and state of the sync point are copied
// before they are deleted or overwritten. Deleted logs and trimmed entries are not
// erased until the next sync, unless the file is large (undo_deleted.go). A sync empties the bucket.
//
// Its keys start with one of these bytes.
const (
	undoImage   = 'i' // + id: existed, previous index, last index
	undoEntry   = 'x' // + id, index: the entry's value
	undoState   = 'k' // + key of the state bucket: 1 and the value, or 0
	undoRemoved = 'd' // + id: number of the trash bucket with the entries
)

// synced describes a partition at the last sync point.
type synced struct {
	// noted is set when the undo bucket has this image.
	noted bool
	// existed is set if the partition had a bucket, which is still there.
	existed bool
	// Its entries were those after prev, up to and including last.
	prev, last uint64
}

// holds reports whether the entry existed at the last sync.
func (s *synced) holds(index uint64) bool {
	return s.existed && index > s.prev && index <= s.last
}

func undoKey(kind byte, id PartitionID, suffix []byte) []byte {
	b := make([]byte, 0, 1+idBytes+len(suffix))
	b = append(b, kind)
	b = appendID(b, id)
	return append(b, suffix...)
}

// touch records the image of the last sync before the first change. It creates a log that is
// absent.
func (t *fileTx) touch(d *draft) error {
	if d.absent {
		if err := t.create(d); err != nil {
			return err
		}
	}
	if t.db.opts.SyncEveryAppend || d.synced.noted {
		return nil
	}
	t.changes++
	v := make([]byte, 17)
	if d.synced.existed {
		v[0] = 1
	}
	binary.BigEndian.PutUint64(v[1:], d.synced.prev)
	binary.BigEndian.PutUint64(v[9:], d.synced.last)
	d.synced.noted = true
	return boltfile.Put(t.undo(), undoKey(undoImage, d.p.id, nil), v)
}

// eachImage calls fn for the images that touch has recorded.
func eachImage(tx *bolt.Tx, fn func(PartitionID, synced) error) error {
	return eachUndoByID(tx, undoImage, func(id PartitionID, v []byte) error {
		if len(v) != 17 {
			return fmt.Errorf("%w: undo image of %d bytes", ErrCorruptFile, len(v))
		}
		return fn(id, synced{
			noted: true, existed: v[0] == 1,
			prev: binary.BigEndian.Uint64(v[1:]), last: binary.BigEndian.Uint64(v[9:]),
		})
	})
}

// saveEntry copies an entry of the last sync before it is deleted or overwritten.
func (t *fileTx) saveEntry(d *draft, s *stored) error {
	if t.db.opts.SyncEveryAppend || !d.synced.holds(s.index) {
		return nil
	}
	key := undoKey(undoEntry, d.p.id, entryKey(s.index))
	if t.undo().Get(key) != nil {
		return nil
	}
	return boltfile.Put(t.undo(), key, s.encode())
}

// saveState copies a key of the state bucket before its first change after a sync.
func (t *fileTx) saveState(key []byte) error {
	if t.db.opts.SyncEveryAppend {
		return nil
	}
	if t.undo().Get(append([]byte{undoState}, key...)) != nil {
		return nil
	}
	return t.putUndoState(key, t.state().Get(key))
}

// putUndoState sets the value to which PowerOff takes a key of the state bucket back; nil deletes the key.
func (t *fileTx) putUndoState(key, value []byte) error {
	uk := append([]byte{undoState}, key...)
	if value == nil {
		return boltfile.Put(t.undo(), uk, []byte{0})
	}
	return boltfile.Put(t.undo(), uk, append([]byte{1}, value...))
}

// clearUndo makes the transaction a sync point.
func (t *fileTx) clearUndo() error {
	if k, _ := t.undo().Cursor().First(); k == nil {
		return nil
	}
	if err := t.tx.DeleteBucket([]byte(bucketUndo)); err != nil {
		return err
	}
	_, err := t.tx.CreateBucket([]byte(bucketUndo))
	return err
}

// markSynced makes the current state the sync point. Only the writer calls it.
func (d *DB) markSynced() {
	for p := range d.touched {
		p.mu.Lock()
		p.synced = synced{existed: !p.gone, prev: p.meta.prevIndex, last: p.tail.index}
		p.mu.Unlock()
	}
	clear(d.touched)
	clear(d.newRecords)
	d.unsynced = false
	if len(d.kept) > 0 || d.eraser.waiting() {
		clear(d.kept)
		d.erase()
	}
}

// undoAll goes back to the last sync point. Nothing else may use the file.
func (d *DB) undoAll() error {
	steps := []func(*bolt.Tx) (more bool, err error){undoRemovals, undoAppends, undoEntries, undoStates}
	for _, step := range steps {
		for more := true; more; {
			err := d.update(func(tx *bolt.Tx) (err error) {
				more, err = step(tx)
				return err
			})
			if err != nil {
				return err
			}
		}
	}
	return d.update(func(tx *bolt.Tx) error { return (&fileTx{db: d, tx: tx}).clearUndo() })
}

// eachUndo calls fn for the undo records of one kind.
func eachUndo(tx *bolt.Tx, kind byte, fn func(rest, value []byte) error) error {
	c := tx.Bucket([]byte(bucketUndo)).Cursor()
	for k, v := c.Seek([]byte{kind}); k != nil && k[0] == kind; k, v = c.Next() {
		if err := fn(k[1:], v); err != nil {
			return err
		}
	}
	return nil
}

// eachUndoByID is eachUndo for records whose key is a partition's id.
func eachUndoByID(tx *bolt.Tx, kind byte, fn func(id PartitionID, value []byte) error) error {
	return eachUndo(tx, kind, func(rest, value []byte) error {
		if len(rest) != idBytes {
			return fmt.Errorf("%w: partition id of %d bytes", ErrCorruptFile, len(rest))
		}
		return fn(readID(rest), value)
	})
}

// undoRemovals restores logs that were deleted or reset.
func undoRemovals(tx *bolt.Tx) (bool, error) {
	return false, eachUndoByID(tx, undoRemoved, func(id PartitionID, value []byte) error {
		name := bucketName(id)
		trash := tx.Bucket([]byte(bucketTrash)).Bucket(value)
		if trash == nil {
			return fmt.Errorf("%w: the removed log of %v is missing", ErrCorruptFile, id)
		}
		if tx.Bucket(name) != nil {
			if err := tx.DeleteBucket(name); err != nil {
				return err
			}
		}
		if err := tx.MoveBucket(name, trash, nil); err != nil {
			return err
		}
		return tx.Bucket([]byte(bucketTrash)).DeleteBucket(value)
	})
}

// undoAppends removes entries that were appended after the sync point, a chunk at a
// time.
func undoAppends(tx *bolt.Tx) (more bool, err error) {
	err = eachImage(tx, func(id PartitionID, image synced) error {
		name := bucketName(id)
		b := tx.Bucket(name)
		if b == nil {
			return nil
		}
		if !image.existed {
			return tx.DeleteBucket(name)
		}
		n, err := eraseChunk(b, image.last+1, math.MaxUint64)
		more = more || n > 0
		return err
	})
	return more, err
}

// undoEntries restores deleted and overwritten entries.
func undoEntries(tx *bolt.Tx) (bool, error) {
	return false, eachUndo(tx, undoEntry, func(rest, value []byte) error {
		if len(rest) != idBytes+8 {
			return fmt.Errorf("%w: undo key of %d bytes", ErrCorruptFile, len(rest))
		}
		id := readID(rest)
		b := tx.Bucket(bucketName(id))
		if b == nil {
			return fmt.Errorf("%w: the bucket of %v is missing", ErrCorruptFile, id)
		}
		s, err := parseStored(binary.BigEndian.Uint64(rest[idBytes:]), value)
		if err != nil {
			return err
		}
		return replaceEntry(b, &s)
	})
}

// undoStates restores changed keys of the state bucket.
func undoStates(tx *bolt.Tx) (bool, error) {
	state := tx.Bucket([]byte(bucketState))
	return false, eachUndo(tx, undoState, func(key, value []byte) error {
		if len(value) > 0 && value[0] == 1 {
			return boltfile.Put(state, key, value[1:])
		}
		return boltfile.Delete(state, key)
	})
}
