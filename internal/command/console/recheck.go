package console

import (
	"context"
	"errors"

	"github.com/minikafka/minikafka/server/cluster"
)

// These are the states of a record, beside those of control.Found.Transaction.
const (
	gone    = "gone"
	unknown = "unknown" // its partition has no leader
)

type recheckQuery struct {
	place
	Records []shownRecord // by ascending offset
}

type shownRecord struct {
	Offset int64
	Sum    string
}

// recheck returns the states of records that the page holds on to, by offset. It leaves out those that exist and are
// committed.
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
	existing, err := v.existing(s, q.Records)
	if err != nil {
		return nil, err
	}
	transactions, err := v.executor.Uncommitted(ctx, q.Topic, q.Partition, existing)
	states := q.allAre(gone)
	for _, offset := range existing {
		states[offset] = transactions[offset]
		if states[offset] == "" {
			delete(states, offset)
		}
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

// existing returns the offsets of the records that a partition still has. Neighbours share one read.
func (v views) existing(s cluster.PartitionState, shown []shownRecord) (offsets []int64, err error) {
	sums := map[int64]string{}
	var readTo int64
	for _, r := range shown {
		if r.Offset >= readTo && r.Offset < s.HighWatermark {
			to := min(r.Offset+pageRecords, shown[len(shown)-1].Offset+1, s.HighWatermark)
			reading := part(s.Topic, s.Partition, r.Offset, to)
			records, err := v.cluster.Read(reading)
			if err != nil {
				return nil, err
			}
			for _, stored := range records {
				sums[stored.Offset] = sumOf(stored)
			}
			readTo = reading.Next[s.Partition]
		}
		if sums[r.Offset] == r.Sum {
			offsets = append(offsets, r.Offset)
		}
	}
	return offsets, nil
}
