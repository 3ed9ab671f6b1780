package log

import (
	"errors"
	"path/filepath"
	"reflect"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// Each log has entries for several steps of the eraser, and all of them are needed by the last sync.
func TestPurgeLeavesOnlyLiveEntries(t *testing.T) {
	t.Parallel()
	const entries, live = 3 * chunkEntries, 10
	path := filepath.Join(t.TempDir(), "broker-1.db")
	d, err := Open(path, Options{})
	must(t, err)
	trimmed, deleted, unassigned := testPartition(t, d, 0), testPartition(t, d, 1), testPartition(t, d, 2)
	for _, p := range []*Partition{trimmed, deleted, unassigned} {
		var batches [][]byte
		for i := range entries {
			batches = append(batches, sizedBatch(t, 100+i%3*largeBytes/2, "k"))
		}
		appendBatches(t, p, 1, batches...)
	}
	must(t, d.Sync(), trimmed.RaiseLogStart(entries-live), d.Delete(deleted.id))
	want := allEntries(t, trimmed)
	must(t, d.Crash())

	must(t, Purge(path, nil, func(id PartitionID) bool { return id != unassigned.id }))
	must(t, boltfile.PunchHoles(path, 0))
	checkTree(t, path)
	used, unused, err := boltfile.Usage(path)
	if err != nil || unused < 10*used {
		t.Errorf("%d bytes are used and %d unused, %v", used, unused, err)
	}
	_, err = Inspect(path)
	must(t, err)
	d, err = Open(path, Options{})
	must(t, err)
	defer d.Close()
	got := allEntries(t, d.LazyPartition(trimmed.id))
	if len(d.Partitions()) != 1 || !reflect.DeepEqual(got, want) {
		t.Errorf("the file has %d entries of the live log, and the logs %v", len(got), d.Partitions())
	}
}

func TestPurgeReportsWhatItCannotErase(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "broker-1.db")
	d, err := Open(path, Options{})
	must(t, err)
	must(t, d.update(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte(bucketTrash)).Put(entryKey(1), []byte("not a log"))
	}), d.Close())
	if err := Purge(path, nil, func(PartitionID) bool { return true }); !errors.Is(err, ErrCorruptFile) {
		t.Errorf("the error is %v, want ErrCorruptFile", err)
	}
}
