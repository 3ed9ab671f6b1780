package cluster

import (
	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/backstage"
)

// Backstage is for minikafka's own packages.
func (c *Cluster) Backstage() *backstage.Stage { return c.stage }

func (c *Cluster) newStage() *backstage.Stage {
	s := backstage.New(c.faults, c.ledger, c.layout.wait)
	s.Stall, s.Reassign = c.stall, c.reassign
	return s
}

func (c *Cluster) stall(topic string, partition int32) (release func(), err error) {
	id, err := c.partitionID(topic, partition)
	if err != nil {
		return nil, err
	}
	return c.holds.Stall(id), nil
}

func (c *Cluster) reassign(topic string, partition int32, replicas []int32) error {
	ctx, cancel := c.deadline()
	defer cancel()
	move := election.Reassignment{PartitionRef: election.PartitionRef{Topic: topic, Partition: partition}, Replicas: replicas}
	answer, err := c.do(ctx, &election.AlterReassignments{Partitions: []election.Reassignment{move}, AllowReplicationFactorChange: true})
	if err != nil {
		return err
	}
	return answer.([]election.ElectResult)[0].Err
}
