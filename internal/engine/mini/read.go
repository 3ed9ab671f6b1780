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

// Read returns the next records of a reading, some 1 MiB at a time, for topics that are too
// large for [Cluster.Records]. It returns none at the end, and with Follow if there were no
// new ones for as long as methods wait: then call it again.
func (c *Cluster) Read(r *cluster.Reading) ([]cluster.Record, error) {
	if !r.Follow && len(r.Ends) == 0 {
		c.finishReplication(c.nodes.partitionRefs(r.Topic, r.Partitions...)...)
	}
	page, err := c.stage.Read((*engine.Reading)(r))
	return publicRecords(page), err
}

// PartitionCount counts at least one, so that LeaderLog reports an unknown topic.
func (e ownEngine) PartitionCount(_ context.Context, topic string) (int, error) {
	return max(1, e.cluster.nodes.partitionCount(topic)), nil
}

func (e ownEngine) FinishReplication(topics ...string) error {
	var all []election.PartitionRef
	for _, topic := range topics {
		all = append(all, e.cluster.nodes.partitionRefs(topic)...)
	}
	e.cluster.finishReplication(all...)
	for _, topic := range topics {
		if _, p := findIn(e.cluster.metadata(), topic, 0); p == nil {
			return e.cluster.unknownPartition(topic, 0)
		}
	}
	return nil
}

var errEndOfRange = errors.New("the range of offsets has ended")

func (e ownEngine) LeaderLog(_ context.Context, topic string, partition int32) (engine.LeaderLog, error) {
	c := e.cluster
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

func (e ownEngine) MarkersWritten(ctx context.Context, topic string, partition int32) error {
	if e.cluster.coordinators.ending(ctx, topic, partition) {
		return errors.New("a transaction has no marker yet")
	}
	return nil
}
