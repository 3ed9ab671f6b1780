package groupapi

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/coordinator"
	"github.com/minikafka/minikafka/server/groups"
	"github.com/minikafka/minikafka/server/shareapi"
)

// DeleteGroups serves DeleteGroups (42), versions 0-3. It deletes groups without members and
// their offsets. v3 adds error messages.
func DeleteGroups(r *broker.Request, q *kmsg.DeleteGroupsRequest) (kmsg.Response, error) {
	b := r.Broker
	resp := q.ResponseKind().(*kmsg.DeleteGroupsResponse)
	shareapi.DeleteStates(r, q.Groups)
	var partitions []int32
	ids := map[int32][]string{}
	for _, id := range q.Groups {
		n := b.GroupPartition(id)
		if ids[n] == nil {
			partitions = append(partitions, n)
		}
		if !slices.Contains(ids[n], id) {
			ids[n] = append(ids[n], id)
		}
	}
	answers := make([][]kmsg.DeleteGroupsResponseGroup, len(partitions))
	broker.Together(len(partitions), func(i int) { answers[i] = deleteGroups(r, partitions[i], ids[partitions[i]]) })
	resp.Groups = slices.Concat(answers...)
	return resp, broker.Ended(r.Ctx)
}

// deleteGroups deletes groups that are stored in the same partition.
func deleteGroups(r *broker.Request, partition int32, ids []string) []kmsg.DeleteGroupsResponseGroup {
	deleted, err := coordinator.Write(r.Ctx, r.Broker.Groups, partition, func(s *groups.Shard) ([]kmsg.DeleteGroupsResponseGroup, coordinator.Outcome, error) {
		return s.DeleteGroups(ids)
	})
	if err == nil {
		return deleted
	}
	for _, id := range ids {
		deleted = append(deleted, kmsg.DeleteGroupsResponseGroup{Group: id, ErrorCode: broker.ErrorCode(err)})
	}
	return deleted
}
