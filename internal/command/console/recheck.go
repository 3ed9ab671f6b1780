package console

import (
	"context"
	"errors"

	"github.com/minikafka/minikafka/server/cluster"
)

// These are the states of a record, beside those of control.Found.Transaction.
const (
	gone    = "gone"
	unknown = "unknown" // its partition has no leader, or its offset is above the high watermark
)

type recheckQuery struct {
	place
	Records []struct { // by ascending offset
		Offset int64
		Sum    string
	}
}

// recheck returns the states of records that the page holds on to, by offset. That of a committed one is "".
func (v views) recheck(ctx context.Context, q recheckQuery) (map[int64]string, error) {
	s, err := v.cluster.Partition(q.Topic, q.Partition)
	switch {
	case errors.Is(err, cluster.ErrUnknownTopic):
		return q.allAre(gone), nil
	case err != nil:
		return nil, err
	case !v.readable(s):
		return q.allAre(unknown), nil
	}
	var existing []int64
	for _, r := range q.Records {
		stored, err := v.cluster.Read(part(q.Topic, q.Partition, r.Offset, min(r.Offset+1, s.HighWatermark)))
		if err != nil {
			return nil, err
		}
		if len(stored) > 0 && sumOf(stored[0]) == r.Sum {
			existing = append(existing, r.Offset)
		}
	}
	transactions, err := v.executor.Uncommitted(ctx, q.Topic, q.Partition, existing)
	states := q.allAre(gone)
	for offset := range states {
		// After a restart, the high watermark begins at its last checkpoint.
		if s.HighWatermark <= offset && offset < s.Log(s.Leader).LogEnd {
			states[offset] = unknown
		}
	}
	for _, offset := range existing {
		states[offset] = transactions[offset]
	}
	return states, err
}

func (q recheckQuery) allAre(state string) map[int64]string {
	states := map[int64]string{}
	for _, r := range q.Records {
		states[r.Offset] = state
	}
	return states
}
