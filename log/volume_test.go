package log

import (
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/internal/testkit/allocated"
)

// appendAborted appends n aborted transactions of one batch, and then a batch without a producer.
func appendAborted(t *testing.T, p *Partition, n int) {
	t.Helper()
	batch, marker := batchOf(t, 1, BatchOptions{ProducerID: 1, Transactional: true}), markerBatch(t, 1, false)
	var all [][]byte
	for range n {
		all = append(all, slices.Clone(batch), slices.Clone(marker))
	}
	p.SetHighWatermark(int64(len(all) + 1))
	appendBatches(t, p, 1, append(all, batchOf(t, 1, BatchOptions{}))...)
}

// compactAfter lets the cleaner make a pass over the whole log, some hours after the first one.
func compactAfter(t *testing.T, p *Partition, hours int) error {
	keyed(t, p, BatchOptions{}, "key", "dirty")
	c := everySegment(p.LogEndOffset())
	c.Now = c.Now.Add(time.Duration(hours) * time.Hour)
	_, err := p.Compact(c)
	return err
}

func TestWorkIsLinearInTransactions(t *testing.T) {
	type operation func(t *testing.T, p *Partition)
	for name, test := range map[string]struct{ prepare, measure operation }{
		"a start": {measure: func(t *testing.T, p *Partition) {
			path := p.db.bolt.Path()
			must(t, p.db.Crash())
			d, err := Open(path, Options{Temporary: true})
			must(t, err)
			must(t, d.Crash())
		}},
		"a truncation": {measure: func(t *testing.T, p *Partition) { must(t, p.TruncateFrom(p.LastIndex())) }},
		"a deletion": {measure: func(t *testing.T, p *Partition) {
			must(t, p.RaiseLogStart(p.LogEndOffset()))
			p.db.eraser.wait() // Nothing starts it again.
		}},
		"a compaction": {measure: func(t *testing.T, p *Partition) { must(t, compactAfter(t, p, 0)) }},
		"a compaction that forgets them": {
			prepare: func(t *testing.T, p *Partition) { must(t, compactAfter(t, p, 0)) },
			measure: func(t *testing.T, p *Partition) { must(t, compactAfter(t, p, 1)) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			cost := func(transactions int) float64 {
				p := testPartition(t, testDB(t, Options{Temporary: true}), 0)
				appendAborted(t, p, transactions)
				if test.prepare != nil {
					test.prepare(t, p)
				}
				return float64(allocated.Bytes(func() { test.measure(t, p) }))
			}
			if ratio := cost(20_000) / cost(2000); ratio > 16 {
				t.Errorf("ten times the transactions allocate %.0f times as much", ratio)
			}
		})
	}
}

func TestCopiesOfProducersShareNothing(t *testing.T) {
	t.Parallel()
	var s Producers
	for id := range int64(5) {
		s.Add(ProducerBatch{ProducerID: id, Records: 1, Base: id, Transactional: true})
	}
	end := func(id int64) { s.Add(ProducerBatch{ProducerID: id, Base: 10 - id, Control: true}) }
	end(4)
	end(3)
	end(2)
	all, one := s.Clone(), s.one(0)
	spans := func() []txnSpan { return slices.Concat(all.ongoing, all.completed, one.ongoing) }
	before := spans()
	end(0)
	s.onHighWatermarkUpdated(8)
	if after := spans(); !slices.Equal(before, after) {
		t.Errorf("the copies have changed from %v to %v", before, after)
	}
}

func TestASyncedFileSyncsItsGrowth(t *testing.T) {
	t.Parallel()
	for _, safe := range []bool{false, true} {
		d := testDB(t, Options{Commits: &boltfile.Commits{Safe: safe, Done: func(uint64, error) {}}})
		appendBatches(t, testPartition(t, d, 0), 1, sizedBatch(t, 100_000, "key"))
		info, err := d.file.Stat()
		must(t, err)
		if d.bolt.NoGrowSync == safe || info.Size() > largeFileBytes {
			t.Errorf("with Safe %v, NoGrowSync is %v, and the file has %d bytes", safe, d.bolt.NoGrowSync, info.Size())
		}
	}
}

func TestReadFromTheFileCopiesOnce(t *testing.T) {
	p := testPartition(t, testDB(t, Options{CacheBytes: 1}), 0)
	batch := franzBatch(t, []Record{{Value: make([]byte, 50_000)}}, CodecNone, nil)
	for range 30 {
		appendBatches(t, p, 1, slices.Clone(batch))
	}
	var read []byte
	cost := leastAllocated(t, func() (err error) {
		read, err = p.ReadCut(0, 20, 1_000_000, true)
		return err
	})
	if len(read) != 1_000_000 || cost > 1_200_000 {
		t.Errorf("reading %d bytes allocates %d", len(read), cost)
	}
}
