package proxy

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/engine"
)

// Offsets are where the log of a partition's leader begins and ends.
type Offsets struct {
	Start         int64
	LastStable    int64 // up to here consumers with isolation.level=read_committed can read
	HighWatermark int64 // and up to here others
	End           int64
}

// Offsets waits for a leader of a partition that knows which records are committed, and returns
// its offsets.
func (p *Proxy) Offsets(ctx context.Context, topic string, partition int32) (o Offsets, err error) {
	what := fmt.Sprintf("the offsets of %s/%d", topic, partition)
	err = p.awaitPartition(ctx, what, topic, partition, func(ctx context.Context, m *partitionState) (err error) {
		for _, x := range []struct {
			to *int64
			offsetSpec
		}{
			{&o.Start, offsetSpec{time: fetched.Earliest, replica: fetched.Consumer}},
			{&o.LastStable, offsetSpec{time: fetched.Latest, replica: fetched.Consumer, isolation: 1}},
			{&o.HighWatermark, offsetSpec{time: fetched.Latest, replica: fetched.Consumer}},
			{&o.End, offsetSpec{time: fetched.Latest, replica: fetched.Debugging}},
		} {
			*x.to, err = p.offset(ctx, m.Leader, topic, partition, x.offsetSpec)
			if err != nil {
				return err
			}
		}
		return nil
	})
	return o, err
}

// offsetAt returns the offset of the first record that is not older, -1 if there is none.
func (p *Proxy) offsetAt(ctx context.Context, topic string, partition int32, at time.Time) (offset int64, err error) {
	what := fmt.Sprintf("the offset of a time in %s/%d", topic, partition)
	err = p.awaitPartition(ctx, what, topic, partition, func(ctx context.Context, m *partitionState) (err error) {
		offset, err = p.offset(ctx, m.Leader, topic, partition, offsetSpec{time: at.UnixMilli(), replica: fetched.Consumer})
		return err
	})
	return offset, err
}

// offsetSpec says which offset ListOffsets returns.
type offsetSpec struct {
	time      int64
	replica   int32
	isolation int8
}

// offset asks a broker for an offset.
func (p *Proxy) offset(ctx context.Context, broker int32, topic string, partition int32, s offsetSpec) (int64, error) {
	if broker < 0 {
		return -1, kerr.LeaderNotAvailable
	}
	q := fetched.OffsetRequest(s.replica, topic, partition, s.time)
	q.IsolationLevel = s.isolation
	resp, err := engine.AskOnce[*kmsg.ListOffsetsResponse](ctx, p.Asker(broker), q)
	if err != nil {
		return -1, err
	}
	return resp.Topics[0].Partitions[0].Offset, nil
}
