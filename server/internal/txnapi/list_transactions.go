package txnapi

import (
	"errors"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// ListTransactions serves ListTransactions (66), versions 0-2. It lists the transactional ids that
// this broker coordinates, filtered by state and producer id, from v1 on by the duration of the
// transaction, and from v2 on by a pattern.
func ListTransactions(r *broker.Request, q *kmsg.ListTransactionsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ListTransactionsResponse)
	matches, err := transactionFilter(q, resp)
	if err != nil {
		resp.ErrorCode = broker.ErrorCode(err)
		return resp, nil
	}
	for _, n := range r.Broker.Transactions.Led() {
		var found []*transactions.Transaction
		err := r.Broker.Transactions.Read(r.Ctx, n, func(s *transactions.Shard, _ int64) error {
			found = s.List(matches)
			return nil
		})
		switch {
		case errors.Is(err, kerr.NotCoordinator):
			continue // The partition has moved.
		case err != nil:
			resp.ErrorCode, resp.TransactionStates = errorCode(err), nil
			return resp, broker.Ended(r.Ctx)
		}
		for _, t := range found {
			resp.TransactionStates = append(resp.TransactionStates, kmsg.ListTransactionsResponseTransactionState{
				TransactionalID: t.ID, ProducerID: t.ProducerID, TransactionState: t.State.String(),
			})
		}
	}
	return resp, nil
}

// transactionFilter returns whether a transaction matches a request. It adds unknown states to the
// answer.
func transactionFilter(q *kmsg.ListTransactionsRequest, resp *kmsg.ListTransactionsResponse) (func(*transactions.Transaction) bool, error) {
	pattern := regexp.MustCompile("")
	if p := q.TransactionalIDPattern; p != nil && *p != "" {
		var err error
		if pattern, err = regexp.Compile("^(?:" + *p + ")$"); err != nil {
			return nil, kerr.InvalidRegularExpression
		}
	}
	var states []transactions.State
	for _, name := range q.StateFilters {
		if s, ok := transactions.ParseState(name); ok {
			states = append(states, s)
		} else {
			resp.UnknownStateFilters = append(resp.UnknownStateFilters, name)
		}
	}
	now := time.Now().UnixMilli()
	return func(t *transactions.Transaction) bool {
		return (len(q.ProducerIDFilters) == 0 || slices.Contains(q.ProducerIDFilters, t.ProducerID)) &&
			(len(q.StateFilters) == 0 || slices.Contains(states, t.State)) &&
			(q.Version < 1 || q.DurationFilterMillis < 0 || now-t.Started > q.DurationFilterMillis) &&
			pattern.MatchString(t.ID)
	}, nil
}
