package election

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/log"
)

// Reopen makes the active controller prepare the start of a whole cluster over its files,
// while no broker runs. It ends the brokers' old sessions, and lets only a replica with the
// longest log lead. Otherwise a replica that has lost records could lead, and the others would
// delete theirs. Of equal logs it chooses the first in the assignment, so that the leaders are
// spread over the brokers, whatever the order in which these join.
func (c *Controller) Reopen(ctx context.Context, progress func(broker int32, id log.PartitionID) log.Progress) error {
	cmd := &reopen{Longest: map[string][][]int32{}}
	for t := range c.Image().Topics.All() {
		for i, p := range t.Partitions {
			id := log.PartitionID{Topic: t.ID, Partition: int32(i)}
			compare := func(a, b int32) int { return progress(a, id).Compare(progress(b, id)) }
			best := slices.MaxFunc(p.Replicas, compare)
			cmd.Longest[t.Name] = append(cmd.Longest[t.Name], []int32{best})
		}
	}
	_, err := c.propose(ctx, cmd)
	c.sessions.restart(c.Image(), time.Now())
	return err
}

// AlterConfigs changes configs on the active controller. Unlike [Client.Do], it works while no broker runs.
func (c *Controller) AlterConfigs(ctx context.Context, cmd *AlterConfigs) ([]error, error) {
	results, err := c.propose(ctx, cmd)
	if err != nil {
		return nil, err
	}
	return results.([]error), nil
}

// reopen is the command of [Controller.Reopen]. Result: nil.
type reopen struct {
	// Longest are the replicas that may lead, by topic and partition. Stored commands may have several.
	Longest map[string][][]int32
}

func (c *reopen) apply(e *edit) (any, error) {
	e.Starting = slices.Sorted(maps.Keys(e.Brokers))
	for _, b := range e.Brokers {
		next := *b
		next.Fenced, next.ShuttingDown = true, false
		e.setBroker(&next)
	}
	for t := range e.Topics.All() {
		for i, longest := range c.Longest[t.Name] {
			p := *t.Partitions[i]
			p.Leader, p.LeaderEpoch, p.PartitionEpoch = noLeader, p.LeaderEpoch+1, p.PartitionEpoch+1
			p.ISR, p.ELR, p.LastKnownELR = longest, nil, longest[:1:1]
			e.setPartition(t.ID, i, &p)
		}
	}
	return nil, nil
}
