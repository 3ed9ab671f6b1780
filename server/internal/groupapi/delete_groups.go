package groupapi

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
	"github.com/minikafka/minikafka/server/internal/shareapi"
)

// DeleteGroups serves DeleteGroups (42), versions 0-3. It deletes groups without members and
// their offsets. v3 adds error messages.
func DeleteGroups(r *broker.Request, q *kmsg.DeleteGroupsRequest) (kmsg.Response, error) {
	b := r.Broker
	resp := q.ResponseKind().(*kmsg.DeleteGroupsResponse)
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
func deleteGroups(r *broker.Request, partition int32, ids []string) (answers []kmsg.DeleteGroupsResponseGroup) {
	fail := func(id string, err error) {
		answers = append(answers, kmsg.DeleteGroupsResponseGroup{Group: id, ErrorCode: broker.ErrorCode(err)})
	}
	var ready []string
	for i, err := range lists.Parallel(ids, func(id string) error { return shareapi.DeleteState(r, id) }) {
		if err != nil {
			fail(ids[i], err)
		} else {
			ready = append(ready, ids[i])
		}
	}
	if len(ready) == 0 {
		return answers
	}
	deleted, err := coordinator.Write(r.Ctx, r.Broker.Groups, partition, func(s *groups.Shard) ([]kmsg.DeleteGroupsResponseGroup, coordinator.Outcome, error) {
		return s.DeleteGroups(ready)
	})
	if err == nil {
		return append(answers, deleted...)
	}
	for _, id := range ready {
		fail(id, err)
	}
	return answers
}
