package auditor

import (
	"fmt"
	"math"
	"runtime"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// countedLogs counts the batches that a report reads.
type countedLogs struct {
	*scene
	batches uint64
}

func (c *countedLogs) Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) error {
	return c.scene.Read(id, since, func(b *log.Batch) error {
		c.batches++
		return fn(b)
	})
}

// cost is that of a report.
type cost struct{ batchesRead, bytesAllocated uint64 }

// costOfReport checks the number of records in the findings. It takes the least of several reports, because the runtime
// allocates too.
func (s *scene) costOfReport(kind audit.Kind, records int) cost {
	s.t.Helper()
	logs := &countedLogs{scene: s}
	s.view = logs
	least := uint64(math.MaxUint64)
	for range 3 {
		logs.batches = 0
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r := s.report()
		runtime.ReadMemStats(&after)
		least = min(least, after.TotalAlloc-before.TotalAlloc)
		if n := r.Count(kind); n != int64(records) {
			s.t.Fatalf("%d records are %s, want %d", n, kind, records)
		}
	}
	return cost{logs.batches, least}
}

// loseOneIDInEachTopic also stores a record in each topic.
func loseOneIDInEachTopic(s *scene, topics int) {
	for i := range byte(topics) {
		topic := i + 2 // A scene has the first two from the start.
		s.addLog(topic, 0)
		calls := s.ledger.Sent(topicName(topic))
		s.do(fmt.Sprintf("send kept-%03d topic=%[1]d", topic))
		calls.Add(sent.Call{ID: fmt.Sprintf("kept-%03d", topic)}, sent.Call{ID: fmt.Sprintf("lost-%03d", topic)})
		s.expected = append(s.expected, Expectation{Topic: topicName(topic), Sent: calls})
	}
}

// duplicateEachRecord gives each record a failure of its own, and so an event.
func duplicateEachRecord(s *scene, records int) {
	for i := range records {
		s.doAll(fmt.Sprintf("send id-%04d error=REQUEST_TIMED_OUT stored=yes, send id-%04[1]d, note", i))
	}
}

func duplicateEachID(s *scene, records int) {
	duplicateEachRecord(s, records)
	for i := range records {
		s.calls.Add(sent.Call{ID: fmt.Sprintf("id-%04d", i)})
	}
	s.do("sent")
}

// This test is not parallel, because it counts the allocations of the whole process.
func TestReportsGrowInProportion(t *testing.T) {
	const factor, most = 8, 10
	for name, row := range map[string]struct {
		prepare func(s *scene, size int)
		kind    audit.Kind
		size    int
	}{
		"topics with a lost id": {loseOneIDInEachTopic, audit.Lost, 30},
		"duplicated records":    {duplicateEachRecord, audit.Duplicated, 250},
		"duplicated ids":        {duplicateEachID, audit.Duplicated, 250},
	} {
		costAt := func(size int) (c cost) {
			withScene(t, func(s *scene) {
				row.prepare(s, size)
				c = s.costOfReport(row.kind, size)
			})
			return c
		}
		small, large := costAt(row.size), costAt(factor*row.size)
		t.Logf("%s: %+v at the size %d, and %+v at %d", name, small, row.size, large, factor*row.size)
		if large.batchesRead > most*small.batchesRead || large.bytesAllocated > most*small.bytesAllocated {
			t.Errorf("%d times as many %s cost %+v instead of %+v", factor, name, large, small)
		}
	}
}
