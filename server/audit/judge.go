package audit

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/log"
)

// Logs are the partitions as their leaders have them now.
type Logs interface {
	// Partitions returns the number of partitions of a topic, 0 if it was deleted.
	Partitions(topic log.TopicID) int32
	// Read calls fn for the batches of the log that are not of aborted transactions, from the
	// first record on that is not older than since. Batches that are not replicated yet, and
	// those of open transactions, are among them.
	Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) error
	// Scan calls fn for all committed batches from an offset on, also those of aborted
	// transactions and their markers. All that is missing between start and end was lost or
	// compacted. It fails if the log is changed meanwhile, or if a marker may still come.
	Scan(id log.PartitionID, from int64, fn func(*log.Batch)) (start, end int64, err error)
	// Committed are the offsets of a consumer group, as far as its coordinator is known.
	Committed(group string) map[log.PartitionID]int64
}

// Files is what [Logs] can know in addition.
type Files interface {
	// Whole returns the offset from which on nothing was deleted or compacted.
	Whole(id log.PartitionID) int64
	// Copies returns the replicas of a partition without a leader, and nil if it has one.
	Copies(id log.PartitionID) ([]Copy, error)
}

// Copy is a replica of a partition.
type Copy struct {
	Stopped bool // its broker
	Log     History
}

// Report compares the ledger with the logs.
func (l *Ledger) Report(logs Logs) *Report { return l.ReportExpecting(logs) }

// ReportExpecting is [Ledger.Report] with expectations that replace those of their topics, for this report.
func (l *Ledger) ReportExpecting(logs Logs, expected ...Expectation) *Report {
	if l == nil {
		return &Report{From: time.Now(), To: time.Now(), Limits: []string{"The audit was turned off."}, Unjudged: []string{"all records"}}
	}
	l.mu.Lock()
	d := l.draft()
	topics := l.collect(logs, d)
	sums := byTopic(l.expected)
	nodes := maps.Clone(l.nodes)
	outage := l.lastOutage
	disk := l.disk
	l.mu.Unlock()

	named := map[string][]*evidence{}
	for _, e := range topics {
		named[e.name] = append(named[e.name], e)
		for _, p := range e.partitions {
			e.inspect(p, nodes[p.leader.Broker], l.powerCut(p.id))
		}
		e.trace()
		e.unreadable()
		e.aborted()
		for _, p := range e.partitions {
			e.losses(p, disk)
			e.groups(p)
		}
	}
	d.breaches = append(d.breaches, l.promises(logs)...)
	l.compareReplicas(logs, d)
	l.blame(logs, d)
	maps.Copy(sums, byTopic(expected))
	for name, x := range sums {
		compare(x, append([]*evidence{{report: d, seed: l.seed}}, named[name]...), outage)
	}
	return d.finish()
}

// draft begins a report. The caller holds mu.
func (l *Ledger) draft() *draft {
	d := &draft{
		Report: &Report{From: l.from, To: time.Now(), Findings: []Finding{}, Timeline: l.timeline.since(0)},
		index:  map[findingKey]int{}, blamed: map[int64]Event{},
	}
	d.totals = maps.Clone(l.totals)
	d.expected = map[string]int64{}
	d.breaches = slices.Clone(l.breaches)
	for _, f := range l.violations {
		d.add(f)
	}
	if l.journal.overflowed {
		d.Omit("some failed requests", fmt.Sprintf("only %d MiB of them are remembered", keptBytes>>20))
	}
	if l.disk.text != "" {
		d.Omit("a failed disk", l.disk.text+", so it may have lost acknowledged records")
	}
	if l.merged {
		d.note("Many producers have written to one partition in turn: old records are not told apart by producer.")
	}
	for _, p := range l.partitions {
		if p.forgotReads > 0 && len(p.groups) > 0 {
			d.Omit("old reads of "+p.topic, "too many connections have read it")
		}
	}
	return d
}
