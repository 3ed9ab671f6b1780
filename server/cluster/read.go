package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// Reading reads a topic bit by bit with [Cluster.Read].
type Reading struct {
	Topic string
	// Partitions are the partitions to read; none means all.
	Partitions []int32
	// Uncommitted includes the records of open and aborted transactions.
	Uncommitted bool
	// Follow waits for new records. Without it, one partition is read after the other.
	Follow bool

	// Next is where Read continues in each partition. Ends is where it ends.
	Next, Ends map[int32]int64
}

// Read returns the next records of a reading, some 1 MiB at a time, for topics that are too
// large for [Cluster.Records]. It returns none at the end, and with Follow if there were no
// new ones for as long as methods wait: then call it again.
func (c *Cluster) Read(r *Reading) ([]Record, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	if r.Next == nil {
		r.Next, r.Ends = map[int32]int64{}, map[int32]int64{}
	}
	find := c.unread
	if r.Follow {
		find = c.unreadSoon
	}
	for {
		p, replica, end, err := find(ctx, r)
		if err != nil || replica == nil {
			return nil, err
		}
		var aborted []log.AbortedTxn
		if !r.Uncommitted {
			aborted = replica.Log().AbortedTxns(0, end)
		}
		records, next, err := readSome(replica, r.Next[p], end, aborted, readAtOnce)
		if _, leading := c.leading(r.Topic, p); err != nil && leading != replica {
			continue // the broker has just crashed
		}
		if err != nil {
			return nil, err
		}
		if r.Next[p] = next; len(records) > 0 {
			return records, nil
		}
	}
}

// partitions are the partitions that are read.
func (r *Reading) partitions(c *Cluster) []int32 {
	if len(r.Partitions) > 0 {
		return r.Partitions
	}
	all := []int32{0}
	for p := int32(1); c.partition(r.Topic, p) != nil; p++ {
		all = append(all, p)
	}
	return all
}

func (r *Reading) end(s replication.State) int64 {
	if r.Uncommitted {
		return s.HighWatermark
	}
	return s.LastStable
}

// unread finds the first partition that was not read to its end. The replica is nil if
// there is none.
func (c *Cluster) unread(ctx context.Context, r *Reading) (int32, *replication.Replica, int64, error) {
	for _, p := range r.partitions(c) {
		if end, begun := r.Ends[p]; begun && r.Next[p] >= end {
			continue
		}
		replica, err := c.readable(ctx, r.Topic, p, r.Uncommitted)
		if err != nil {
			return p, nil, 0, err
		}
		s := replica.State()
		if _, begun := r.Ends[p]; !begun {
			r.Ends[p] = r.end(s)
		}
		r.Ends[p] = min(r.Ends[p], s.LogEndOffset) // records may have been lost
		if r.Next[p] < r.Ends[p] {
			return p, replica, r.Ends[p], nil
		}
	}
	return 0, nil, 0, nil
}

// unreadSoon waits for new records, and finds the partition with the most. The replica is
// nil if there were none until ctx ended.
func (c *Cluster) unreadSoon(ctx context.Context, r *Reading) (partition int32, replica *replication.Replica, end int64, err error) {
	var missing error
	err = c.wait(ctx, "new records of "+r.Topic, func() bool {
		most := int64(0)
		for _, p := range r.partitions(c) {
			if missing = c.missing(r.Topic, p); missing != nil {
				return true
			}
			_, leading := c.leading(r.Topic, p)
			if leading == nil {
				continue
			}
			s := leading.State()
			if s.LogEndOffset < r.Next[p] {
				r.Next[p] = s.LogEndOffset // records were lost
			}
			if n := r.end(s) - r.Next[p]; n > most {
				most, partition, replica, end = n, p, leading, r.end(s)
			}
		}
		return most > 0
	})
	if errors.Is(err, ErrTimeout) {
		err = nil
	}
	return partition, replica, end, errors.Join(err, missing)
}

// readable waits for the leader of a partition that knows which records are committed, and
// unless uncommitted records are read too, for the markers of transactions that have just ended.
func (c *Cluster) readable(ctx context.Context, topic string, partition int32, uncommitted bool) (r *replication.Replica, err error) {
	if err := c.missing(topic, partition); err != nil {
		return nil, err
	}
	what := fmt.Sprintf("a leader of %s/%d with its high watermark, and the markers of ended transactions", topic, partition)
	err = c.watch(ctx, what, watch{polls: true}, func() bool {
		if _, r = c.leading(topic, partition); r == nil {
			return false
		}
		s := r.State()
		return !s.Behind && (uncommitted || s.LastStable == s.HighWatermark || !c.ending(ctx, topic, partition))
	})
	return r, err
}
