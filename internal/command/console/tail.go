package console

import (
	"cmp"
	"context"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// leastWindow is the number of offsets that the tail first reads of each partition.
const leastWindow = 10

// window is the end of a partition, from the offset from on.
type window struct {
	cluster.PartitionState
	from    int64
	records []record // one more than a page at most, which shows that there are older ones
}

// tail returns the newest records of some partitions, the oldest first, and whether there are older ones. It reads the
// end of each partition, and goes further back only where all that it has read is among the newest.
func (v views) tail(ctx context.Context, online []cluster.PartitionState) (newest []record, more bool, err error) {
	windows := lists.Map(online, func(s cluster.PartitionState) *window {
		return &window{PartitionState: s, from: s.HighWatermark}
	})
	for short := windows; len(short) > 0; {
		for _, w := range short {
			if err := cmp.Or(ctx.Err(), w.widen(v.cluster.Read)); err != nil {
				return nil, false, err
			}
		}
		var all []record
		for _, w := range windows {
			all = append(all, w.records...)
		}
		more = len(all) > pageRecords
		newest = last(byTime(all), pageRecords)
		short = lists.Filter(windows, func(w *window) bool { return w.mayHide(newest) })
	}
	return newest, more, v.mark(ctx, online, newest)
}

// widen reads earlier offsets. The steps grow, because markers and compaction leave offsets without records.
func (w *window) widen(read func(*cluster.Reading) ([]cluster.Record, error)) error {
	to := w.from
	w.from = max(w.LogStart, to-max(leastWindow, 4*(w.HighWatermark-to)))
	var earlier []record
	for reading := part(w.Topic, w.Partition, w.from, to); reading.Next[w.Partition] < to; {
		some, err := read(reading)
		if err != nil {
			return err
		}
		if len(some) == 0 {
			break
		}
		for _, r := range last(some, pageRecords+1) {
			earlier = append(earlier, shorten(control.Found{Record: r}))
		}
		earlier = last(earlier, pageRecords+1)
	}
	w.records = last(append(earlier, w.records...), pageRecords+1)
	return nil
}

// mayHide reports whether the offsets before the window may have some of the newest records.
func (w *window) mayHide(newest []record) bool {
	isFirst := func(r record) bool { return r.Sum == w.records[0].Sum }
	return w.from > w.LogStart && (len(w.records) == 0 || slices.ContainsFunc(newest, isFirst))
}

func last[T any](all []T, n int) []T { return all[max(0, len(all)-n):] }

// byTime sorts records by time, but keeps the order within each partition. So a record counts as at least as new as
// those before it in its partition.
func byTime(records []record) []record {
	latest := map[int32]int64{}
	countsAs := map[string]int64{}
	for _, r := range records {
		latest[r.Partition] = max(latest[r.Partition], r.Timestamp)
		countsAs[r.Sum] = latest[r.Partition]
	}
	slices.SortStableFunc(records, func(a, b record) int { return cmp.Compare(countsAs[a.Sum], countsAs[b.Sum]) })
	return records
}

// mark sets the field Transaction of records.
func (v views) mark(ctx context.Context, online []cluster.PartitionState, records []record) error {
	offsets := map[int32][]int64{}
	for _, r := range records {
		offsets[r.Partition] = append(offsets[r.Partition], r.Offset)
	}
	states := map[int32]map[int64]string{}
	for _, s := range online {
		some, err := v.executor.Uncommitted(ctx, s.Topic, s.Partition, offsets[s.Partition])
		if err != nil {
			return err
		}
		states[s.Partition] = some
	}
	for i, r := range records {
		records[i].Transaction = states[r.Partition][r.Offset]
	}
	return nil
}
