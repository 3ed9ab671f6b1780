package auditor

import (
	"cmp"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file finds the ids of the records that the other rules have reported.

// comparedWithSent are the kinds of findings that the calls of Sent can change.
var comparedWithSent = []audit.Kind{audit.ReadThenLost, audit.Lost, audit.Abandoned, audit.Duplicated, audit.Reordered, audit.UnknownStored}

// auditedRecord is a record of a finding of the other rules.
type auditedRecord struct {
	finding *audit.Finding
	audit.Record
	ids []sent.Number
	// source is nil if only the beginning of the record is remembered.
	source *source
}

// auditedRecords are the findings of the other rules, sorted by what is known of their ids.
type auditedRecords struct {
	byID map[sent.Number][]*auditedRecord
	// lost are those among them that were acknowledged, and are gone.
	lost []*auditedRecord
	// uncommitted are no findings of the other rules, because their producers have not asked for a commit.
	uncommitted map[sent.Number][]*auditedRecord
	// forgotTransactions is set if the journal may lack some of those.
	forgotTransactions bool
	// unknown has the records that may have an id, but whose contents are not remembered, or only in part.
	unknown []*audit.Finding
	// others is what has no id, or is of another kind.
	others []audit.Finding
}

// identifyFindings finds the ids of the records that the other rules have reported. It does not change the report.
func (c *sentCheck) identifyFindings() *auditedRecords {
	a := &auditedRecords{byID: map[sent.Number][]*auditedRecord{}, uncommitted: map[sent.Number][]*auditedRecord{}}
	decoded := map[*resolvedAttempt][]log.Record{}
	for _, f := range c.findings {
		if !slices.Contains(comparedWithSent, f.Kind) {
			a.others = append(a.others, f)
			continue
		}
		var others, unknown []audit.Record
		f.Basis.Replaced = basis.Origins{}
		for _, r := range f.All {
			if c.isOld(&f, r) {
				others = append(others, r)
				continue
			}
			switch identified := c.identify(&f, r, decoded); {
			case len(identified.ids) > 0:
				c.noteAudited(a, identified)
				if identified.source != nil {
					f.Basis.Replaced[identified.source.origin]++
				}
			case identified.source != nil:
				others = append(others, r)
			default:
				unknown = append(unknown, r)
			}
		}
		unnamed := f.Count - int64(len(f.All))
		if f.Time.Before(c.start.at) {
			a.others = append(a.others, partOf(f, others, unnamed))
			unnamed = 0
		} else {
			a.others = append(a.others, partOf(f, others, 0))
		}
		a.unknown = append(a.unknown, new(partOf(f, unknown, unnamed)))
	}
	for _, e := range c.topics {
		c.identifyUncommitted(e, a)
	}
	return a
}

// identifyUncommitted adds the records of the transactions that are open, or that their producers have aborted. Equal ones count once.
func (c *sentCheck) identifyUncommitted(e *evidence, all *auditedRecords) {
	for _, p := range e.partitions {
		hadTransactions := len(p.transactional) > 0 || (p.lastProducer != nil && p.lastProducer.Transactional)
		all.forgotTransactions = all.forgotTransactions || (hadTransactions && !p.forgotAt.IsZero())
	}
	seen := map[uint64]bool{}
	for _, a := range e.attempts {
		if !a.uncommitted || (a.commit != nil && !a.unstable) || !a.hasBatch() || a.arrivedAt.Before(c.start.at) {
			continue
		}
		f := audit.Finding{Partition: a.partition.id.Partition, Producer: a.producer, Cause: "its transaction has not been committed"}
		c.noteUnacknowledged(&f)
		setRemedy(&f, advice.Do("Report success only after the commit has succeeded."))
		f.Events = lists.Map(a.events, func(e audit.Event) int64 { return e.Seq })
		a.decode(e.seed)
		records := a.records()
		for o := range a.occurrences {
			if !seen[o.hash] {
				seen[o.hash] = true
				c.noteUncommittedRecord(all, &f, o, &records[o.index])
			}
		}
	}
}

func (c *sentCheck) noteUncommittedRecord(all *auditedRecords, f *audit.Finding, o occurrence, whole *log.Record) {
	for _, number := range c.Find(whole) {
		c.Visible = true
		c.noteUndelivered(number)
		all.uncommitted[number] = append(all.uncommitted[number], &auditedRecord{finding: f, Record: reportRecord(whole, -1), source: &source{occurrence: o}})
	}
}

// partOf returns a finding with some of its records, and a number of those that it does not name.
func partOf(f audit.Finding, named []audit.Record, unnamed int64) audit.Finding {
	count := int64(len(named)) + unnamed
	if count < f.Count && unnamed == 0 && count > 0 {
		byOffset := func(a, b audit.Record) int { return cmp.Compare(a.Offset, b.Offset) }
		f.First = slices.MinFunc(named, byOffset).Offset
		if f.Kind != audit.Duplicated { // Its records have the offsets of their first copies.
			f.Last = slices.MaxFunc(named, byOffset).Offset
		}
	}
	f.All = named
	f.Count = count
	return f
}

// isOld reports whether a record of a finding was sent by an earlier test.
func (c *sentCheck) isOld(f *audit.Finding, r audit.Record) bool {
	if !r.Time.Before(c.start.at.Truncate(time.Millisecond)) {
		return false
	}
	for _, e := range c.topics {
		if p := e.partitions[f.Partition]; p != nil && r.Offset >= 0 && r.Offset < c.start.end(p.id).offset {
			return true
		}
	}
	return f.Time.Before(c.start.at)
}

// identify finds the ids of a record of a finding. decoded keeps the batches for further calls.
func (c *sentCheck) identify(f *audit.Finding, r audit.Record, decoded map[*resolvedAttempt][]log.Record) *auditedRecord {
	whole := &log.Record{Key: []byte(r.Key), Value: []byte(r.Value)}
	o := c.takeSource(f, r)
	if o != nil {
		if decoded[o.resolvedAttempt] == nil {
			decoded[o.resolvedAttempt] = o.records()
		}
		whole = &decoded[o.resolvedAttempt][o.index]
	}
	return &auditedRecord{finding: f, Record: r, ids: slices.Clone(c.Find(whole)), source: o}
}

// takeSource returns each of the sources that look like a record once, and then nil.
func (c *sentCheck) takeSource(f *audit.Finding, r audit.Record) *source {
	key := namedRecord{r, f.Kind, f.Partition}
	if f.IsLoss() {
		key.kind = audit.Lost
	}
	for _, e := range c.topics {
		if alike := e.sources[key]; len(alike) > 0 {
			e.sources[key] = alike[1:]
			return &alike[0]
		}
	}
	return nil
}

func (c *sentCheck) noteAudited(all *auditedRecords, r *auditedRecord) {
	c.Visible = true
	if r.finding.IsLoss() {
		all.lost = append(all.lost, r)
	}
	for _, number := range r.ids {
		all.byID[number] = append(all.byID[number], r)
		if producer := r.finding.Producer; producer == nil || !seeds(producer) {
			c.noteUndelivered(number)
		}
	}
}

// noteUndelivered notes a client's record that may not have arrived. After an error, the test may have sent it again itself.
func (c *sentCheck) noteUndelivered(number sent.Number) {
	if id := &c.IDs[number]; id.Failures == 0 || id.Successes == 0 {
		id.FromClient = true
	}
}

// ofKind returns the records with an id that have a kind of finding.
func (a *auditedRecords) ofKind(number sent.Number, kind audit.Kind) []*auditedRecord {
	return slices.DeleteFunc(slices.Clone(a.byID[number]), func(r *auditedRecord) bool { return r.finding.Kind != kind })
}

// first returns the first result of ofKind, or nil.
func (a *auditedRecords) first(number sent.Number, kind audit.Kind) *auditedRecord {
	if all := a.ofKind(number, kind); len(all) > 0 {
		return all[0]
	}
	return nil
}

// firstOrUnknown is like first, but falls back on takeUnknown.
func (a *auditedRecords) firstOrUnknown(number sent.Number, kind audit.Kind) *auditedRecord {
	if r := a.first(number, kind); r != nil {
		return r
	}
	return a.takeUnknown(kind)
}

// takeUnknown removes a record whose id is unknown, so that it is not counted beside the id that it may have. It prefers
// the first kind, and returns nil if there is no such record.
func (a *auditedRecords) takeUnknown(kinds ...audit.Kind) *auditedRecord {
	for _, kind := range kinds {
		for _, f := range a.unknown {
			if f.Kind == kind && f.Count > 0 {
				f.Count--
				f.All = f.All[:min(int64(len(f.All)), f.Count)]
				return &auditedRecord{finding: f, Record: audit.Record{Offset: -1}}
			}
		}
	}
	return nil
}
