package adminapi

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// ListPartitionReassignments serves ListPartitionReassignments (46), version 0. It lists the
// reassignments in progress, of all topics or of the named partitions.
func ListPartitionReassignments(r *broker.Request, q *kmsg.ListPartitionReassignmentsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
	m := r.Broker.Image()
	if q.Topics == nil {
		for t := range m.Topics.All() {
			addReassignments(resp, t, nil)
		}
		return resp, nil
	}
	for _, t := range q.Topics {
		if topic := m.Topics.Get(t.Topic); topic != nil {
			addReassignments(resp, topic, notNil(t.Partitions))
		}
	}
	return resp, nil
}

// addReassignments adds those of a topic's partitions that are being reassigned; nil means all
// partitions.
func addReassignments(resp *kmsg.ListPartitionReassignmentsResponse, t *election.Topic, partitions []int32) {
	a := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Name}
	for i, p := range t.Partitions {
		if !p.Reassigning() || partitions != nil && !slices.Contains(partitions, int32(i)) {
			continue
		}
		one := kmsg.NewListPartitionReassignmentsResponseTopicPartition()
		one.Partition, one.Replicas, one.AddingReplicas, one.RemovingReplicas = int32(i), p.Replicas, p.Adding, p.Removing
		a.Partitions = append(a.Partitions, one)
	}
	if len(a.Partitions) > 0 {
		resp.Topics = append(resp.Topics, a)
	}
}
