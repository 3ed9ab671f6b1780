package auditor

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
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

// remoteLogs are the [Logs] of a cluster that may refuse to describe a topic.
type remoteLogs interface {
	// HasUnseen reports whether a topic may have partitions that the ledger has not heard of.
	HasUnseen(topic string) bool
}

// Copy is a replica of a partition.
type Copy struct {
	Stopped bool // its broker
	Log     History
}

// Report compares the ledger with the logs.
func (l *Ledger) Report(logs Logs) *audit.Report { return l.ReportExpecting(logs) }

// ReportExpecting is [Ledger.Report] with expectations that replace those of their topics, for this report.
func (l *Ledger) ReportExpecting(logs Logs, expected ...Expectation) *audit.Report {
	if l == nil {
		r := &audit.Report{From: time.Now(), To: time.Now()}
		addNote(r, basis.Note{Text: "The audit was turned off.", Unjudged: "all records"})
		return r
	}
	if shared, ok := logs.(skipping); ok && shared.SkipsCleanTopics() {
		// An id of Sent that is missing may have gone to a clean topic. Only a second report, of all topics, can say so.
		if r := l.report(logs, expected, true); !r.Basis.NeedsAllTopics {
			return r
		}
	}
	return l.report(logs, expected, false)
}

func (l *Ledger) report(logs Logs, expected []Expectation, skipClean bool) *audit.Report {
	if l.twin != nil {
		return l.reportWithTwin(logs, expected, skipClean)
	}
	l.mu.Lock()
	s := l.snapshot(logs, expected, skipClean)
	l.mu.Unlock()
	return s.report(expected)
}

// snapshot is what a ledger knows when a report begins.
type snapshot struct {
	ledger   *Ledger
	logs     Logs
	draft    *draft
	topics   map[log.TopicID]*evidence
	expected []Expectation
	calls    map[string]sentCalls // by topic
	nodes    map[int32]outage
	disk     diskFailure
	backlog  audit.Event
	closed   map[string]time.Time
	clients  clientEvidence
	// skipsClean is set if topics lacks the clean ones.
	skipsClean bool
	version    int64 // see [Ledger.version]
}

// snapshot copies what a report needs. The caller holds mu.
func (l *Ledger) snapshot(logs Logs, expected []Expectation, skipClean bool) *snapshot {
	d := l.draft()
	version := l.version()
	topics := l.byTopic
	if skipClean {
		topics = l.topicsToJudge(expected)
	}
	return &snapshot{
		ledger: l, logs: logs, draft: d, topics: l.collect(topics, logs, d), expected: slices.Clone(l.expected),
		calls: snapshotCalls(slices.Concat(l.expected, expected)),
		nodes: maps.Clone(l.nodes), disk: l.disk, backlog: l.backlog, closed: maps.Clone(l.closedTopics),
		clients: l.clientEvidence(), skipsClean: skipClean, version: version,
	}
}

// report applies all rules. The expectations replace the ledger's for their topics. Topics and partitions are judged in order,
// because that decides the order of the notes, and which of several findings explains a missing record.
func (s *snapshot) report(expected []Expectation) *audit.Report {
	l, d := s.ledger, s.draft
	lacksCalls := func(x Expectation) bool { return x.Sent == nil }
	sums := byTopic(lists.Filter(s.expected, lacksCalls))
	maps.Copy(sums, byTopic(lists.Filter(expected, lacksCalls)))
	named := map[string][]*evidence{}
	byName := func(a, b *evidence) int { return cmp.Compare(a.name, b.name) }
	for _, e := range slices.SortedFunc(maps.Values(s.topics), byName) {
		if s.calls[e.name].Sent != nil {
			e.sources = map[namedRecord][]source{}
		}
		e.clientEvidence = s.clients
		named[e.name] = append(named[e.name], e)
		for _, p := range lists.ByKey(e.partitions) {
			e.inspect(p, s.nodes[p.leader.Broker], l.powerCut(p.id))
		}
		e.judge(s.disk)
		if _, isExpected := sums[e.name]; isExpected || s.calls[e.name].Sent != nil {
			e.unavailable()
		}
	}
	d.breaches = append(d.breaches, s.compareOffsets()...)
	s.compareReplicas()
	l.blame(s.logs, d)
	s.noteClean()
	for _, f := range d.Findings {
		d.Basis.Origins = d.Basis.Origins.Add(f.Basis.Origins)
	}
	topicsOf := func(x Expectation) []*evidence {
		// This entry has no partitions. It gives the rules a topic to report on, even if none of that name exists.
		none := &evidence{name: x.Topic, report: d, seed: l.seed, closed: s.closed[x.Topic].After(x.start.at), clientEvidence: s.clients}
		if logs, mayFail := s.logs.(remoteLogs); mayFail && logs.HasUnseen(x.Topic) {
			none.closed = true
		}
		return append([]*evidence{none}, named[x.Topic]...)
	}
	for _, x := range lists.ByKey(sums) {
		compare(x, topicsOf(x))
	}
	s.compareSent(named, topicsOf)
	d.nameBacklog(s.backlog)
	return d.finish()
}

// judge adds the findings about a topic's producers and consumers to the report. The steps correct the evidence for those
// that follow, so their order matters:
//
//  1. compareLog comes first, because it must see the attempts as their producers were answered.
//  2. trace looks in the log for the attempts without offsets, and finds those that a retry has made good.
//  3. unreadable and aborted need that to know which failed attempts were never stored.
//  4. losses leaves out the offsets for which trace has found another copy.
//  5. groups comes last, so that the worse findings get the room for keys and values first.
func (e *evidence) judge(disk diskFailure) {
	for _, p := range lists.ByKey(e.partitions) {
		e.compareLog(p)
	}
	e.trace()
	e.unreadable()
	e.aborted()
	for _, p := range lists.ByKey(e.partitions) {
		e.losses(p, disk)
	}
	for _, p := range lists.ByKey(e.partitions) {
		e.groups(p)
	}
}

// draft begins a report. The caller holds mu.
func (l *Ledger) draft() *draft {
	d := l.settled.clone()
	d.From = l.from
	d.To = time.Now()
	d.Timeline = l.timeline.since(0)
	d.textRoom = 2 * l.bounds.textBytes
	return d
}
