package cluster

import (
	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/log"
)

// Backstage is for minikafka's own packages.
func (c *Cluster) Backstage() *backstage.Stage { return c.stage }

func (c *Cluster) newStage() *backstage.Stage {
	s := backstage.New(c.faults, c.ledger, c.layout.wait)
	s.Stall, s.Reassign, s.Peek = c.stall, c.reassign, c.peek
	return s
}

func (c *Cluster) peek(broker int32, topic string, partition int32) *log.Partition {
	if n := c.node(broker); n != nil && n.disk.now() == (Disk{}) {
		if r, err := n.needReplica(topic, partition); err == nil {
			return r.Log()
		}
	}
	return nil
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
