package engine

import (
	"context"
	"errors"
	"slices"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// LeaderLog is the log of a partition's leader at one moment.
type LeaderLog struct {
	Start, LastStable, HighWatermark, End int64
	// Behind is set while a new leader's high watermark may be lower than that of the old leader.
	Behind bool
	// Batches calls fn for the batches that overlap a range of offsets. With committed, it leaves out those of
	// aborted transactions. After [cluster.ErrNoLeader], the reading looks for the leader again.
	Batches func(ctx context.Context, from, to int64, committed bool, fn func(*log.Batch) error) error
}

// pageBytes is the size of the decoded records at which a page is full.
const pageBytes = 1 << 20

// Read returns the next records of a reading. It returns none at the end, or with Follow if no
// new ones have arrived within the cluster's time limit.
func (s *Stage) Read(reading *cluster.Reading) ([]cluster.Record, error) {
	ctx, cancel := s.Deadline()
	defer cancel()
	if reading.Next == nil {
		reading.Next = map[int32]int64{}
		reading.Ends = nil
	}
	if reading.Ends == nil {
		reading.Ends = map[int32]int64{}
	}
	r := reader{Reading: reading, stage: s}
	find := r.findUnread
	if r.Follow {
		find = r.awaitUnread
	}
	for {
		unread, err := find(ctx)
		if err != nil || unread == nil {
			return nil, s.WithState(err)
		}
		page, err := r.readPage(unread)
		if errors.Is(err, cluster.ErrNoLeader) {
			continue
		}
		if err != nil {
			return nil, s.WithState(err)
		}
		if page = r.fill(page, unread); len(page) > 0 {
			return page, nil
		}
	}
}

// ReadAll returns all records of a reading.
func ReadAll(c cluster.Cluster, r cluster.Reading) ([]cluster.Record, error) {
	var all []cluster.Record
	for {
		some, err := c.Read(&r)
		if err != nil {
			return nil, err
		}
		if len(some) == 0 {
			return all, nil
		}
		all = append(all, some...)
	}
}

// reader carries out one call of [Stage.Read].
type reader struct {
	*cluster.Reading
	stage *Stage
}

// unread is a partition that has not been read up to the offset end.
type unread struct {
	partition int32
	leader    LeaderLog
	end       int64
	// later are the partitions that may follow it on its page.
	later []int32
}

// partitions returns the partitions that are read.
func (r reader) partitions(ctx context.Context) ([]int32, error) {
	if len(r.Partitions) > 0 {
		return r.Partitions, nil
	}
	count, err := r.stage.PartitionCount(ctx, r.Topic)
	all := make([]int32, count)
	for p := range all {
		all[p] = int32(p)
	}
	return all, err
}

// awaitPartitions is like [reader.partitions], but waits until a broker responds.
func (r reader) awaitPartitions(ctx context.Context) (partitions []int32, err error) {
	err = r.stage.watchUnlessFinal(ctx, "a broker that knows the partitions of "+r.Topic, r.stage.unlessOutside(byPolling), func() (err error) {
		partitions, err = r.partitions(ctx)
		return err
	})
	return partitions, err
}

// visibleEnd returns the offset up to which a consumer can read.
func (r reader) visibleEnd(leader LeaderLog) int64 {
	if r.Uncommitted {
		return leader.HighWatermark
	}
	return leader.LastStable
}

// findUnread returns the first partition that has not been read to its end, or nil. A partition ends
// where it ended when the reading reached it.
func (r reader) findUnread(ctx context.Context) (*unread, error) {
	partitions, err := r.awaitPartitions(ctx)
	if err != nil {
		return nil, err
	}
	for i, p := range partitions {
		if end, begun := r.Ends[p]; begun && r.Next[p] >= end {
			continue
		}
		leader, err := r.awaitReadable(ctx, p)
		if err != nil {
			return nil, err
		}
		if end := r.reach(p, leader); r.Next[p] < end {
			return &unread{partition: p, leader: leader, end: end, later: partitions[i+1:]}, nil
		}
	}
	return nil, nil
}

// reach returns the offset up to which a partition is read. Without Follow, it notes that offset for the next calls.
func (r reader) reach(partition int32, leader LeaderLog) int64 {
	if r.Follow {
		return r.visibleEnd(leader)
	}
	end, begun := r.Ends[partition]
	if !begun {
		end = r.visibleEnd(leader)
	}
	r.Ends[partition] = min(end, leader.End) // Records may have been lost meanwhile.
	return r.Ends[partition]
}

// fill adds later partitions to the page of a partition while there is room, because each call looks at all partitions.
// It never waits, and leaves an error to the next call.
func (r reader) fill(page []cluster.Record, first *unread) []cluster.Record {
	ctx, cancel := r.stage.Deadline()
	defer cancel()
	bytes := decodedBytes(page)
	for _, p := range first.later {
		if bytes >= pageBytes {
			break
		}
		leader, err := r.readable(ctx, p)
		var more []cluster.Record
		if err == nil && r.Next[p] < r.reach(p, leader) {
			more, err = r.readPage(&unread{partition: p, leader: leader, end: r.reach(p, leader)})
		}
		if err != nil {
			break
		}
		page = append(page, more...)
		bytes += decodedBytes(more)
	}
	return page
}

// awaitReadable waits for a leader that shows all that producers were told is committed.
func (r reader) awaitReadable(ctx context.Context, partition int32) (leader LeaderLog, err error) {
	what := LeaderOf(r.Topic, partition) + " with its high watermark, and the markers of ended transactions"
	err = r.stage.watchUnlessFinal(ctx, what, r.stage.unlessOutside(byPolling), func() (err error) {
		leader, err = r.readable(ctx, partition)
		return err
	})
	return leader, err
}

// readable is one check of [reader.awaitReadable].
func (r reader) readable(ctx context.Context, partition int32) (LeaderLog, error) {
	leader, err := r.stage.LeaderLog(ctx, r.Topic, partition)
	if err == nil && r.visibleEnd(leader) < leader.HighWatermark {
		err = r.stage.MarkersWritten(ctx, r.Topic, partition)
		if err == nil {
			// A marker may have arrived after the first look, and moved the last stable offset.
			leader, err = r.stage.LeaderLog(ctx, r.Topic, partition)
		}
	}
	if err == nil && leader.Behind {
		err = errNotYet
	}
	return leader, err
}

// awaitUnread waits for new records, and returns the partition with the most. It returns nil if there
// were none until ctx ended.
func (r reader) awaitUnread(ctx context.Context) (*unread, error) {
	partitions, err := r.awaitPartitions(ctx)
	if errors.Is(err, cluster.ErrTimeout) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var most *unread
	unfinished := r.stage.watch(ctx, "new records of "+r.Topic, r.stage.unlessOutside(byChanges), withoutReason(func() bool {
		// The topic may have grown. If no broker responds at the moment, the known partitions remain.
		if now, failed := r.partitions(ctx); failed == nil {
			partitions = now
		}
		most, err = r.mostUnread(ctx, partitions)
		return most != nil || err != nil
	}))
	if errors.Is(unfinished, cluster.ErrClosed) {
		return nil, unfinished
	}
	return most, err
}

// mostUnread returns the partition with the most unread offsets, or nil. It skips those without a leader.
func (r reader) mostUnread(ctx context.Context, partitions []int32) (*unread, error) {
	var most *unread
	var largestLag int64
	var lagging []int32
	for _, p := range partitions {
		leader, err := r.stage.LeaderLog(ctx, r.Topic, p)
		if IsFinal(err) {
			return nil, err
		}
		if err != nil {
			continue
		}
		r.Next[p] = min(r.Next[p], leader.End) // Records may have been lost.
		end := r.visibleEnd(leader)
		lag := end - r.Next[p]
		if lag > 0 {
			lagging = append(lagging, p)
		}
		if lag > largestLag {
			largestLag = lag
			most = &unread{partition: p, leader: leader, end: end}
		}
	}
	if most != nil {
		most.later = lagging
	}
	return most, nil
}

var errPageFull = errors.New("the page is full")

// readPage reads a page, and moves the reading behind it. The page is empty if there were only markers,
// or records that are aborted or deleted.
func (r reader) readPage(u *unread) ([]cluster.Record, error) {
	// The wait for new records may have used up the time of the call, so the page has its own.
	ctx, cancel := r.stage.Deadline()
	defer cancel()
	var page []cluster.Record
	from := max(r.Next[u.partition], u.leader.Start)
	next := max(from, u.end)
	bytes := 0
	err := u.leader.Batches(ctx, from, u.end, !r.Uncommitted, func(b *log.Batch) error {
		if b.Control() {
			return nil
		}
		records, err := Decode(b, u.partition, from)
		if err != nil {
			return err
		}
		records = slices.DeleteFunc(records, func(r cluster.Record) bool { return r.Offset >= u.end })
		page = append(page, records...)
		bytes += decodedBytes(records)
		if bytes < pageBytes {
			return nil
		}
		next = min(next, fetched.NextOffset(b))
		return errPageFull
	})
	if err != nil && !errors.Is(err, errPageFull) {
		return nil, err
	}
	r.Next[u.partition] = next
	return page, nil
}
