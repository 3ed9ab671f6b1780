package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/broker"
)

// Audit reports which records were lost, duplicated or reordered since the cluster started,
// what caused it, and which setting prevents it. It first waits for elections in progress.
// After [Cluster.Close] it returns the report of that moment.
func (c *Cluster) Audit() *audit.Report {
	if c.closing.Load() {
		<-c.ended
		return c.audited
	}
	limits := c.stage.Settle()
	c.settle()
	r := c.audit()
	r.Limits = append(r.Limits, limits...)
	return r
}

// lastAudit is the audit before the cluster closes. It does not wait for elections unless a
// test depends on the result.
func (c *Cluster) lastAudit() *audit.Report {
	if c.requireNoLoss {
		c.settle()
	}
	return c.audit()
}

// brokenPromises are errors for what the audit has found that Kafka never does.
func brokenPromises(r *audit.Report) (errs []error) {
	for _, f := range r.Find(audit.BrokenPromise) {
		if f.Topic != "" { // others are violations, which Close returns anyway
			errs = append(errs, fmt.Errorf("%w: %s/%d, offsets %d-%d: %s", ErrInvariant, f.Topic, f.Partition, f.First, f.Last, f.Cause))
		}
	}
	return errs
}

// settle waits until every partition has a leader that can have one. If that takes too long,
// the report says what it could not read.
func (c *Cluster) settle() {
	ctx, cancel := c.deadline()
	defer cancel()
	_ = c.wait(ctx, "elections", c.settled)
}

func (c *Cluster) audit() *audit.Report {
	r := c.ledger.Report(auditLogs{c, c.image()})
	for _, n := range c.Brokers() {
		r.Brokers = append(r.Brokers, n.ID())
	}
	if without := c.leaderless(); len(without) > 0 {
		r.Limits = append(r.Limits, "Without a leader, and so not judged: "+strings.Join(without, ", ")+".")
	}
	return r
}

// leaderless returns the partitions of users that have no leader, the first ten of them.
func (c *Cluster) leaderless() (names []string) {
	for _, p := range c.Status().Partitions {
		if _, r := c.leading(p.Topic, p.Partition); r == nil && !broker.InternalTopic(p.Topic) && len(names) < 10 {
			names = append(names, fmt.Sprintf("%s/%d", p.Topic, p.Partition))
		}
	}
	return names
}

// settled reports whether every partition has a leader that serves clients, or no replica
// that could become one.
func (c *Cluster) settled() bool {
	m := c.image()
	if m == nil {
		return false
	}
	for name, t := range m.Topics {
		for n, p := range t.Partitions {
			if _, r := c.leading(name, int32(n)); r == nil && slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), c.isUp) {
				return false
			}
		}
	}
	return true
}

func (c *Cluster) isUp(broker int32) bool {
	n := c.node(broker)
	return n != nil && n.up()
}

// audit records that a broker is about to change its state.
func (n *Node) audit(to State) {
	did, down := map[State]string{
		Crashed: "crashed", PoweredOff: "lost power", ShutDown: "shut down", Halted: "halted, because its disk failed", Paused: "hung",
	}[to]
	if !down {
		did = "runs again"
	}
	n.cluster.ledger.Node(n.ID(), did, down, to == PoweredOff)
}

// auditLogs are the logs of the partitions' leaders.
type auditLogs struct {
	cluster *Cluster
	image   *election.Image
}

// Partitions implements [audit.Logs].
func (a auditLogs) Partitions(topic log.TopicID) int32 {
	if a.image == nil || a.image.TopicsByID[topic] == nil {
		return 0
	}
	return int32(len(a.image.TopicsByID[topic].Partitions))
}

var errNoLeader = errors.New("it has no leader")

// Read implements [audit.Logs].
func (a auditLogs) Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) error {
	t := a.image.TopicsByID[id.Topic]
	_, r := a.cluster.leading(t.Name, id.Partition)
	if r == nil {
		return errNoLeader
	}
	from, found, err := r.Log().OffsetForTimestamp(since.UnixMilli())
	if err != nil {
		return fmt.Errorf("find the first record: %w", err)
	}
	if !found {
		return nil
	}
	end := r.Log().LogEndOffset()
	return readBatches(r, from.Offset, end, r.Log().AbortedTxns(0, end), fn)
}

var errUnsettled = errors.New("the log has been changed on purpose, or will be")

// Scan implements [audit.Logs].
func (a auditLogs) Scan(id log.PartitionID, from int64, fn func(*log.Batch)) (start, end int64, err error) {
	t := a.image.TopicsByID[id.Topic]
	_, r := a.cluster.leading(t.Name, id.Partition)
	if r == nil {
		return 0, 0, errNoLeader
	}
	if s := r.State(); s.LastStable < s.HighWatermark && a.cluster.mayEnd(t.Name, id.Partition) {
		return 0, 0, errUnsettled
	}
	s := r.State()
	err = scan(r, max(from, s.LogStartOffset), s.HighWatermark, func(b *log.Batch) error { fn(b); return nil })
	if err == nil && (r.Log().Compacted() || r.Log().LogStartOffset() != s.LogStartOffset) {
		err = errUnsettled
	}
	return s.LogStartOffset, s.HighWatermark, err
}

// mayEnd reports whether a partition may still get a marker of a transaction that has ended.
func (c *Cluster) mayEnd(topic string, partition int32) bool {
	for p := int32(0); c.partition(transactionState, p) != nil; p++ {
		if n, _ := c.leading(transactionState, p); n == nil || !n.coordinates(transactionState, p) {
			return true
		}
	}
	ctx, cancel := c.deadline()
	defer cancel()
	return c.ending(ctx, topic, partition)
}

// Committed implements [audit.Logs].
func (a auditLogs) Committed(group string) map[log.PartitionID]int64 {
	ctx, cancel := a.cluster.deadline()
	defer cancel()
	var g GroupState
	g.ID = group
	if n, _ := a.cluster.coordinator(consumerOffsets, group); n != nil {
		g.committed(ctx, n.ask)
	}
	offsets := map[log.PartitionID]int64{}
	for _, o := range g.Offsets {
		if id, err := a.cluster.partitionID(o.Topic, o.Partition); err == nil {
			offsets[id] = o.Offset
		}
	}
	return offsets
}
