package log

import (
	"math"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// setLarge decides whether a file counts as large, whatever its size.
func setLarge(d *DB, large bool) error {
	return d.w.submit(&request{run: func(*fileTx) error {
		d.largeFrom = math.MaxInt64
		if large {
			d.largeFrom = 0
		}
		return nil
	}})
}

// trimmed makes the model's log start durable, if a large file has deleted synced entries.
func (m *modelRun) trimmed(id PartitionID) {
	old, now := m.durable[id], m.logs[id]
	if !m.large || old == nil || len(old.entries) == 0 || now.prevIndex <= old.prevIndex {
		return
	}
	last, _ := old.last()
	m.durable[id] = now.clone()
	m.durable[id].truncate(last + 1)
	_, lastTerm := m.durable[id].last()
	p := m.d.lookup(id)
	p.mu.RLock() // The trim has started the eraser, whose commits publish the partition's state.
	defer p.mu.RUnlock()
	m.durable[id].term = max(p.meta.term, lastTerm)
}

func TestPagesOfSyncedRecordsAreFreedWithoutASync(t *testing.T) {
	t.Parallel()
	const batches, batchBytes = 32, 64 << 10
	for name, c := range map[string]struct {
		remove     func(*Partition) error
		start, end int64 // after the power cut
	}{
		"deletion": {remove: func(p *Partition) error { return p.db.Delete(p.id) }},
		"trim":     {func(p *Partition) error { return p.RaiseLogStart(batches - 1) }, batches - 1, batches},
		"reset":    {func(p *Partition) error { return p.Reset(ResetState{Index: 99, Term: 1, LogStartOffset: 99}) }, 99, 99},
		// The last record is not synced, but has made all others obsolete.
		"compaction": {remove: func(p *Partition) error {
			_, err := p.Compact(everySegment(batches + 2))
			return err
		}, end: batches + 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "broker-1.db")
			d, err := Open(path, Options{})
			must(t, err)
			p, other := testPartition(t, d, 0), testPartition(t, d, 1)
			for range batches {
				appendBatches(t, p, 1, sizedBatch(t, batchBytes, "k"))
			}
			keyed(t, other, BatchOptions{}, "synced", "1")
			must(t, d.Sync())
			keyed(t, other, BatchOptions{}, "not synced", "2")
			keyed(t, p, BatchOptions{}, "k", "new")
			keyed(t, p, BatchOptions{}, "active", "segment")

			must(t, c.remove(p))
			d.eraser.wait()
			must(t, d.Crash())
			if used, unused, err := boltfile.Usage(path); err != nil || unused < 5*used {
				t.Errorf("%d bytes are used and %d unused, %v", used, unused, err)
			}
			d, err = Open(path, Options{})
			must(t, err, d.PowerOff())
			_, err = Inspect(path)
			must(t, err)
			d, err = Open(path, Options{})
			must(t, err)
			defer d.Close()
			wantServed(t, d.LazyPartition(other.id), "0:synced=1")
			if got := d.LazyPartition(p.id).Extent(); got.Start != c.start || got.End != c.end {
				t.Errorf("the log has the offsets %d to %d, want %d to %d", got.Start, got.End, c.start, c.end)
			}
		})
	}
}

func TestADeletedLogLeavesNothingInALargeFile(t *testing.T) {
	t.Parallel()
	d := testDB(t, Options{})
	must(t, setLarge(d, true), d.Sync())
	p := testPartition(t, d, 0)
	keyed(t, p, BatchOptions{}, "k", "v")
	must(t, d.Delete(p.id))
	d.eraser.wait()
	must(t, d.view(func(tx *bolt.Tx) error {
		if n := len(keysWithPrefix(tx.Bucket([]byte(bucketUndo)), nil)); n > 0 || len(d.touched) > 0 {
			t.Errorf("%d keys of undo and %d touched partitions are left", n, len(d.touched))
		}
		return nil
	}))
}
