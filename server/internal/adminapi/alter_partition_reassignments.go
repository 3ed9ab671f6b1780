package adminapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// AlterPartitionReassignments serves AlterPartitionReassignments (45), versions 0-1. It gives
// partitions new replicas; null cancels a reassignment. v1 may forbid a new replication factor.
// The answer says that the reassignment has begun, ListPartitionReassignments when it is done.
func AlterPartitionReassignments(r *broker.Request, q *kmsg.AlterPartitionAssignmentsRequest) (kmsg.Response, error) {
	ctx, cancel := withTimeout(r, q.TimeoutMillis)
	defer cancel()
	resp := q.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	resp.AllowReplicationFactorChange = q.Version == 0 || q.AllowReplicationFactorChange
	command := election.AlterReassignments{AllowReplicationFactorChange: resp.AllowReplicationFactorChange}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			command.Partitions = append(command.Partitions, election.Reassignment{
				PartitionRef: election.PartitionRef{Topic: t.Topic, Partition: p.Partition}, Replicas: p.Replicas,
			})
		}
	}
	results, err := do[[]election.ElectResult](ctx, r.Broker, &command)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = describedError(err)
		return resp, nil
	}
	changed := changedTopics(results)
	for _, t := range q.Topics {
		answer := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: p.Partition}
			one.ErrorCode, one.ErrorMessage = apiError(results[0].Err)
			results = results[1:]
			answer.Partitions = append(answer.Partitions, one)
		}
		resp.Topics = append(resp.Topics, answer)
	}
	if len(changed) > 0 {
		r.Broker.Settle(ctx, changed)
	}
	return resp, nil
}
