package audit

import (
	"cmp"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/sent"
	"github.com/minikafka/minikafka/log"
)

// This file replaces what the other rules have found about records with an id by what the calls of Sent show. A record is
// then reported once, under its id, and with the cause that the other rules know.

// decidedBySent are the kinds of findings that the calls of Sent decide.
var decidedBySent = []Kind{ReadThenLost, Lost, Abandoned, Duplicated, Reordered, UnknownStored}

// keepWhole remembers the record behind a text if the topic has calls of Sent. The id may be in a header, or in the part
// that the text leaves out.
func (e *evidence) keepWhole(t *text, r *log.Record) {
	if e.wholeRecords != nil {
		key := t.record(-1, r.Timestamp)
		e.wholeRecords[key] = append(e.wholeRecords[key], r)
	}
}

// auditedRecord is a record of a finding of the other rules.
type auditedRecord struct {
	finding *Finding
	Record
}

// auditedRecords are the findings of the other rules, sorted by what is known of their ids.
type auditedRecords struct {
	byID map[sent.Number][]auditedRecord
	// unknown has the records that may have an id, but whose contents are not remembered, or only in part.
	unknown []*Finding
	// others is what Sent does not decide.
	others []Finding
	// passed counts the whole records behind a text that a kind of finding has used, or is not true of.
	passed map[textOfKind]int
}

type textOfKind struct {
	Record
	kind Kind
}

// identifyFindings finds the ids of the records that the report has so far. It does not change the report.
func (c *sentCheck) identifyFindings() *auditedRecords {
	a := &auditedRecords{byID: map[sent.Number][]auditedRecord{}, passed: map[textOfKind]int{}}
	for _, f := range c.report.Findings {
		if f.Topic != c.topic || !slices.Contains(decidedBySent, f.Kind) {
			a.others = append(a.others, f)
			continue
		}
		var others, unknown []Record
		for _, r := range f.All {
			if c.isOld(&f, r) {
				others = append(others, r)
				continue
			}
			numbers, certain := c.identify(f.Kind, r, a)
			for _, number := range numbers {
				c.Visible = true
				a.byID[number] = append(a.byID[number], auditedRecord{&f, r})
			}
			switch {
			case len(numbers) > 0:
			case certain:
				others = append(others, r)
			default:
				unknown = append(unknown, r)
			}
		}
		unnamed := f.Count - int64(len(f.All))
		if f.Time.Before(c.start.at) {
			a.others = append(a.others, f.part(others, unnamed))
			unnamed = 0
		} else {
			a.others = append(a.others, f.part(others, 0))
		}
		a.unknown = append(a.unknown, new(f.part(unknown, unnamed)))
	}
	return a
}

// part returns a finding with some of its records, and a number of those that it does not name.
func (f Finding) part(named []Record, unnamed int64) Finding {
	count := int64(len(named)) + unnamed
	if count < f.Count && unnamed == 0 && count > 0 {
		byOffset := func(a, b Record) int { return cmp.Compare(a.Offset, b.Offset) }
		f.First = slices.MinFunc(named, byOffset).Offset
		if f.Kind != Duplicated { // Its records have the offsets of their first copies.
			f.Last = slices.MaxFunc(named, byOffset).Offset
		}
	}
	f.All = named
	f.Count = count
	f.Events = slices.Clone(f.Events)
	return f
}

// isOld reports whether a record of a finding was sent by an earlier test.
func (c *sentCheck) isOld(f *Finding, r Record) bool {
	if !r.Time.Before(c.start.at.Truncate(time.Millisecond)) {
		return false
	}
	for _, e := range c.topics {
		if p := e.partitions[f.Partition]; p != nil && r.Offset >= 0 && r.Offset < c.start.ends[p.id].offset {
			return true
		}
	}
	return f.Time.Before(c.start.at)
}

// identify returns the ids of a record of a finding. If it finds none, certain says whether it has seen the whole record.
func (c *sentCheck) identify(kind Kind, r Record, known *auditedRecords) (numbers []sent.Number, certain bool) {
	r.Offset = -1
	var alike []*log.Record
	for _, e := range c.topics {
		if len(alike) == 0 {
			alike = e.wholeRecords[r]
		}
	}
	if len(alike) == 0 {
		return c.Find(&log.Record{Key: []byte(r.Key), Value: []byte(r.Value)}), false
	}
	// Records that differ only in their headers, or at their ends, look alike. Take one that the finding is true of.
	fits := func(number sent.Number) bool {
		taken := slices.ContainsFunc(known.byID[number], func(other auditedRecord) bool { return other.finding.Kind == kind })
		return !taken && agrees(kind, &c.IDs[number])
	}
	for key := (textOfKind{r, kind}); known.passed[key] < len(alike); {
		numbers := c.Find(alike[known.passed[key]])
		known.passed[key]++
		if slices.ContainsFunc(numbers, fits) {
			return numbers, true
		}
	}
	return c.Find(alike[0]), true
}

// agrees reports whether the copies of an id are what a kind of finding says.
func agrees(kind Kind, id *sent.ID) bool {
	switch kind {
	case Lost, ReadThenLost:
		return id.Lost()
	case Abandoned:
		return id.Copies == 0
	case Duplicated:
		return id.Duplicated()
	default:
		return id.Copies > 0
	}
}

// take returns the finding of one of some kinds about an id, the first kind first. It returns false if there is none.
func (a *auditedRecords) take(number sent.Number, kinds ...Kind) (auditedRecord, bool) {
	for _, kind := range kinds {
		for _, r := range a.byID[number] {
			if r.finding.Kind == kind {
				return r, true
			}
		}
	}
	return auditedRecord{}, false
}

// takeAny is like take, but falls back on a record whose id is unknown, so that the two are not counted as two records.
func (a *auditedRecords) takeAny(number sent.Number, kinds ...Kind) (auditedRecord, bool) {
	if r, found := a.take(number, kinds...); found {
		return r, true
	}
	for _, kind := range kinds {
		for _, f := range a.unknown {
			if f.Kind == kind && f.Count > 0 {
				f.Count--
				f.All = f.All[:min(int64(len(f.All)), f.Count)]
				return auditedRecord{f, Record{Offset: -1}}, true
			}
		}
	}
	return auditedRecord{}, false
}

// replaceFindings makes the findings of the report anew.
func (c *sentCheck) replaceFindings(audited *auditedRecords, outage Event) {
	c.report.Findings = []Finding{}
	clear(c.report.index)
	audited.unknown = slices.DeleteFunc(audited.unknown, func(f *Finding) bool { return f.Count == 0 })
	c.noteUnknown(audited.unknown)
	unsent := c.unsent(outage)
	for i := range c.IDs {
		number, id := sent.Number(i), &c.IDs[i]
		switch {
		case c.isLost(number):
			c.reportLost(number, audited, unsent)
		case id.Duplicated():
			c.reportDuplicated(number, audited)
		case id.Reordered:
			c.reportReordered(number, audited)
		default:
			c.keepUnrefuted(number, audited)
		}
	}
	c.keepOthers(audited)
}

// keepOthers puts the findings back that the calls do not decide.
func (c *sentCheck) keepOthers(audited *auditedRecords) {
	for _, f := range audited.unknown {
		// If all records in the log have an id, those that are not remembered have one too, and are judged by now.
		judged := c.whole && c.Visible && c.Strangers == 0 && (f.Kind != Reordered || !c.sequential)
		if !judged {
			audited.others = append(audited.others, *f)
		}
	}
	for _, f := range audited.others {
		if f.Count > 0 || !slices.Contains(decidedBySent, f.Kind) {
			c.report.add(f)
		}
	}
}

// noteUnknown says if records may or may not have had an id. The log shows that only for the records that it has.
func (c *sentCheck) noteUnknown(unknown []*Finding) {
	isGone := func(f *Finding) bool { return f.Kind == Lost || f.Kind == ReadThenLost || f.Kind == Abandoned }
	if slices.ContainsFunc(unknown, isGone) {
		c.report.Omit("records of "+c.topic+" without an id", "some records that are not in the log are too old to tell whether they had one")
	}
}

// keepUnrefuted keeps the findings about an id that its calls and its copies do not rule out.
func (c *sentCheck) keepUnrefuted(number sent.Number, audited *auditedRecords) {
	if len(audited.byID[number]) == 0 {
		return
	}
	id := &c.IDs[number]
	var kinds []Kind
	if id.Copies < id.Successes {
		kinds = append(kinds, ReadThenLost, Lost)
	}
	if !c.whole && id.Successes > 0 {
		kinds = append(kinds, Abandoned)
	}
	if !c.whole {
		kinds = append(kinds, Duplicated)
	}
	if id.Successes > 0 && c.sequential {
		kinds = append(kinds, Reordered)
	}
	if r, found := audited.take(number, kinds...); found {
		c.add(r.finding.Kind, id, *r.finding, r.Offset, r.Offset)
	}
}

// add reports an id with the cause, the remedy, the partition and the producer of another finding.
func (c *sentCheck) add(kind Kind, id *sent.ID, f Finding, first, last int64) {
	called := c.Time(id)
	f.Kind = kind
	f.Topic = c.topic
	f.First = first
	f.Last = last
	f.Count = 1
	f.Origins = nil // The calls end with their test.
	f.All = []Record{{Offset: first, Time: called, Value: id.Text}}
	f.Events = slices.Clone(f.Events)
	if f.Time.IsZero() {
		f.Time = called
	}
	c.report.add(f)
}

func (c *sentCheck) reportLost(number sent.Number, audited *auditedRecords, unsent Finding) {
	id := &c.IDs[number]
	if c.uncommitted[number] {
		open := Finding{Partition: -1, Cause: "the send was reported as successful, but its transaction has not been committed"}
		open.setRemedy(phrase("reporting success only after the commit has succeeded"))
		c.add(Lost, id, open, -1, -1)
		return
	}
	r, found := audited.takeAny(number, ReadThenLost, Lost, Abandoned)
	switch {
	case !found:
		c.add(Lost, id, unsent, -1, -1)
	case r.finding.Kind == Abandoned:
		c.add(Lost, id, reportedAsSuccess(*r.finding), r.Offset, r.Offset)
	default:
		c.add(r.finding.Kind, id, *r.finding, r.Offset, r.Offset)
	}
}

// reportedAsSuccess adds to a finding about records that were not stored that the code under test has not said so.
func reportedAsSuccess(f Finding) Finding {
	f.Cause = "the send was reported as successful, but " + f.Cause
	if !f.Producer.asksForNoAcks() { // That producer gets no result.
		f.Remedy = list(", or ", "waiting for the result of each send and passing on its error", f.Remedy)
	}
	return f
}

// unsent returns the cause of lost ids that no other finding explains.
func (c *sentCheck) unsent(outage Event) Finding {
	topic := c.topics[len(c.topics)-1]
	producer := topic.latestProducer(c.start.at)
	f := *topic.unsent(c.start.at, outage)
	if producer != nil && producer.Transactional && !f.ClientRefused {
		f = Finding{Partition: -1, Cause: "the transaction was aborted, or the records never reached a broker"}
	}
	return reportedAsSuccess(f)
}

func (c *sentCheck) reportDuplicated(number sent.Number, audited *auditedRecords) {
	id := &c.IDs[number]
	var f Finding
	if r, found := audited.takeAny(number, Duplicated); found {
		f = *r.finding
	} else if r, found := audited.take(number, UnknownStored); found {
		f = *r.finding
		f.Cause += ", and the id was sent again in another record"
	} else {
		f.Producer = c.producerAt(id.Partition, id.First)
		f.Cause = "more records contain the id than sends have succeeded: the client or the application has sent it again, " +
			"or the id is also a part of other records"
		f.setRemedy(joinRemedies(", and ", f.Producer.withIdempotence(), phrase("one record for each id")))
	}
	f.Partition = id.Partition
	c.add(Duplicated, id, f, id.First, id.Last)
}

func (c *sentCheck) reportReordered(number sent.Number, audited *auditedRecords) {
	id := &c.IDs[number]
	var f Finding
	if r, found := audited.takeAny(number, Reordered); found {
		f = *r.finding
	} else {
		f.Producer = c.producerAt(id.Partition, id.First)
		f.Cause = "the records were stored after records that the same caller has sent later"
		f.setRemedy(joinRemedies(", or ", f.Producer.withIdempotence(), phrase("waiting for the result of each send before the next one")))
	}
	f.Partition = id.Partition
	c.add(Reordered, id, f, id.First, id.First)
}
