package audit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/note"
	"github.com/minikafka/minikafka/internal/audit/origin"
	"github.com/minikafka/minikafka/log"
)

// draft is a report while it is made.
type draft struct {
	*Report
	// index and failedIndex have the positions in Findings and in FailedSends.
	index, failedIndex map[findingKey]int
	blamed             map[int64]Event
	// breaches become findings or notes in [Ledger.blame].
	breaches []breach
	// textRoom is how many more bytes of keys and values may be copied.
	textRoom int
	// repeats has the topics in which a verdict may depend on an application's habit of sending equal records.
	repeats map[string]bool
}

func newDraft() *draft {
	return &draft{
		Report: &Report{
			Findings: []Finding{}, expired: map[string]bool{},
			totals: totals{}, expected: map[string]int64{}, sent: map[string]sendTotal{},
		},
		index: map[findingKey]int{}, failedIndex: map[findingKey]int{}, blamed: map[int64]Event{}, repeats: map[string]bool{},
	}
}

// clone returns a draft that shares nothing that changes.
func (d *draft) clone() *draft {
	c := newDraft()
	for _, f := range d.Findings {
		f.All = slices.Clone(f.All)
		f.Events = slices.Clone(f.Events)
		c.add(f)
	}
	c.breaches = slices.Clone(d.breaches)
	for _, n := range d.notes {
		c.addNote(n)
	}
	maps.Copy(c.expired, d.expired)
	maps.Copy(c.repeats, d.repeats)
	c.totals = maps.Clone(d.totals)
	maps.Copy(c.blamed, d.blamed)
	return c
}

// named returns the record of a finding, or nothing if its text is nil.
func (d *draft) named(t *text, offset, timestampMs int64) []Record {
	if t == nil {
		d.noteUnnamed()
		return nil
	}
	return []Record{t.record(offset, timestampMs)}
}

// namedBatch returns the records of a batch at an offset, or nothing if there is no room for them.
func (d *draft) namedBatch(b log.Batch, first int64) (all []Record) {
	if d.textRoom <= 0 && b.NumRecords > textsPromised {
		d.noteUnnamed()
		return nil
	}
	records, _ := log.Records(b, maxDecodedBytes) // A batch that is too large is only counted.
	for i := range records {
		r := reportRecord(&records[i], first+records[i].Offset-b.BaseOffset)
		d.textRoom -= textOverhead + len(r.Key) + len(r.Value)
		all = append(all, r)
	}
	return all
}

const unnamedRecords = "Some records are counted, but their keys and values are not remembered."

func (d *draft) noteUnnamed() { d.addNote(note.Note{Kind: note.Unnamed, Text: unnamedRecords}) }

// findingKey is what findings have in common that differ only in their records.
type findingKey struct {
	kind                        Kind
	topic, group, cause, remedy string
	partition                   int32
	producer                    Producer
}

// totals are the numbers of acknowledged records.
type totals map[source]int64

// source is a topic and the [Producer.identity] that writes to it. The zero Producer stands for all that had no room.
type source struct {
	topic    string
	producer Producer
}

// identity is what stays the same when a producer connects again, or gets a new id.
func (p *Producer) identity() Producer {
	kin := *p
	kin.Address = ""
	kin.ID = -1
	return kin
}

func (d *draft) count(o occurrence, acknowledged int64) {
	o.partition.provisional = true // Each report must correct its totals again.
	d.totals[source{o.partition.topic, o.producer.identity()}] += acknowledged
}

// add adds a finding, or its records to one with the same cause. It returns the sum, which is valid until the next call.
func (d *draft) add(f Finding, blamed ...Event) *Finding {
	sum := merge(&d.Findings, d.index, f)
	for _, e := range blamed {
		if e.Seq > 0 && !slices.Contains(sum.Events, e.Seq) {
			d.blamed[e.Seq] = e
			sum.Events = append(sum.Events, e.Seq)
		}
	}
	return sum
}

// addFailedSend is like [draft.add], for [Report.FailedSends].
func (d *draft) addFailedSend(f Finding) { merge(&d.FailedSends, d.failedIndex, f) }

// merge adds a finding to a list and its index, or its records to one with the same cause. It returns the sum.
func merge(all *[]Finding, index map[findingKey]int, f Finding) *Finding {
	key := findingKey{kind: f.Kind, topic: f.Topic, group: f.Group, cause: f.Cause, remedy: f.Remedy, partition: f.Partition}
	if f.Producer != nil {
		key.producer = *f.Producer
		key.producer.Address = ""
	}
	if i, known := index[key]; known {
		(*all)[i].join(&f)
	} else {
		index[key] = len(*all)
		f.Origins = maps.Clone(f.Origins)
		*all = append(*all, f)
	}
	return &(*all)[index[key]]
}

// addFrom is [draft.add] for a finding whose records have one origin.
func (d *draft) addFrom(from origin.Key, f Finding, blamed ...Event) *Finding {
	sum := d.add(f, blamed...)
	if sum.Origins == nil {
		sum.Origins = origin.Counts{}
	}
	sum.Origins[from] += max(f.Count, 1)
	return sum
}

// origin returns an origin in a partition: a rule, or the thing that number counts.
func (f *Finding) origin(id log.PartitionID, what string, number int64) origin.Key {
	return origin.Key{Topic: f.Topic, Partition: id, Group: f.Group, What: what, Number: number}
}

// asOrigin returns the origin of the records which were first sent in the attempt.
func (a *resolvedAttempt) asOrigin() origin.Key {
	return origin.Key{Topic: a.partition.topic, What: "attempt", Number: a.order}
}

func (f *Finding) join(other *Finding) {
	f.First, f.Last = min(f.First, other.First), max(f.Last, other.Last)
	f.Count += other.Count
	f.All = append(f.All, other.All...)
	f.Origins = f.Origins.Add(other.Origins)
	for _, line := range other.Seen { // Its records may have met other outages.
		if len(f.Seen) < seenShown && !slices.Contains(f.Seen, line) {
			f.Seen = append(slices.Clip(f.Seen), line)
		}
	}
	if other.Time.Before(f.Time) {
		f.Time = other.Time
	}
}

// complete sorts findings and their records, and completes their texts.
func complete(findings []Finding) {
	slices.SortStableFunc(findings, func(a, b Finding) int {
		return cmp.Or(
			cmp.Compare(slices.Index(Kinds(), a.Kind), slices.Index(Kinds(), b.Kind)),
			cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.First, b.First),
		)
	})
	for i := range findings {
		f := &findings[i]
		slices.SortStableFunc(f.All, func(a, b Record) int { return cmp.Compare(a.Offset, b.Offset) })
		slices.Sort(f.Events)
		f.Records = slices.Clone(f.All[:min(len(f.All), recordsShown)])
		f.Cause = strings.ToUpper(f.Cause[:1]) + f.Cause[1:]
	}
}

// finish completes the findings, totals and timeline of the report.
func (d *draft) finish() *Report {
	complete(d.Findings)
	complete(d.FailedSends)
	// The timeline is bounded, so it may have dropped events that findings blame. Only those are added again.
	for _, e := range d.Timeline {
		delete(d.blamed, e.Seq)
	}
	d.Timeline = slices.AppendSeq(d.Timeline, maps.Values(d.blamed))
	slices.SortFunc(d.Timeline, func(a, b Event) int { return cmp.Compare(a.Seq, b.Seq) })
	d.total()
	return d.Report
}

// total adds up the numbers of the topics, and sets Producers. The largest come first.
func (r *Report) total() {
	r.Acknowledged = 0
	r.Expected = 0
	r.ExpiredOnArrival = len(r.expired) > 0
	for _, n := range r.expected {
		r.Expected += n
	}
	all := map[Producer]*Total{}
	for from, n := range r.totals {
		r.Acknowledged += n
		if sum := all[from.producer]; sum != nil {
			sum.Acknowledged += n
		} else if from.producer != (Producer{}) {
			all[from.producer] = &Total{from.producer, n, map[Kind]int64{}}
		}
	}
	for _, f := range r.Findings {
		if f.Producer != nil && all[f.Producer.identity()] != nil {
			all[f.Producer.identity()].Findings[f.Kind] += f.Count
		}
	}
	r.Producers = nil
	for _, sum := range slices.SortedFunc(maps.Values(all), largestFirst) {
		r.Producers = append(r.Producers, *sum)
	}
}

func largestFirst(a, b *Total) int {
	order := cmp.Or(
		cmp.Compare(b.Acknowledged, a.Acknowledged), cmp.Compare(len(b.Findings), len(a.Findings)),
		cmp.Compare(a.Producer.ClientID, b.Producer.ClientID),
	)
	if order != 0 {
		return order // A description for each comparison would take too long with thousands of producers.
	}
	return cmp.Compare(a.Producer.describe(), b.Producer.describe())
}
