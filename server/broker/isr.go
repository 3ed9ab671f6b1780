package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// isrChanger sends the leaders' requests to the controller (AlterPartitionManager).
type isrChanger struct{ b *Broker }

// AlterISR asks for a new ISR. Its errors say whether replication retries
// (Partition.handleAlterPartitionError).
func (i isrChanger) AlterISR(ctx context.Context, c replication.ISRChange) (replication.ISRState, error) {
	cmd := &election.AlterPartition{
		Broker: i.b.Config.ID, BrokerEpoch: i.b.epoch.Load(), Partition: c.ID,
		LeaderEpoch: c.LeaderEpoch, PartitionEpoch: c.PartitionEpoch,
	}
	for _, m := range c.ISR {
		cmd.NewISR = append(cmd.NewISR, election.ISRMember{ID: m.Broker, Epoch: m.Epoch})
	}
	if delay := i.b.Config.Timing.Reassign; delay > 0 && i.addsReplica(c) {
		Wait(ctx, delay)
	}
	answer, err := i.b.Controller.Do(ctx, cmd)
	switch {
	case errors.Is(err, election.ErrIneligibleReplica):
		return replication.ISRState{}, fmt.Errorf("%w: %w", replication.ErrISRRefused, err)
	case errors.Is(err, election.ErrUnknownTopicOrPartition), errors.Is(err, election.ErrUnknownTopicID),
		errors.Is(err, election.ErrFencedLeaderEpoch), errors.Is(err, election.ErrInvalidUpdateVersion),
		errors.Is(err, election.ErrInvalidRequest), errors.Is(err, election.ErrNewLeaderElected):
		return replication.ISRState{}, fmt.Errorf("%w: %w", replication.ErrISRSuperseded, err)
	case err != nil:
		return replication.ISRState{}, err
	}
	r, ok := answer.(election.AlterPartitionResult)
	if !ok {
		return replication.ISRState{}, fmt.Errorf("server: the controller answered an ISR change with %T", answer)
	}
	return replication.ISRState{
		ISR: r.Partition.ISR, ELR: r.Partition.ELR, LeaderEpoch: r.Partition.LeaderEpoch, PartitionEpoch: r.Partition.PartitionEpoch,
	}, nil
}

// ReportOffline reports that a replica cannot use its log.
func (i isrChanger) ReportOffline(ctx context.Context, id log.PartitionID) error {
	if i.b.disk.failed.Load() {
		return nil // Kafka's broker halts before it can report
	}
	return i.b.reportOffline(ctx, &election.ReportOffline{
		Broker: i.b.Config.ID, BrokerEpoch: i.b.epoch.Load(), Partitions: []log.PartitionID{id},
	})
}

// addsReplica reports whether a change takes a new replica of a reassignment into the ISR.
func (i isrChanger) addsReplica(c replication.ISRChange) bool {
	p := i.b.Image().Partition(c.ID)
	return p != nil && slices.ContainsFunc(c.ISR, func(m replication.ISRMember) bool {
		return slices.Contains(p.Adding, m.Broker) && !slices.Contains(p.ISR, m.Broker)
	})
}
