package mini

import (
	"context"
	"errors"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// Read implements [cluster.Cluster].
func (c *Cluster) Read(r *cluster.Reading) ([]cluster.Record, error) {
	if !r.Follow && len(r.Ends) == 0 {
		c.finishReplication(c.nodes.partitionRefs(r.Topic, r.Partitions...)...)
	}
	return c.stage.Read(r)
}

// PartitionCount counts at least one, so that LeaderLog reports an unknown topic.
func (c *Cluster) PartitionCount(_ context.Context, topic string) (int, error) {
	return max(1, c.nodes.partitionCount(topic)), nil
}

// FinishReplication implements [engine.Engine].
func (c *Cluster) FinishReplication(topics ...string) error {
	var all []election.PartitionRef
	for _, topic := range topics {
		all = append(all, c.nodes.partitionRefs(topic)...)
	}
	c.finishReplication(all...)
	for _, topic := range topics {
		if _, p := findIn(c.metadata(), topic, 0); p == nil {
			return c.unknownPartition(topic, 0)
		}
	}
	return nil
}

var errEndOfRange = errors.New("the range of offsets has ended")

// LeaderLog implements [engine.Engine].
func (c *Cluster) LeaderLog(_ context.Context, topic string, partition int32) (engine.LeaderLog, error) {
	if err := c.missing(topic, partition); err != nil {
		return engine.LeaderLog{}, err
	}
	_, replica := c.nodes.leading(topic, partition)
	if replica == nil {
		return engine.LeaderLog{}, noLeader{c, topic, partition}
	}
	s := replica.State()
	batches := func(_ context.Context, from, to int64, committed bool, fn func(*log.Batch) error) error {
		isAborted := fetched.AbortedIn(replica.Log())
		// The log leaves out a batch that reaches beyond its limit, so the limit is the end of a batch.
		err := scan(replica, from, max(to, s.HighWatermark), func(b *log.Batch) error {
			if b.BaseOffset >= to {
				return errEndOfRange
			}
			if committed && isAborted(b) {
				return nil
			}
			return fn(b)
		})
		if errors.Is(err, errEndOfRange) {
			return nil
		}
		_, leading := c.nodes.leading(topic, partition)
		if err != nil && leading != replica {
			return cluster.ErrNoLeader // The broker has just crashed.
		}
		return err
	}
	return engine.LeaderLog{
		Start:         s.LogStartOffset,
		LastStable:    s.LastStable,
		HighWatermark: s.HighWatermark,
		End:           s.LogEndOffset,
		Behind:        s.Behind,
		Batches:       batches,
	}, nil
}

// MarkersWritten implements [engine.Engine].
func (c *Cluster) MarkersWritten(ctx context.Context, topic string, partition int32) error {
	if c.coordinators.ending(ctx, topic, partition) {
		return errors.New("a transaction has no marker yet")
	}
	return nil
}
