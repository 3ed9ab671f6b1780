package election

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/minikafka/minikafka/log"
)

// storeTest is a store with helpers for tests.
type storeTest struct {
	*store
	t         *testing.T
	path      string
	temporary bool
}

func newStoreTest(t *testing.T) *storeTest {
	t.Helper()
	s := &storeTest{t: t, path: filepath.Join(t.TempDir(), "controller-1.db")}
	s.open(true)
	t.Cleanup(func() { s.check(s.close(false)) })
	return s
}

func (s *storeTest) open(wantFresh bool) {
	s.t.Helper()
	opened, fresh, err := openStore(ControllerConfig{Path: s.path, Temporary: s.temporary, Logger: slog.New(slog.DiscardHandler)})
	if err != nil || fresh != wantFresh {
		s.t.Fatalf("fresh %v, error %v", fresh, err)
	}
	s.store = opened
}

func (s *storeTest) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *storeTest) bounds(first, last uint64) {
	s.t.Helper()
	f, _ := s.FirstIndex()
	l, _ := s.LastIndex()
	if f != first || l != last {
		s.t.Errorf("bounds %d, %d, want %d, %d", f, l, first, last)
	}
}

// fill stores ten entries of term 7.
func (s *storeTest) fill() {
	s.t.Helper()
	for i := uint64(1); i <= 10; i += 2 {
		s.check(s.StoreLogs([]*raft.Log{
			{Index: i, Term: 7, Data: []byte(fmt.Sprint(i))}, {Index: i + 1, Term: 7, Type: raft.LogNoop},
		}))
	}
}

func TestStoredLog(t *testing.T) {
	t.Parallel()
	s := newStoreTest(t)
	s.bounds(0, 0)
	s.fill()
	s.bounds(1, 10)
	sink, err := snapshots{s.store}.Create(1, 2, 7, raft.Configuration{}, 1, nil)
	s.check(err)
	s.check(sink.Close())
	s.check(s.DeleteRange(1, 2))
	s.bounds(3, 10)
	s.check(s.DeleteRange(8, 10))
	s.bounds(3, 7)
	s.check(s.close(true))
	var l raft.Log
	if err := s.GetLog(5, &l); !errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		t.Errorf("a closed store: %v", err)
	}
	if err := s.StoreLog(&raft.Log{Index: 8}); !errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		t.Errorf("a closed store: %v", err)
	}
	s.open(false)
	s.bounds(3, 7)
	if err := s.GetLog(5, &l); err != nil || l.Index != 5 || l.Term != 7 || l.Type != raft.LogCommand || string(l.Data) != "5" {
		t.Errorf("entry 5: %+v, %v", l, err)
	}
	if err := s.GetLog(2, &l); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("entry 2: %v", err)
	}
	s.check(s.DeleteRange(3, 7))
	s.bounds(0, 0)
}

func TestStoredValues(t *testing.T) {
	t.Parallel()
	s := newStoreTest(t)
	s.check(s.SetUint64([]byte("CurrentTerm"), 7))
	s.check(s.close(false))
	s.open(false)
	if n, err := s.GetUint64([]byte("CurrentTerm")); err != nil || n != 7 {
		t.Errorf("term %d, %v", n, err)
	}
	if _, err := s.Get([]byte("none")); err == nil || err.Error() != "not found" {
		t.Errorf("an absent key: %v", err) // raft compares the text.
	}
}

func TestStoredSnapshot(t *testing.T) {
	t.Parallel()
	s := newStoreTest(t)
	if list, err := (snapshots{s.store}).List(); err != nil || len(list) != 0 {
		t.Errorf("snapshots %+v, %v", list, err)
	}
	for i, state := range []string{"older", "newest"} {
		sink, err := snapshots{s.store}.Create(1, uint64(2+i), 7, raft.Configuration{}, 1, nil)
		s.check(err)
		_, err = io.WriteString(sink, state)
		s.check(errors.Join(err, sink.Close()))
	}
	s.check(s.close(true))
	s.open(false)
	list, err := snapshots{s.store}.List()
	if err != nil || len(list) != 1 || list[0].Index != 3 || list[0].Size != 6 {
		t.Fatalf("snapshots %+v, %v", list, err)
	}
	_, r, err := snapshots{s.store}.Open(list[0].ID)
	s.check(err)
	if b, _ := io.ReadAll(r); string(b) != "newest" {
		t.Errorf("snapshot %q", b)
	}
}

// raft writes its own snapshots on another goroutine than those that it gets from the leader.
func TestOlderSnapshotDoesNotReplaceANewerOne(t *testing.T) {
	t.Parallel()
	s := snapshots{newStoreTest(t).store}
	own, _ := s.Create(1, 50, 7, raft.Configuration{}, 1, nil)
	installed, _ := s.Create(1, 100, 7, raft.Configuration{}, 1, nil)
	if err := errors.Join(installed.Close(), installed.Close()); err != nil { // raft may close a sink twice.
		t.Fatal(err)
	}
	if err := own.Close(); !errors.Is(err, errOldSnapshot) {
		t.Errorf("closing the older snapshot returns %v, want %v", err, errOldSnapshot)
	}
	if _, _, err := s.Open(installed.ID()); err != nil {
		t.Error(err)
	}
}

func TestDamagedFile(t *testing.T) {
	t.Parallel()
	s := newStoreTest(t)
	s.fill()
	s.check(s.close(true))
	s.check(os.Truncate(s.path, 3*4096))
	if _, _, err := openStore(ControllerConfig{Path: s.path, Logger: slog.New(slog.DiscardHandler)}); !errors.Is(err, log.ErrCorruptFile) || !strings.Contains(err.Error(), s.path) {
		t.Errorf("a truncated file: %v", err)
	}
}

func TestTemporaryStoreCommitsWhenItsBufferIsFull(t *testing.T) {
	t.Parallel()
	const room = bufferChanges - 1 // Opening the file is the first change.
	for _, c := range []struct {
		entries, kept uint64
		discarded     bool
	}{{room - 1, 0, true}, {room, room, true}, {room + 1, room, true}, {room + 1, room + 1, false}} {
		s := &storeTest{t: t, path: filepath.Join(t.TempDir(), "controller-1.db"), temporary: true}
		s.open(true)
		for i := range c.entries {
			s.check(s.StoreLog(&raft.Log{Index: i + 1, Term: 1}))
		}
		failing := func(tx *bolt.Tx) error { return errors.Join(tx.DeleteBucket(bucketLog), io.EOF) }
		if err := s.update(failing); !errors.Is(err, io.EOF) {
			t.Errorf("a change that fails returns %v", err)
		}
		s.bounds(1, c.entries)
		s.discarded.Store(c.discarded)
		s.check(s.close(false))
		s.open(c.kept == 0)
		s.bounds(min(1, c.kept), c.kept)
		s.check(s.DeleteRange(1, c.kept))
		s.bounds(0, 0)
		s.check(s.close(false))
	}
}

func TestTermIsWrittenBeforeItsEntries(t *testing.T) {
	t.Parallel()
	s := newStoreTest(t)
	key := []byte("term")
	healthy := s.db
	s.db = &bolt.DB{} // It is not open, so each write fails.
	s.check(s.SetUint64(key, 7))
	s.db = healthy
	s.check(s.StoreLog(&raft.Log{Index: 1, Term: 7}))
	s.check(s.close(false))
	s.open(false)
	if term, err := s.GetUint64(key); term != 7 {
		t.Errorf("after a restart the term is %d, want that of the log: %v", term, err)
	}
}
