package boltfile_test

import (
	"bytes"
	"errors"
	"os"
	"runtime/debug"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/boltfile"
)

// ReadAhead advises on a part of the mapping, which the system then lists in two pieces.
func TestAFileThatWasReadMovesAsAWhole(t *testing.T) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	m, err := boltfile.NewMemory("test", &boltfile.Budget{Bytes: 1 << 20}, func(err error) { t.Log(err) })
	must(err)
	defer m.Close()
	var opened *os.File
	db, err := bolt.Open(m.Path(), 0o600, &bolt.Options{NoSync: true, OpenFile: func(name string, flag int, mode os.FileMode) (f *os.File, err error) {
		opened, err = os.OpenFile(name, flag, mode)
		return opened, err
	}})
	must(err)
	defer db.Close()
	put := func(name string, value []byte) error {
		return db.Update(func(tx *bolt.Tx) error {
			m.Begun(tx, opened)
			b, err := tx.CreateBucket([]byte(name))
			if err != nil {
				return err
			}
			return b.Put([]byte("key"), value)
		})
	}
	must(put("before", make([]byte, 17<<20)))
	must(db.View(func(tx *bolt.Tx) error { boltfile.ReadAhead(tx); return nil }))
	value := bytes.Repeat([]byte("after"), 10_000)
	must(put("after", value))
	if target, _ := os.Readlink(m.Path()); strings.Contains(target, "memfd:") {
		t.Skip("there is no temporary directory on a disk")
	}
	must(db.View(func(tx *bolt.Tx) error {
		if b := tx.Bucket([]byte("after")); b == nil || !bytes.Equal(b.Get([]byte("key")), value) {
			return errors.New("what was written after the move cannot be read")
		}
		return nil
	}))
}
