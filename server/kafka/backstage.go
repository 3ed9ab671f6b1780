package kafka

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/proxy"
)

// use puts the proxy in front of the cluster.
func (c *Cluster) use(p *proxy.Proxy) {
	c.Proxy = p
	s := p.Backstage()
	s.Patience, s.Reassign = c.config.Wait, c.reassign
	if c.processes != nil {
		s.Stall = c.HoldReplication
	}
}

func (c *Cluster) reassign(topic string, partition int32, replicas []int32) error {
	ctx, cancel := c.deadline()
	defer cancel()
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: partition, Replicas: replicas}},
	}}
	resp, err := c.Ask(ctx, proxy.AnyBroker, q)
	if err != nil {
		return err
	}
	r := resp.(*kmsg.AlterPartitionAssignmentsResponse)
	err = kerr.ErrorForCode(r.ErrorCode)
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}
