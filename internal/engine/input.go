package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// firstInputID is above the producer ids that brokers hand out.
	firstInputID = 1 << 40
	// timeForLateInput is for a write that begins after the limit of its run, as in a cleanup.
	timeForLateInput = time.Second
)

// Input lets the records of an explored test's own Produce outlast the accident of the run. The accident does not take
// turns with them, because it may be waiting for a fault's Handle that calls Produce.
type Input struct {
	// Limit is when the run counts as hung. It is nil unless the test is in Go, since other languages stop that clock for a debugger.
	Limit atomic.Pointer[time.Time]
	// Disturbed is set when the accident begins, and Restored when it can no longer fail a write, or leaves a broker down.
	Disturbed, Restored atomic.Bool
	// Endangered is set while the accident can cause an unclean election, which no retry makes up for. Writes to the topics
	// that allow one wait meanwhile. Exposed counts the attempts that have begun earlier, and are still under way.
	Endangered atomic.Bool
	Exposed    atomic.Int64

	writes atomic.Int64
}

// deadline returns a context that ends with the run.
func (in *Input) deadline() (context.Context, context.CancelFunc) {
	limit := in.Limit.Load()
	switch {
	case limit == nil:
		return context.WithCancel(context.Background())
	case time.Now().Before(*limit):
		return context.WithDeadline(context.Background(), *limit)
	}
	return context.WithTimeout(context.Background(), timeForLateInput)
}

// SpareInput calls produce. In the later runs of an explored test, it repeats an attempt that the run's accident may have
// failed. All attempts then have one producer id of their own instead of -1, so that the records are stored once.
func (s *Stage) SpareInput(c cluster.Cluster, topic string, partition int32, produce func(ctx context.Context, producerID int64) (int64, error)) (int64, error) {
	run, cancel := s.Input.deadline()
	defer cancel()
	attempt := func(producerID int64) (int64, error) {
		ctx, cancel := context.WithTimeout(run, s.timeLimit())
		defer cancel()
		return produce(ctx, producerID)
	}
	if !s.Repeated.Load() {
		return attempt(-1)
	}
	producerID := firstInputID + s.Input.writes.Add(1)
	settledBy := time.Now().Add(s.timeLimit())
	var err error
	offset := int64(-1)
	unfinished := s.watch(run, "the end of the accident", byPolling, withoutReason(func() bool {
		s.Input.Exposed.Add(1) // before the look at Endangered, so that either the write or the accident sees the other
		if s.Input.Endangered.Load() {
			s.Input.Exposed.Add(-1)
			if s.mayElectUncleanly(topic) {
				return false
			}
		} else {
			defer s.Input.Exposed.Add(-1)
		}
		wasRestored := s.Input.Restored.Load()
		if offset, err = attempt(producerID); err == nil {
			return true
		}
		metAccident := s.Input.Disturbed.Load() && !wasRestored
		mayPass := time.Now().Before(settledBy) && isAftermath(c, topic, partition, err)
		return !metAccident && !mayPass
	}))
	return offset, cmp.Or(err, unfinished)
}

// mayElectUncleanly reports whether a topic allows unclean elections, or its configs are unknown.
func (s *Stage) mayElectUncleanly(topic string) bool {
	configs, _ := s.TopicConfigs(topic)
	return !strings.EqualFold(configs["unclean.leader.election.enable"], "false")
}

// isAftermath reports whether an error can outlast a repair, which waits only for the partition that the accident has hit.
func isAftermath(c cluster.Cluster, topic string, partition int32, err error) bool {
	catchesUp := errors.Is(err, kerr.NotEnoughReplicas) && !tooFewRun(c, topic, partition)
	return catchesUp || errors.Is(err, kerr.NotLeaderForPartition)
}

// tooFewRun reports whether the running replicas of a partition are too few for acks=all, even when all of them have caught up.
func tooFewRun(c cluster.Cluster, topic string, partition int32) bool {
	p, err := c.Partition(topic, partition)
	isRunning := func(broker cluster.Node) bool {
		return slices.Contains(p.Replicas, broker.ID()) && broker.State() == cluster.Running
	}
	return err == nil && len(lists.Filter(c.Brokers(), isRunning)) < p.MinISR
}
