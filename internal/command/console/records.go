package console

import (
	"context"
	"fmt"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// An answer has about pageRecords records, with up to valueBytes of each value.
const pageRecords, valueBytes = 50, 64 << 10

type recordsQuery struct {
	Topic string
	// Next has the partitions to read, each with an offset. A negative one stands for TimeMs.
	Next   map[int32]int64
	TimeMs int64 `json:"time_ms"`
	// Tail skips all but the latest records.
	Tail bool
}

type record struct {
	control.Found
	// Timestamp is in milliseconds, because JSON has no dates after the year 9999.
	Timestamp int64
	Size      int // of the whole value
}

func shorten(r control.Found) record {
	short := record{r, r.Timestamp.UnixMilli(), len(r.Value)}
	short.Value = head(r.Value, valueBytes)
	return short
}

// readable reports whether a partition can be read without waiting for a leader.
func (v views) readable(s cluster.PartitionState) bool {
	n, err := v.cluster.Broker(s.Leader)
	return err == nil && n.State() == cluster.Running && s.HighWatermark >= 0
}

// records reads as a consumer with read_uncommitted does. It does not wait for records or leaders.
func (v views) records(ctx context.Context, q recordsQuery) (object, error) {
	all, offline := []record{}, []int32{}
	for partition := range q.Next {
		s, err := v.cluster.Partition(q.Topic, partition)
		if err != nil {
			return nil, err
		}
		if !v.readable(s) {
			offline = append(offline, partition)
			continue
		}
		some, err := v.read(ctx, q, s)
		if err != nil {
			return nil, err
		}
		for _, r := range some {
			q.Next[partition] = r.Offset + 1
			all = append(all, shorten(r))
		}
	}
	return object{"records": all, "next": q.Next, "offline": offline}, nil
}

// read reads one partition's share of a page.
func (v views) read(ctx context.Context, q recordsQuery, s cluster.PartitionState) (records []control.Found, err error) {
	from, share := q.Next[s.Partition], max(10, pageRecords/len(q.Next))
	if q.Tail {
		if from > s.Log(s.Leader).LogEnd {
			from = 0 // records were lost
		}
		from = max(0, from, s.HighWatermark-int64(share))
		q.Next[s.Partition] = from
	} else if from < 0 {
		from, err = v.executor.OffsetAt(ctx, s.Topic, s.Partition, max(0, q.TimeMs))
	}
	if err != nil || from < 0 || from >= s.HighWatermark {
		return nil, err
	}
	page, err := v.executor.Search(ctx, part(s.Topic, s.Partition, max(from, s.LogStart), s.HighWatermark), control.Filter{}, share)
	return page.Records, err
}

// part is the reading of a range of offsets.
func part(topic string, partition int32, from, to int64) *cluster.Reading {
	return &cluster.Reading{
		Topic: topic, Partitions: []int32{partition}, Uncommitted: true,
		Next: map[int32]int64{partition: from}, Ends: map[int32]int64{partition: to},
	}
}

type searchQuery struct {
	control.Filter
	Topic string
	Limit int
	// Reading is that of the last answer; nil begins a search.
	Reading *cluster.Reading
}

// search continues a search of all partitions that had a leader when it began.
func (v views) search(ctx context.Context, q searchQuery) (object, error) {
	offline := []int32{}
	if q.Reading == nil {
		q.Reading = &cluster.Reading{Topic: q.Topic, Uncommitted: true}
		for _, s := range v.cluster.Status().Partitions {
			if s.Topic == q.Topic && v.readable(s) {
				q.Reading.Partitions = append(q.Reading.Partitions, s.Partition)
			} else if s.Topic == q.Topic {
				offline = append(offline, s.Partition)
			}
		}
	}
	if len(q.Reading.Partitions) == 0 {
		return nil, fmt.Errorf("no partition of %s has a leader", q.Topic)
	}
	page, err := v.executor.Search(ctx, q.Reading, q.Filter, min(max(1, q.Limit), pageRecords))
	records := append([]record{}, lists.Map(page.Records, shorten)...)
	return object{"records": records, "reading": page.Reading, "searched": page.Searched, "offline": offline}, err
}

type offsetQuery struct {
	place
	Offset int64
}

// value returns the whole value of a record.
func (v views) value(_ context.Context, q offsetQuery) ([]byte, error) {
	records, err := v.cluster.Read(part(q.Topic, q.Partition, q.Offset, q.Offset+1))
	if err != nil {
		return nil, err
	}
	if len(records) == 0 || records[0].Offset != q.Offset {
		return nil, fmt.Errorf("%s/%d no longer has the record at offset %d", q.Topic, q.Partition, q.Offset)
	}
	return records[0].Value, nil
}

type offsetsQuery struct {
	place
	Offsets []int64 // ascending
}

// transactions returns the states of records that are not committed. The page asks while it shows open ones.
func (v views) transactions(ctx context.Context, q offsetsQuery) (map[int64]string, error) {
	return v.executor.Uncommitted(ctx, q.Topic, q.Partition, q.Offsets)
}

type keyQuery struct {
	Topic string
	Key   []byte
}

// partition returns where a producer sends a key.
func (v views) partition(_ context.Context, q keyQuery) (int32, error) {
	return v.executor.Place(q.Topic, q.Key)
}
