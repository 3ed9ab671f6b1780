package log

import (
	"cmp"
	"slices"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// Entries of the last sync point keep their pages until the next sync, which by default comes only when the file is
// closed. A large file cannot wait for that. So it makes each deletion of such entries durable by itself: the
// transaction that deletes them also replaces the partition's image in the undo bucket. Other partitions keep theirs.

// largeFileBytes is the size from which on a file is large.
const largeFileBytes = 1 << 20

// deletesDurably reports whether the file has images, and must replace them when it deletes their entries.
func (t *fileTx) deletesDurably() bool {
	return !t.db.opts.SyncEveryAppend && t.tx.Size() >= t.db.largeFrom
}

// keepTrim makes the log start durable, if entries of the last sync are below it. PowerOff still loses the entries that
// were appended since that sync.
func (t *fileTx) keepTrim(d *draft) error {
	hasDeletedSynced := d.synced.holds(min(d.meta.prevIndex, d.synced.last))
	if !hasDeletedSynced || !t.deletesDurably() {
		return nil
	}
	if d.meta.compacted() { // Records may have been removed in favour of those appends.
		return t.keepUpTo(d, d.tail.index)
	}
	return t.keepUpTo(d, min(max(d.synced.last, d.meta.prevIndex), d.tail.index))
}

// keepUpTo replaces the partition's image with its log as a truncation after the entry at last would leave it.
func (t *fileTx) keepUpTo(d *draft, last uint64) error {
	b, err := t.bucket(d)
	if err != nil {
		return err
	}
	end, err := d.tailAt(b, last)
	if err != nil {
		return err
	}
	if err := t.forgetImage(d); err != nil {
		return err
	}
	d.synced = synced{existed: true, prev: d.meta.prevIndex, last: last}
	if err := t.touch(d); err != nil {
		return err
	}
	id := d.p.id
	for _, index := range d.snapshots {
		if index > last {
			err = cmp.Or(err, t.putUndoState(stateKey(id, stateSnapshot, entryKey(index)), nil))
		}
	}
	m := d.meta
	m.highWatermark = min(d.p.HighWatermark(), end.end)
	m.highWatermarkAt = last
	epochs := encodeEpochs(epochsUpTo(d.epochs, end.term))
	aborted := slices.DeleteFunc(slices.Clone(d.aborted), func(a abortedTxn) bool { return a.last >= end.end })
	return cmp.Or(err,
		t.putUndoState(stateKey(id, stateMeta, nil), m.encode()),
		t.putUndoState(stateKey(id, stateEpochs, nil), epochs),
		t.putUndoState(stateKey(id, stateAborted, nil), encodeAborted(aborted)))
}

// forgetImage removes all that the undo bucket has of a partition, and leaves its removed log to the eraser.
func (t *fileTx) forgetImage(d *draft) error {
	id := d.p.id
	if removed := t.undo().Get(undoKey(undoRemoved, id, nil)); removed != nil {
		n, err := entryIndex(removed)
		if err != nil {
			return err
		}
		t.after = append(t.after, func() { delete(t.db.kept, n) })
	}
	prefixes := [][]byte{
		undoKey(undoImage, id, nil), undoKey(undoEntry, id, nil), undoKey(undoRemoved, id, nil),
		append([]byte{undoState}, statePrefix(id)...),
	}
	for _, prefix := range prefixes {
		for _, key := range keysWithPrefix(t.undo(), prefix) {
			t.changes++
			if err := boltfile.Delete(t.undo(), key); err != nil {
				return err
			}
		}
	}
	return nil
}
