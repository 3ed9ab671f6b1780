package engine

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// GroupIDs returns the sorted ids of all groups. If a coordinator cannot be asked, it returns an error with the ids that the
// others know.
func (s *Stage) GroupIDs(ctx context.Context) ([]string, error) {
	return s.listGroups(ctx, kmsg.ListGroupsRequest{})
}

// GroupIDsActiveFirst is like [Stage.GroupIDs], but the groups without members come last.
func (s *Stage) GroupIDsActiveFirst(ctx context.Context) ([]string, error) {
	all, err := s.GroupIDs(ctx)
	if err != nil {
		return all, err
	}
	// An error only costs the order. A broker behind a proxy may be too old to list groups by their state.
	empty, _ := s.listGroups(ctx, kmsg.ListGroupsRequest{Version: 4, StatesFilter: []string{"Empty"}})
	active := slices.DeleteFunc(all, func(id string) bool {
		_, isEmpty := slices.BinarySearch(empty, id)
		return isEmpty
	})
	return slices.Concat(active, empty), nil
}

func (s *Stage) listGroups(ctx context.Context, q kmsg.ListGroupsRequest) ([]string, error) {
	return s.askCoordinators(ctx, "__consumer_offsets", func(of Asker) ([]string, error) { return ListGroups(ctx, of, q) })
}

// ListGroups asks a broker for the ids of its groups. With an error, it returns those that the broker has named.
func ListGroups(ctx context.Context, of Asker, q kmsg.ListGroupsRequest) ([]string, error) {
	resp, err := AskOnce[*kmsg.ListGroupsResponse](ctx, of, &q)
	if resp == nil {
		return nil, err
	}
	return lists.Map(resp.Groups, func(g kmsg.ListGroupsResponseGroup) string { return g.Group }), err
}

// TransactionalIDs is like [Stage.GroupIDs] for the ids of transactional producers.
func (s *Stage) TransactionalIDs(ctx context.Context) ([]string, error) {
	return s.askCoordinators(ctx, "__transaction_state", func(of Asker) ([]string, error) { return ListTransactions(ctx, of) })
}

// PrepareStates are the states of a transaction that has ended, but may lack markers.
var PrepareStates = []string{"PrepareCommit", "PrepareAbort", "PrepareEpochFence"}

// ListTransactions is like [ListGroups] for transactional ids. If states are given, the transaction of an id must be in one of them.
func ListTransactions(ctx context.Context, of Asker, states ...string) ([]string, error) {
	q := kmsg.NewPtrListTransactionsRequest()
	q.StateFilters = states
	resp, err := AskOnce[*kmsg.ListTransactionsResponse](ctx, of, q)
	if resp == nil {
		return nil, err
	}
	return lists.Map(resp.TransactionStates, func(t kmsg.ListTransactionsResponseTransactionState) string { return t.TransactionalID }), err
}

func (s *Stage) askCoordinators(ctx context.Context, topic string, list func(Asker) ([]string, error)) (all []string, err error) {
	brokers, err := s.Coordinators(ctx, topic)
	for _, broker := range brokers {
		ids, failure := list(s.Asker(broker))
		if failure != nil {
			err = cmp.Or(err, fmt.Errorf("broker %d: %w", broker, failure))
		}
		all = append(all, ids...)
	}
	if err == nil {
		// A broker silently leaves out a partition that has moved away meanwhile.
		_, err = s.Coordinators(ctx, topic)
	}
	slices.Sort(all)
	return slices.Compact(all), err
}
