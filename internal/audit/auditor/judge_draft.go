package auditor

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// draft is a report while it is made.
type draft struct {
	*audit.Report
	// index and failedIndex have the positions in Findings and in FailedSends.
	index, failedIndex map[findingKey]int
	blamed             map[int64]audit.Event
	// breaches become findings or notes in [Ledger.blame].
	breaches []breach
	// textRoom is how many more bytes of keys and values may be copied.
	textRoom int
	// repeats has the topics in which a verdict may depend on an application's habit of sending equal records.
	repeats map[string]bool
	// uncounted are acknowledged records that the totals lack, because a map is cheaper to change. See [draft.updateTotals].
	uncounted map[basis.Source]int64
}

func newDraft() *draft {
	return &draft{
		Report: &audit.Report{
			Findings: []audit.Finding{},
			Basis: basis.Report[audit.Finding]{
				Totals: &basis.Totals{}, Expected: map[string]int64{}, Expired: map[string]bool{}, Sent: map[string]basis.SendTotal{},
			},
		},
		index: map[findingKey]int{}, failedIndex: map[findingKey]int{}, blamed: map[int64]audit.Event{}, repeats: map[string]bool{},
		uncounted: map[basis.Source]int64{},
	}
}

// clone returns a draft that shares nothing that changes.
func (d *draft) clone() *draft {
	c := newDraft()
	for _, f := range d.Findings {
		f.All = slices.Clone(f.All)
		c.add(f)
	}
	c.breaches = slices.Clone(d.breaches)
	for _, n := range d.Basis.Notes {
		addNote(c.Report, n)
	}
	maps.Copy(c.Basis.Expired, d.Basis.Expired)
	maps.Copy(c.repeats, d.repeats)
	d.updateTotals()
	c.Basis.Totals = d.Basis.Totals
	maps.Copy(c.blamed, d.blamed)
	return c
}

// named returns the record of a finding, or nothing if its text is nil.
func (d *draft) named(t *text, offset, timestampMs int64) []audit.Record {
	if t == nil {
		d.noteUnnamed()
		return nil
	}
	return []audit.Record{t.record(offset, timestampMs)}
}

// namedBatch returns the records of a batch at an offset, or nothing if there is no room for them.
func (d *draft) namedBatch(b log.Batch, first int64) (all []audit.Record) {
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

func (d *draft) noteUnnamed() {
	addNote(d.Report, basis.Note{Kind: basis.Unnamed, Text: unnamedRecords})
}

// findingKey is what findings have in common that differ only in their records.
type findingKey struct {
	kind                        audit.Kind
	topic, group, cause, remedy string
	partition                   int32
	producer                    audit.Producer
}

func (d *draft) updateTotals() {
	for from, n := range d.uncounted {
		d.Basis.Totals = d.Basis.Totals.Plus(from, n)
	}
	d.uncounted = map[basis.Source]int64{}
}

func (d *draft) count(o occurrence, acknowledged int64) {
	o.partition.provisional = true // Each report must correct its totals again.
	d.uncounted[sourceOf(o.partition.topic, o.producer)] += acknowledged
}

// add adds a finding, or its records to one with the same cause. It returns the sum, which is valid until the next call.
func (d *draft) add(f audit.Finding, blamed ...audit.Event) *audit.Finding {
	sum := merge(&d.Findings, d.index, f)
	for _, e := range blamed {
		if i, known := slices.BinarySearch(sum.Events, e.Seq); e.Seq > 0 && !known {
			d.blamed[e.Seq] = e
			sum.Events = slices.Insert(sum.Events, i, e.Seq)
		}
	}
	return sum
}

// take removes the findings of the topics that are wanted, and returns them by topic.
func (d *draft) take(wanted func(topic string) bool) map[string][]audit.Finding {
	all := d.Findings
	d.Findings = []audit.Finding{}
	clear(d.index)
	taken := map[string][]audit.Finding{}
	for _, f := range all {
		if wanted(f.Topic) {
			taken[f.Topic] = append(taken[f.Topic], f)
		} else {
			d.add(f)
		}
	}
	return taken
}

// addFailedSend is like [draft.add], for [basis.Report.FailedSends].
func (d *draft) addFailedSend(f audit.Finding) { merge(&d.Basis.FailedSends, d.failedIndex, f) }

// merge adds a finding to a list and its index, or its records to one with the same cause. It returns the sum.
func merge(all *[]audit.Finding, index map[findingKey]int, f audit.Finding) *audit.Finding {
	key := findingKey{kind: f.Kind, topic: f.Topic, group: f.Group, cause: f.Cause, remedy: f.Remedy, partition: f.Partition}
	if f.Producer != nil {
		key.producer = *f.Producer
		key.producer.Address = ""
	}
	if i, known := index[key]; known {
		joinFindings(&(*all)[i], &f)
	} else {
		index[key] = len(*all)
		f.Basis.Origins = maps.Clone(f.Basis.Origins)
		f.Events = slices.Sorted(slices.Values(f.Events))
		*all = append(*all, f)
	}
	return &(*all)[index[key]]
}

// addFrom is [draft.add] for a finding whose records have one origin.
func (d *draft) addFrom(from basis.Origin, f audit.Finding, blamed ...audit.Event) {
	sum := d.add(f, blamed...)
	if sum.Basis.Origins == nil {
		sum.Basis.Origins = basis.Origins{}
	}
	sum.Basis.Origins[from] += max(f.Count, 1)
}

// originOf returns an origin in a partition: a rule, or the thing that number counts.
func originOf(f *audit.Finding, id log.PartitionID, what string, number int64) basis.Origin {
	return basis.Origin{Topic: f.Topic, Partition: id, Group: f.Group, What: what, Number: number}
}

// asOrigin returns the origin of the records which were first sent in the attempt.
func (a *resolvedAttempt) asOrigin() basis.Origin {
	return basis.Origin{Topic: a.partition.topic, What: "attempt", Number: a.order}
}

// epochOrigin returns the origin of the records that the partition has lost from a leader epoch.
func (p *partitionEvidence) epochOrigin(epoch int32) basis.Origin {
	return basis.Origin{Topic: p.topic, Partition: p.id, What: "epoch", Number: int64(epoch)}
}

func joinFindings(f, other *audit.Finding) {
	f.First, f.Last = min(f.First, other.First), max(f.Last, other.Last)
	f.Count += other.Count
	f.All = append(f.All, other.All...)
	f.Basis.Origins = f.Basis.Origins.Add(other.Basis.Origins)
	if f.Basis.Replaced == nil { // Otherwise both are parts of one finding, and share it.
		f.Basis.Replaced = other.Basis.Replaced
	}
	f.Basis.Identified += other.Basis.Identified
	f.Basis.Promised = append(f.Basis.Promised, other.Basis.Promised...)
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
func complete(findings []audit.Finding) {
	slices.SortStableFunc(findings, func(a, b audit.Finding) int {
		return cmp.Or(
			cmp.Compare(slices.Index(audit.Kinds(), a.Kind), slices.Index(audit.Kinds(), b.Kind)),
			cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.First, b.First),
		)
	})
	for i := range findings {
		f := &findings[i]
		slices.SortStableFunc(f.All, func(a, b audit.Record) int { return cmp.Compare(a.Offset, b.Offset) })
		f.Records = slices.Clone(f.All[:min(len(f.All), recordsShown)])
		f.Cause = strings.ToUpper(f.Cause[:1]) + f.Cause[1:]
	}
}

// finish completes the findings, totals and timeline of the report.
func (d *draft) finish() *audit.Report {
	complete(d.Findings)
	complete(d.Basis.FailedSends)
	// The timeline is bounded, so it may have dropped events that findings blame. Only those are added again.
	bySeq := func(a, b audit.Event) int { return cmp.Compare(a.Seq, b.Seq) }
	for _, e := range lists.ByKey(d.blamed) {
		if i, isKept := slices.BinarySearchFunc(d.Timeline, e, bySeq); !isKept {
			d.Timeline = slices.Insert(d.Timeline, i, e)
		}
	}
	d.updateTotals()
	d.Recount()
	return d.Report
}

// namedRecord is a record as a finding names it. Records that were never stored look alike if they differ only in their
// headers, or in the part that the text leaves out.
type namedRecord struct {
	audit.Record
	kind      audit.Kind // [audit.Lost] also stands for [audit.ReadThenLost]
	partition int32
}

// source is the occurrence behind a record of a finding, and the origin under which the finding counts it.
type source struct {
	occurrence
	origin basis.Origin
}

// noteSource remembers the source of a record of a finding, if the topic has calls of Sent.
func (e *evidence) noteSource(kind audit.Kind, partition int32, s source, named ...audit.Record) {
	if e.sources == nil || !s.hasBatch() {
		return
	}
	for _, r := range named {
		key := namedRecord{r, kind, partition}
		e.sources[key] = append(e.sources[key], s)
	}
}

// textsPromised is how many records of a topic get their texts even if other topics have used up the room.
const textsPromised = 100

// setTexts sets the texts of records while the report has room for them. It decodes each batch once.
func (e *evidence) setTexts(wanted []occurrence) {
	var attempts []*resolvedAttempt
	unnamed := map[*resolvedAttempt][]*record{}
	for _, o := range wanted {
		if o.text != nil || !o.hasBatch() {
			continue
		}
		if unnamed[o.resolvedAttempt] == nil {
			attempts = append(attempts, o.resolvedAttempt)
		}
		unnamed[o.resolvedAttempt] = append(unnamed[o.resolvedAttempt], o.record)
	}
	for _, a := range attempts {
		var records []log.Record
		for _, r := range unnamed[a] {
			if e.report.textRoom <= 0 && e.texts >= textsPromised {
				return
			}
			if records == nil {
				records = a.records()
			}
			r.text = textOf(&records[r.index])
			e.report.textRoom -= r.text.size()
			e.texts++
		}
	}
}
