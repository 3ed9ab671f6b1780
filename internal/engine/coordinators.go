package engine

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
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
	return s.askCoordinators(ctx, "__consumer_offsets", func(broker int32) (ids []string, err error) {
		resp, err := s.Ask(ctx, broker, new(q))
		if err != nil {
			return nil, err
		}
		list := resp.(*kmsg.ListGroupsResponse)
		for _, g := range list.Groups {
			ids = append(ids, g.Group)
		}
		return ids, errorcode.Err(list.ErrorCode)
	})
}

// TransactionalIDs is like [Stage.GroupIDs] for the ids of transactional producers.
func (s *Stage) TransactionalIDs(ctx context.Context) ([]string, error) {
	return s.askCoordinators(ctx, "__transaction_state", func(broker int32) (ids []string, err error) {
		resp, err := s.Ask(ctx, broker, kmsg.NewPtrListTransactionsRequest())
		if err != nil {
			return nil, err
		}
		list := resp.(*kmsg.ListTransactionsResponse)
		for _, t := range list.TransactionStates {
			ids = append(ids, t.TransactionalID)
		}
		return ids, errorcode.Err(list.ErrorCode)
	})
}

func (s *Stage) askCoordinators(ctx context.Context, topic string, list func(broker int32) ([]string, error)) (all []string, err error) {
	brokers, err := s.Coordinators(ctx, topic)
	for _, broker := range brokers {
		ids, failure := list(broker)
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
