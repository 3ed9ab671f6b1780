package control

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/engine"
)

// This file sends Kafka's own requests, so that a verb works on every engine, and by Kafka's rules.

// OffsetAt returns the offset of the first record at or after a time, or -1 if there is none.
func (e *Executor) OffsetAt(ctx context.Context, topic string, partition int32, timeMs int64) (int64, error) {
	q := fetched.OffsetRequest(fetched.Consumer, topic, partition, timeMs)
	q.Version = 4
	resp, err := engine.Ask[*kmsg.ListOffsetsResponse](ctx, e.cluster, engine.FindLeader(ctx, e.cluster, topic, partition), q)
	if err != nil {
		return -1, err
	}
	return resp.Topics[0].Partitions[0].Offset, nil
}

// fetch returns the batches from an offset on, also those of aborted transactions and their markers. It does not wait
// for records.
func (e *Executor) fetch(ctx context.Context, topic string, partition int32, offset int64) ([]byte, error) {
	q := fetched.Request(topic, partition, offset)
	resp, err := engine.Ask[*kmsg.FetchResponse](ctx, e.cluster, engine.FindLeader(ctx, e.cluster, topic, partition), q)
	if err != nil {
		return nil, err
	}
	return resp.Topics[0].Partitions[0].RecordBatches, nil
}
