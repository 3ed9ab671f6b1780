package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// Records implements [cluster.Cluster].
func (c *Cluster) Records(topic string, partitions ...int32) ([]cluster.Record, error) {
	return engine.ReadAll(c, cluster.Reading{Topic: topic, Partitions: partitions})
}

// Read implements [cluster.Cluster].
func (c *Cluster) Read(r *cluster.Reading) ([]cluster.Record, error) {
	if !r.Follow && len(r.Ends) == 0 {
		c.finishReplication(r.Topic, r.Partitions)
	}
	return c.Stage().Read(r)
}

// finishReplication waits until consumers can read what the leaders of some partitions have now, or of all if none
// is given. Not every fault is known from outside, so it gives up soon.
func (c *Cluster) finishReplication(topic string, partitions []int32) {
	ctx, cancel := context.WithTimeout(context.Background(), min(soon, c.config.Wait))
	defer cancel()
	m, err := c.Metadata(ctx, topic)
	if err != nil {
		return // The reading waits for a broker, or reports the error.
	}
	for _, p := range m.Topics[0].Partitions {
		wanted := len(partitions) == 0 || slices.Contains(partitions, p.Partition)
		if !wanted || p.Leader < 0 || len(p.ISR) < 2 || c.isHeld(topic, p.Partition) {
			continue
		}
		first, err := c.Offsets(ctx, topic, p.Partition)
		if err != nil || first.HighWatermark >= first.End {
			continue
		}
		_ = c.Await(ctx, "replication", func(ctx context.Context) error {
			now, err := c.Offsets(ctx, topic, p.Partition)
			if err == nil && now.HighWatermark < first.End {
				return errors.New("the followers lack records")
			}
			return err
		})
	}
}

// PartitionCount implements [engine.Engine].
func (c *Cluster) PartitionCount(ctx context.Context, topic string) (int, error) {
	m, err := c.Metadata(ctx, topic)
	if err != nil {
		return 0, err
	}
	return len(m.Topics[0].Partitions), nil
}

// FinishReplication implements [engine.Engine].
func (*Cluster) FinishReplication(...string) error { return nil }

// LeaderLog looks at the metadata first, because the proxy would wait for a leader while other partitions have records.
func (c *Cluster) LeaderLog(ctx context.Context, topic string, partition int32) (engine.LeaderLog, error) {
	m, err := c.describedPartition(ctx, topic, partition)
	if err != nil {
		return engine.LeaderLog{}, err
	}
	if p := m.Topics[0].Partitions[0]; p.Leader < 0 {
		return engine.LeaderLog{}, fmt.Errorf("none of the replicas %v is both running and in sync", p.Replicas)
	}
	// The proxy follows a change of the leader by itself.
	batches := func(ctx context.Context, from, to int64, committed bool, fn func(*log.Batch) error) error {
		if committed {
			return c.ReadCommitted(ctx, topic, partition, from, to, fn)
		}
		return c.Proxy.Read(ctx, topic, partition, from, to, fn)
	}
	o, err := c.Offsets(ctx, topic, partition)
	return engine.LeaderLog{Start: o.Start, LastStable: o.LastStable, HighWatermark: o.HighWatermark, End: o.End, Batches: batches}, err
}

// MarkersWritten implements [engine.Engine].
func (c *Cluster) MarkersWritten(ctx context.Context, topic string, partition int32) error {
	all, err := c.transactions(engine.PrepareStates...).all(ctx)
	if engine.IsFinal(err) {
		return c.awaitMarkers(ctx, topic, partition)
	}
	for _, transaction := range all {
		for _, p := range transaction.Partitions {
			if p.Topic == topic && p.Partition == partition && slices.Contains(engine.PrepareStates, transaction.State) {
				return fmt.Errorf("the transaction of %s has no marker yet", transaction.ID)
			}
		}
	}
	return err
}

// awaitMarkers gives markers some time, for a cluster that does not say which transactions have ended, as before Kafka 3.0.
func (c *Cluster) awaitMarkers(ctx context.Context, topic string, partition int32) error {
	first, err := c.Offsets(ctx, topic, partition)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, min(soon, c.config.Wait/2))
	defer cancel()
	_ = c.Await(ctx, "markers", func(ctx context.Context) error { // A transaction may still be open.
		now, err := c.Offsets(ctx, topic, partition)
		if err == nil && now.LastStable < first.HighWatermark {
			return errors.New("a transaction has no marker")
		}
		return err
	})
	return nil
}
