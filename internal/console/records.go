package console

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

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
	cluster.Record
	// Timestamp is in milliseconds, because JSON has no dates after the year 9999.
	Timestamp int64
	Size      int // of the whole value
}

// records reads as a consumer with read_uncommitted does. It does not wait for records or leaders.
func (v views) records(ctx context.Context, q recordsQuery) (object, error) {
	all, offline := []record{}, []int32{}
	for partition := range q.Next {
		s, err := v.cluster.Partition(q.Topic, partition)
		if err != nil {
			return nil, err
		}
		if n, err := v.cluster.Broker(s.Leader); err != nil || n.State() != cluster.Running || s.HighWatermark < 0 {
			offline = append(offline, partition)
			continue
		}
		some, err := v.read(ctx, q, s)
		if err != nil {
			return nil, err
		}
		for _, r := range some {
			size := len(r.Value)
			r.Value, q.Next[partition] = head(r.Value, valueBytes), r.Offset+1
			all = append(all, record{r, r.Timestamp.UnixMilli(), size})
		}
	}
	return object{"records": all, "next": q.Next, "offline": offline}, nil
}

// read reads one partition's share of a page.
func (v views) read(ctx context.Context, q recordsQuery, s cluster.PartitionState) (records []cluster.Record, err error) {
	from, share := q.Next[s.Partition], max(10, pageRecords/len(q.Next))
	if q.Tail {
		if from > s.Log(s.Leader).LogEnd {
			from = 0 // records were lost
		}
		from = max(0, from, s.HighWatermark-int64(share))
		q.Next[s.Partition] = from
	} else if from < 0 {
		from, err = v.offsetAt(ctx, s, q.TimeMs)
	}
	if err != nil || from < 0 || from >= s.HighWatermark {
		return nil, err
	}
	records, err = v.cluster.Read(&cluster.Reading{
		Topic: s.Topic, Partitions: []int32{s.Partition}, Uncommitted: true,
		Next: map[int32]int64{s.Partition: max(from, s.LogStart)}, Ends: map[int32]int64{s.Partition: s.HighWatermark},
	})
	return head(records, share), err
}

// offsetAt is the offset of the first record at or after a time, or -1.
func (v views) offsetAt(ctx context.Context, s cluster.PartitionState, timeMs int64) (int64, error) {
	resp, err := v.cluster.(interface {
		Ask(context.Context, int32, kmsg.Request) (kmsg.Response, error)
	}).Ask(ctx, s.Leader, &kmsg.ListOffsetsRequest{Version: 4, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
		Topic: s.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: s.Partition, CurrentLeaderEpoch: -1, Timestamp: max(0, timeMs)}},
	}}})
	if err != nil {
		return -1, err
	}
	found := resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
	return found.Offset, kerr.ErrorForCode(found.ErrorCode)
}
