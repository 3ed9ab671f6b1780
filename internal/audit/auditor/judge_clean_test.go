package auditor

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/testkit/allocated"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// sharedHistory is a history on a cluster that tests share.
type sharedHistory struct{ *history }

func (h sharedHistory) SkipsCleanTopics() bool { return !h.ledger.Outside }

// After each step of a history, a report that skips the clean topics equals the whole report.
func TestCleanTopicsHideNothing(t *testing.T) {
	t.Parallel()
	for _, number := range seed.Several(t, 120) {
		limits := defaultBounds
		if number%3 == 0 {
			limits = tinyBounds(number)
		}
		steps := 0
		synctest.Test(t, func(t *testing.T) {
			runHistory(t, number, limits, (*history).stopBroker, func(h *history) {
				steps++
				if steps > 30 && number%20 != 0 {
					return // Later reports are slow, and by then few topics are without a finding.
				}
				skipping := verdictOf(h.ledger.Report(sharedHistory{h}))
				whole := verdictOf(h.ledger.Report(h))
				if !slices.Equal(skipping, whole) {
					t.Fatalf("MINIKAFKA_SEED=%d: without the clean topics, the report has\n%q, want\n%q", number, skipping, whole)
				}
			})
		})
	}
}

// countedScans is a shared cluster that counts the scans of its logs.
type countedScans struct {
	sharedHistory
	count int
}

func (c *countedScans) Scan(id log.PartitionID, from int64, fn func(*log.Batch)) (start, end int64, err error) {
	c.count++
	return c.sharedHistory.Scan(id, from, fn)
}

func TestOnlyChangedTopicsAreRead(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.ledger.twin = nil // It reads all topics.
		wantScans := func(after string, want int) {
			logs := &countedScans{sharedHistory: sharedHistory{s.history}}
			s.ledger.Report(logs)
			if logs.count != want {
				s.t.Errorf("after %s, a report reads %d logs, want %d", after, logs.count, want)
			}
		}
		s.doAll("send a, send b topic=1")
		wantScans("the first records", 2)
		wantScans("a report", 0)
		if n := len(s.ledger.index.edited); n > 0 {
			t.Errorf("the next report looks at %d clean topics", n)
		}
		s.do("send c topic=1")
		wantScans("another record", 1)
		s.ledger.NodeChanged(1, Running)
		wantScans("a restart", 2)
	})
}

// The checks of a test on a shared cluster make reports, limit them to its topic, and note where the logs end.
func TestEarlierTopicsCostNoMemory(t *testing.T) { // It is not parallel, because it counts the allocations of the process.
	withScene(t, func(s *scene) {
		l, logs, stored := s.ledger, sharedHistory{s.history}, replicaOf(t, "a=1")
		l.twin = nil
		checks := func() {
			l.FromNow(func(int32, string, int32) *log.Partition { return stored })
			l.Report(logs).Only("orders")
		}
		costWith := func(topics int) int64 {
			for i := len(l.byTopic); i < topics; i++ {
				p := l.partition(fmt.Sprint("orders-", i), log.PartitionID{Topic: log.TopicID{9, byte(i), byte(i >> 8)}})
				p.cleanAt = l.version() + p.changes
				l.count(p, &audit.Producer{ClientID: "shop"}, 1)
			}
			checks()
			return min(allocated.Bytes(checks), allocated.Bytes(checks), allocated.Bytes(checks)) // The runtime sometimes allocates too.
		}
		if few, many := costWith(10), costWith(2000); many > 2*few {
			t.Errorf("the checks allocate %d bytes after 10 topics, but %d after 2,000", few, many)
		}
	})
}

// stopBroker sometimes crashes a broker or cuts its power, and restarts it a few steps later.
func (h *history) stopBroker() {
	broker := h.Int32N(2)
	state := h.ledger.nodes[broker]
	switch {
	case state.ongoing():
		h.ledger.NodeChanged(broker, Running)
	case h.IntN(60) == 0:
		h.ledger.NodeChanged(broker, Crashed)
	case h.IntN(60) == 0:
		cutPower(h.ledger, broker)
		l := h.logs[partitionOf(0, broker)]
		h.lead(l, l.without(1))
	}
}

// verdictOf returns the totals, notes and findings of a report, in an order that does not depend on maps.
func verdictOf(r *audit.Report) []string {
	lines := append([]string{fmt.Sprint(r.Basis.Totals.BySource())}, r.Limits...)
	for _, f := range r.Findings {
		lines = append(lines, fmt.Sprintln(f.Kind, f.Topic, f.Partition, f.Group, f.First, f.Last, f.Count, f.Cause, f.Remedy))
	}
	slices.Sort(lines)
	return lines
}
