package control

import (
	"cmp"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// This file sends Kafka's own requests, so that a verb works on every engine, and by Kafka's rules.

// ask sends a request to the broker that find returns. It asks again while the broker is down, or while code finds a
// retriable error in the response.
func ask[R kmsg.Response](ctx context.Context, c engine.Cluster, find func() (engine.Node, error), q kmsg.Request, code func(R) int16) (resp R, err error) {
	try := func() bool {
		var broker engine.Node
		var answer kmsg.Response
		broker, err = find()
		if err != nil {
			return true
		}
		answer, err = backstage.Of(c).Ask(ctx, broker.ID(), q)
		if err == nil {
			resp = answer.(R)
			err = errorcode.Err(code(resp))
		}
		again := kerr.IsRetriable(err) || errors.Is(err, cluster.ErrNotRunning)
		return !again || ctx.Err() != nil
	}
	timeout := c.Wait("a response to "+kmsg.NameForKey(q.Key()), try)
	return resp, cmp.Or(err, timeout)
}

// leaderOf finds a partition's leader for [ask].
func (e *Executor) leaderOf(ctx context.Context, topic string, partition int32) func() (engine.Node, error) {
	return func() (engine.Node, error) {
		limited, cancel := context.WithTimeout(ctx, e.stage.Patience)
		defer cancel()
		return e.cluster.WaitLeaderContext(limited, topic, partition)
	}
}

// OffsetAt returns the offset of the first record at or after a time, or -1 if there is none.
func (e *Executor) OffsetAt(ctx context.Context, topic string, partition int32, timeMs int64) (int64, error) {
	q := fetched.OffsetRequest(fetched.Consumer, topic, partition, timeMs)
	q.Version = 4
	resp, err := ask(ctx, e.cluster, e.leaderOf(ctx, topic, partition), q, func(r *kmsg.ListOffsetsResponse) int16 {
		return r.Topics[0].Partitions[0].ErrorCode
	})
	if err != nil {
		return -1, err
	}
	return fetched.Offset(resp)
}

// fetch returns the batches from an offset on, also those of aborted transactions and their markers. It does not wait
// for records.
func (e *Executor) fetch(ctx context.Context, topic string, partition int32, offset int64) ([]byte, error) {
	q := fetched.Request(topic, partition, offset)
	resp, err := ask(ctx, e.cluster, e.leaderOf(ctx, topic, partition), q, func(r *kmsg.FetchResponse) int16 {
		_, code := fetched.Partition(r)
		return code
	})
	if err != nil {
		return nil, err
	}
	return resp.Topics[0].Partitions[0].RecordBatches, nil
}
