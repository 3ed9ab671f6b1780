package log

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// committed counts the entries that bbolt has committed.
func committed(t *testing.T, p *Partition) (n int) {
	t.Helper()
	if err := p.db.bolt.View(func(tx *bolt.Tx) error { n = tx.Bucket(p.name).Stats().KeyN; return nil }); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestOnlyTemporaryFilesCommitLater(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		opts Options
		want int
	}{
		"default":   {Options{}, 1},
		"temporary": {Options{Temporary: true}, 0},
		"synced":    {Options{Temporary: true, SyncEveryAppend: true}, 1},
	} {
		p := testPartition(t, testDB(t, c.opts), 0)
		appendBatches(t, p, 1, batchOf(t, 1, BatchOptions{}))
		if got := committed(t, p); got != c.want {
			t.Errorf("%s: %d entries are committed, want %d", name, got, c.want)
		}
	}
}

func TestBufferIsBoundedAndSurvivesACrash(t *testing.T) {
	t.Parallel()
	const entries = 3000
	path := filepath.Join(t.TempDir(), "broker-1.db")
	d, err := Open(path, Options{Temporary: true})
	if err != nil {
		t.Fatal(err)
	}
	p := testPartition(t, d, 0)
	for range entries {
		appendBatches(t, p, 1, batchOf(t, 1, BatchOptions{}))
	}
	if n := committed(t, p); n == 0 || n == entries {
		t.Errorf("%d of %d entries are committed, want some", n, entries)
	}
	if err := d.Crash(); err != nil {
		t.Fatal(err)
	}
	if all, err := Extents(path); err != nil || all[p.id].End != entries {
		t.Errorf("the file has %+v, %v", all, err)
	}
}

func TestReadersCommitTheBufferWhileOthersAppend(t *testing.T) {
	t.Parallel()
	d := testDB(t, Options{Temporary: true, CacheBytes: 1})
	var all sync.WaitGroup
	for n := range int32(4) {
		p := testPartition(t, d, n)
		all.Go(func() {
			for range 100 {
				appendBatches(t, p, 1, batchOf(t, 1, BatchOptions{}), batchOf(t, 1, BatchOptions{}))
				if _, err := p.Entry(p.LastIndex() - 1); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
}

func TestBadMarkerLeavesTheBuffer(t *testing.T) {
	t.Parallel()
	p := testPartition(t, testDB(t, Options{Temporary: true}), 0)
	appendBatches(t, p, 1, batchOf(t, 1, BatchOptions{}))
	marker := batchOf(t, 1, BatchOptions{ProducerID: 1, Transactional: true, Control: true})
	if p.Append([]Entry{{Index: 2, Term: 1, Data: batchOf(t, 1, BatchOptions{})}, {Index: 3, Term: 1, Data: marker}}, true) == nil {
		t.Error("a marker with a short key was stored")
	}
	if err := p.db.Sync(); err != nil || committed(t, p) != 1 {
		t.Errorf("the first entry is not in the file: %v", err)
	}
}

func TestLostBufferEndsTheFile(t *testing.T) {
	t.Parallel()
	d := testDB(t, Options{Temporary: true})
	p := testPartition(t, d, 0)
	if err := d.file.Close(); err != nil { // makes the commit fail, as a full disk does
		t.Fatal(err)
	}
	appendBatches(t, p, 1, batchOf(t, 10_000, BatchOptions{}))
	first := d.Sync()
	for _, err := range []error{first, p.Append([]Entry{{Index: 2, Term: 1, Kind: KindControl}}, true), d.Close()} {
		if !errors.Is(err, ErrDisk) || !errors.Is(err, os.ErrClosed) {
			t.Errorf("got %v, want the error of the commit", err)
		}
	}
}

func TestTemporaryFileIsWrittenOnlyIfItIsKept(t *testing.T) {
	t.Parallel()
	for _, discarded := range []bool{false, true} {
		path := filepath.Join(t.TempDir(), "broker-1.db")
		if err := os.WriteFile(path, boltfile.Empty(), 0o600); err != nil {
			t.Fatal(err)
		}
		d, err := Open(path, Options{Temporary: true})
		if err != nil {
			t.Fatal(err)
		}
		value := []byte("7")
		if err := d.SetValue("id", value); err != nil {
			t.Fatal(err)
		}
		clear(value)
		if got, err := d.Value("id"); string(got) != "7" {
			t.Errorf("the buffered value is %q, %v", got, err)
		}
		want := "7"
		if discarded {
			want = ""
			d.Discard()
		}
		if err := d.Crash(); err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(path)
		if untouched := bytes.HasPrefix(content, boltfile.Empty()); err != nil || untouched != discarded {
			t.Errorf("discarded %v: untouched %v, error %v", discarded, untouched, err)
		}
		if d, err = Open(path, Options{Temporary: true}); err != nil {
			t.Fatal(err)
		}
		got, err := d.Value("id")
		if err := errors.Join(err, d.Close()); err != nil || string(got) != want {
			t.Errorf("discarded %v: the stored value is %q, %v", discarded, got, err)
		}
	}
}

func TestFailedCommitBesideTheBufferIsReported(t *testing.T) {
	t.Parallel()
	reports := 0
	d, err := Open(filepath.Join(t.TempDir(), "broker-1.db"), Options{Temporary: true, Lost: func(error) { reports++ }})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	appendBatches(t, testPartition(t, d, 0), 1, batchOf(t, 1, BatchOptions{}))
	if err := errors.Join(d.Flush(), d.file.Close()); err != nil {
		t.Fatal(err)
	}
	if err := d.Sync(); !errors.Is(err, ErrDisk) || reports != 1 {
		t.Errorf("Sync returns %v after %d calls of Lost, want ErrDisk after one", err, reports)
	}
}
