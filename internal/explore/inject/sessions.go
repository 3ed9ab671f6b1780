package inject

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/cluster"
)

// EndSessions ends the sessions and transactions of an instance that is dead or frozen, as their timeouts would do later.
// It returns the groups as they were.
func EndSessions(c cluster.Cluster, w *watch.Watch) []cluster.GroupState {
	AbortTransactions(c)
	inUse := w.Trace().Groups
	groups, _ := c.Groups() // a closed cluster has none
	for _, g := range groups {
		if inUse[g.ID] {
			evict(c, g, memberIDs(g)...)
		}
	}
	return groups
}

// ResetGroup evicts the members of a group, and commits the chosen offsets for it, as an operator can. It reports whether there were any.
func ResetGroup(c cluster.Cluster, g cluster.GroupState, offsets watch.Offsets, isChosen func(accident.Target) bool) bool {
	q := &kmsg.OffsetCommitRequest{Version: 8, Group: g.ID, Generation: -1}
	for p, offset := range offsets {
		if isChosen(p) {
			engine.Of(c).Ledger.ResetOffset(g.ID, p.Topic, p.Partition, offset)
			partitions := []kmsg.OffsetCommitRequestTopicPartition{{Partition: p.Partition, Offset: offset, LeaderEpoch: -1}}
			q.Topics = append(q.Topics, kmsg.OffsetCommitRequestTopic{Topic: p.Topic, Partitions: partitions})
		}
	}
	if len(q.Topics) == 0 {
		return false
	}
	evict(c, g, memberIDs(g)...)
	hastenTimeout(c, g.Coordinator, q)
	return true
}

// evict removes members from a group, as the end of their sessions would.
func evict(c cluster.Cluster, g cluster.GroupState, members ...string) {
	q := &kmsg.LeaveGroupRequest{Version: 3, Group: g.ID}
	for _, id := range members {
		q.Members = append(q.Members, kmsg.LeaveGroupRequestMember{MemberID: id})
	}
	hastenTimeout(c, g.Coordinator, q)
}

// AbortTransactions aborts the open transactions of a dead program, which hide later records. It reports whether there were any.
func AbortTransactions(c cluster.Cluster) bool {
	open := OpenTransactions(c)
	for _, txn := range open {
		hastenTimeout(c, txn.Coordinator, &kmsg.InitProducerIDRequest{
			Version: 1, TransactionalID: &txn.ID, TransactionTimeoutMillis: int32(txn.Timeout.Milliseconds()), ProducerID: -1, ProducerEpoch: -1,
		})
	}
	return len(open) > 0
}

// OpenTransactions returns the transactions whose records wait for a commit.
func OpenTransactions(c cluster.Cluster) []cluster.TransactionState {
	all, _ := c.Transactions() // a closed cluster has none
	return slices.DeleteFunc(all, func(s cluster.TransactionState) bool { return s.State != "Ongoing" })
}

// hastenTimeout sends a request that does now what a coordinator's timeout would do later.
func hastenTimeout(c cluster.Cluster, coordinator int32, q kmsg.Request) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_, _ = engine.Of(c).Ask(ctx, coordinator, q) // if it fails, the timeout does come
}
