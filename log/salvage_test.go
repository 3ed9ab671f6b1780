package log_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/minikafka/minikafka/log"
)

// FuzzSalvage changes one byte of a file. Its log has a start, entries of all kinds, and pages of pages.
func FuzzSalvage(f *testing.F) {
	const lastTerm = 3
	id, path := log.PartitionID{Topic: log.TopicID{1}}, filepath.Join(f.TempDir(), "good")
	db, err := log.Open(path, log.Options{})
	if err != nil {
		f.Fatal(err)
	}
	p, err := db.Partition(id)
	entries := []log.Entry{{Index: 1, Term: 1, Kind: log.KindStub, Last: 1}, {Index: 2, Term: 1, Kind: log.KindStub, Base: 2, Last: 4}}
	err = errors.Join(err, p.Append(entries, false))
	for index := uint64(3); index < 40; index++ {
		e := log.Entry{Index: index, Term: 1 + index/15, Kind: log.KindControl}
		if index%15 != 0 {
			e.Kind = log.KindBatch
			e.Data, _ = log.BuildBatch([]log.Record{{Value: bytes.Repeat([]byte{byte(index)}, int(index%5*1100))}}, log.BatchOptions{ProducerID: -1})
		}
		err = errors.Join(err, p.Append([]log.Entry{e}, true))
	}
	err = errors.Join(err, p.RaiseLogStart(3))
	want, end := map[uint64]log.Entry{}, p.LogEndOffset()
	for index := p.FirstIndex(); index <= p.LastIndex(); index++ {
		want[index], _ = p.Entry(index)
	}
	err = errors.Join(err, db.Close())
	good, unread := os.ReadFile(path)
	if err := errors.Join(err, unread); err != nil {
		f.Fatal(err)
	}
	f.Add(uint32(0), byte(0))
	f.Add(uint32(28728), byte(0x11)) // with pages of 4 KiB, one entry gets the page of another
	for page := range uint32(12) {
		f.Add(page*4096+8+page*2, byte(1))
	}
	f.Fuzz(func(t *testing.T, at uint32, change byte) {
		dir, data := t.TempDir(), bytes.Clone(good)
		data[int(at)%len(data)] ^= change
		err := os.WriteFile(filepath.Join(dir, "bad"), data, 0o600)
		s, unopened := log.OpenSalvage(filepath.Join(dir, "bad"))
		db, unmade := log.Open(filepath.Join(dir, "new"), log.Options{})
		if err := errors.Join(err, unopened, unmade); err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		defer db.Close()
		r := s.Survey(id, lastTerm)
		if err := s.Copy(r, db); err != nil {
			t.Fatal(err)
		}
		p := db.LazyPartition(id)
		if change == 0 && !r.Exact || r.Whole && r.End != end || r.Exact && p.LogStartOffset() != 3 || p.LogEndOffset() != r.End {
			t.Fatalf("%+v; the copy has the offsets %d to %d", r, p.LogStartOffset(), p.LogEndOffset())
		}
		for index, e := range want {
			got, err := p.Entry(index)
			if r.Whole && err != nil || err == nil && e.Kind == log.KindBatch && !reflect.DeepEqual(got, e) {
				t.Fatalf("entry %d: %v, after %+v", index, err, r)
			}
		}
	})
}
