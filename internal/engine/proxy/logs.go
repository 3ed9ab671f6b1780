package proxy

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
)

// finalLogs are the partitions as a consumer can read them.
type finalLogs struct {
	*leaders
	ctx     context.Context
	since   int                          // the turn in which the audit began
	configs map[string]map[string]string // by topic, if they can be read
}

// Partitions implements [auditor.Logs].
func (f finalLogs) Partitions(topic log.TopicID) int32 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.counts[topic]
}

// HasUnseen reports whether a topic may have partitions that the ledger has not heard of.
func (f finalLogs) HasUnseen(topic string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	id := f.topics[topic]
	for n := range f.counts[id] {
		if p := f.partitions[log.PartitionID{Topic: id, Partition: n}]; p == nil || p.epoch < 0 {
			return true
		}
	}
	return id == (log.TopicID{}) && f.refusals[topic] != nil
}

var errLeaderless = errors.New("it has no leader, and a proxy cannot read the files of brokers")

// led returns the topic of a partition that has a leader.
func (f finalLogs) led(id log.PartitionID) (topic string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if p := f.partitions[id]; p != nil {
		if _, led := f.serves(p, f.since); led {
			return p.topic, nil
		}
		if err := f.refusals[p.topic]; engine.IsFinal(err) {
			return "", fmt.Errorf("the cluster refuses the proxy's requests with %s", escape.Name(err.Error()))
		}
	}
	return "", errLeaderless
}

// Copies implements [auditor.Files].
func (f finalLogs) Copies(id log.PartitionID) ([]auditor.Copy, error) {
	_, err := f.led(id)
	return nil, err
}

// Whole implements [auditor.Files].
func (f finalLogs) Whole(id log.PartitionID) int64 {
	topic, err := f.led(id)
	policy, isKnown := f.configs[topic]["cleanup.policy"]
	if err != nil || strings.Contains(policy, "compact") {
		return math.MaxInt64
	}
	o, err := f.proxy.Offsets(f.ctx, topic, id.Partition)
	if err != nil {
		return math.MaxInt64
	}
	if isKnown {
		return o.Start
	}
	return f.afterLastGap(topic, id.Partition, o)
}

// gapsSought is how many offsets at the end of a log are searched for gaps.
const gapsSought = 100_000

// afterLastGap is [finalLogs.Whole] for a topic that may be compacted. Compaction leaves offsets without records.
func (f finalLogs) afterLastGap(topic string, partition int32, o Offsets) int64 {
	whole := max(o.Start, o.HighWatermark-gapsSought)
	next := whole
	err := f.proxy.Read(f.ctx, topic, partition, whole, o.HighWatermark, func(b *log.Batch) error {
		if b.BaseOffset > next {
			whole = b.BaseOffset
		}
		next = fetched.NextOffset(b)
		if b.NumRecords <= b.LastOffset {
			whole = next
		}
		return nil
	})
	if err != nil || next < o.HighWatermark {
		return math.MaxInt64
	}
	return whole
}

// Stable returns the offset below which all transactions of a partition have ended.
func (f finalLogs) Stable(id log.PartitionID) int64 {
	if topic, err := f.led(id); err == nil {
		if o, err := f.proxy.Offsets(f.ctx, topic, id.Partition); err == nil {
			return o.LastStable
		}
	}
	return 0
}

// Read implements [auditor.Logs].
func (f finalLogs) Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) error {
	topic, err := f.led(id)
	if err != nil {
		return err
	}
	o, err := f.proxy.Offsets(f.ctx, topic, id.Partition)
	if err != nil {
		return err
	}
	from, err := f.proxy.offsetAt(f.ctx, topic, id.Partition, since)
	if err != nil {
		return err
	}
	if from < 0 {
		from = o.LastStable // no record that is replicated is that new
	}
	err = f.proxy.ReadCommitted(f.ctx, topic, id.Partition, from, o.LastStable, fn)
	if err != nil {
		return err
	}
	aborted, err := f.unstableAborts(topic, id.Partition, o)
	if err != nil {
		return err
	}
	// Behind that are open transactions, and what is not replicated yet.
	ctx, cancel := context.WithTimeout(f.ctx, replicatedWithin)
	defer cancel()
	return f.proxy.Read(ctx, topic, id.Partition, max(from, o.LastStable), o.End, func(b *log.Batch) error {
		if b.Control() || aborted[b.BaseOffset] {
			return nil
		}
		return fn(b)
	})
}

// unstableAborts returns the base offsets of the aborted batches from the last stable offset on. Brokers list only earlier ones.
func (f finalLogs) unstableAborts(topic string, partition int32, o Offsets) (map[int64]bool, error) {
	aborted := map[int64]bool{}
	open := map[int64][]int64{} // by producer id
	err := f.proxy.Read(f.ctx, topic, partition, o.LastStable, o.HighWatermark, func(b *log.Batch) error {
		if !b.Transactional() {
			return nil
		}
		if !b.Control() {
			open[b.ProducerID] = append(open[b.ProducerID], b.BaseOffset)
			return nil
		}
		marker, err := b.Producer()
		if marker != nil && !marker.Commit {
			for _, offset := range open[b.ProducerID] {
				aborted[offset] = true
			}
		}
		delete(open, b.ProducerID)
		return err
	})
	return aborted, err
}

// replicatedWithin is how long to wait for the last records of a partition, which consumers cannot
// read while too few replicas are in sync.
const replicatedWithin = 5 * time.Second

// Scan implements [auditor.Logs]. Others may write and delete records without the proxy.
func (finalLogs) Scan(log.PartitionID, int64, func(*log.Batch)) (start, end int64, err error) {
	return 0, 0, errors.ErrUnsupported
}

// Committed implements [auditor.Logs]. Others may commit offsets without the proxy.
func (finalLogs) Committed(string) map[log.PartitionID]int64 { return nil }
