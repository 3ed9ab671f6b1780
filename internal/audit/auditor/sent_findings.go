package auditor

import (
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file combines the calls of Sent with what the other rules have found about records with an id. A record is
// then reported once, under its id, and with the cause that the other rules know. The rules for losses are in sent_losses.go.

// replaceFindings makes the findings of the topic anew.
func (c *sentCheck) replaceFindings() {
	audited := c.audited
	audited.unknown = slices.DeleteFunc(audited.unknown, func(f *audit.Finding) bool { return f.Count == 0 })
	c.noteUnknown(audited.unknown)
	c.reportLosses()
	differingCopies, equalCopies := sync.OnceValue(c.differingCopies), sync.OnceValue(c.equalCopies)
	for i := range c.IDs {
		number, id := sent.Number(i), &c.IDs[i]
		switch {
		case id.Duplicated():
			c.reportDuplicated(number, audited, differingCopies, id.Successes > 0 && equalCopies()[number] > id.Successes)
		case id.Reordered && audited.first(number, audit.Duplicated) == nil: // Otherwise the log has only the second copy left.
			c.reportReordered(number, audited)
		default:
			c.keepUnrefuted(number, audited)
		}
		if id.Successes == 0 {
			c.reportFailed(number, audited)
		}
	}
	c.keepOthers(audited)
}

// keepOthers puts the findings back that the calls do not decide.
func (c *sentCheck) keepOthers(audited *auditedRecords) {
	excuses := c.unexplainedFailures(audited)
	for _, f := range audited.unknown {
		// If all records in the log have an id, those that are not remembered have one too, and are judged by now.
		judged := c.whole && c.Visible && c.Strangers == 0 && (f.Kind != audit.Reordered || !c.sequential || c.IsDriven())
		switch {
		case !judged:
			audited.others = append(audited.others, *f)
		case f.IsLoss() && !c.topics[len(c.topics)-1].outside: // A proxy may count too many lost offsets.
			excused := min(excuses, f.Count) // Only an error excuses a lost offset.
			excuses -= excused
			f.Count -= excused
			f.All = f.All[:min(int64(len(f.All)), f.Count)]
			audited.others = append(audited.others, *f)
		}
	}
	for _, f := range audited.others {
		if f.Count > 0 || !slices.Contains(comparedWithSent, f.Kind) {
			c.report.add(f)
		}
	}
}

// unexplainedFailures counts the calls with an error whose records are neither in the log, nor in a finding with their id,
// nor abandoned.
func (c *sentCheck) unexplainedFailures(audited *auditedRecords) (count int64) {
	for number := range sent.Number(len(c.IDs)) {
		id := &c.IDs[number]
		gone := lists.Filter(audited.byID[number], func(r *auditedRecord) bool { return isGone(r.finding) })
		count += int64(max(min(id.Failures, id.Failures+id.Successes-c.stored(number)-int32(len(gone))), 0))
	}
	for _, f := range audited.unknown {
		if f.Kind == audit.Abandoned {
			count -= f.Count
		}
	}
	return max(count, 0)
}

func isGone(f *audit.Finding) bool { return f.IsLoss() || f.Kind == audit.Abandoned }

// noteUnknown says if records may or may not have had an id. The log shows that only for the records that it has.
func (c *sentCheck) noteUnknown(unknown []*audit.Finding) {
	if slices.ContainsFunc(unknown, isGone) {
		c.report.omit(c.topic, needAttempts, "records of "+c.topic+" without an id",
			"some records that are not in the log are too old to tell whether they had one")
	}
}

// keepUnrefuted keeps a duplicate or a reordering that the calls and the copies of its id do not rule out.
func (c *sentCheck) keepUnrefuted(number sent.Number, audited *auditedRecords) {
	id := &c.IDs[number]
	if r := audited.first(number, audit.Duplicated); r != nil && !c.whole {
		c.add(audit.Duplicated, id, promisedIf(id.Successes == 1, *r.finding, r.Offset), r.Offset, r.Offset)
	} else if r := audited.first(number, audit.Reordered); r != nil && id.Successes > 0 && c.sequential && !c.refutesReordering(id, r) {
		c.add(audit.Reordered, id, *r.finding, r.Offset, r.Offset)
	}
}

// refutesReordering reports whether the log has the order of the calls, and nothing but a timestamp says that the sends had
// another one. The application may have chosen that timestamp.
func (c *sentCheck) refutesReordering(id *sent.ID, r *auditedRecord) bool {
	isLateByTimestamp := r.source != nil && r.source.partition.lateByTimestamp[r.Offset]
	return id.Behind == 0 && (isLateByTimestamp || (c.IsDriven() && c.whole))
}

// promisedIf marks a finding about one id as a broken promise of its send, if a condition holds.
func promisedIf(condition bool, f audit.Finding, offset int64) audit.Finding {
	if condition {
		f.Basis.Promised = []int64{offset}
	}
	return f
}

// add reports an id with the cause, the remedy, the partition and the producer of another finding.
func (c *sentCheck) add(kind audit.Kind, id *sent.ID, f audit.Finding, first, last int64) {
	c.report.add(c.findingOf(kind, id, f, first, last))
}

// addGone is [sentCheck.add] for a record that is not in the log. It keeps its key and value, if a broker has seen them.
func (c *sentCheck) addGone(kind audit.Kind, id *sent.ID, f audit.Finding, r audit.Record) {
	f = c.findingOf(kind, id, f, r.Offset, r.Offset)
	if r != (audit.Record{Offset: -1}) {
		f.All[0].Key = r.Key
		f.All[0].Value = r.Value
		f.All[0].Tombstone = r.Tombstone
	}
	c.report.add(f)
}

// findingOf returns the finding that [sentCheck.add] reports.
func (c *sentCheck) findingOf(kind audit.Kind, id *sent.ID, f audit.Finding, first, last int64) audit.Finding {
	called := c.Time(id)
	f.Kind = kind
	f.Topic = c.topic
	f.Site = c.Site(id)
	f.First = first
	f.Last = last
	f.Count = 1
	f.Basis.Identified = 1
	f.Basis.Origins = nil // The calls end with their test.
	f.Basis.Replaced = nil
	f.All = []audit.Record{{Offset: first, Time: called, Value: id.Text, ID: id.Text}}
	if f.Time.IsZero() {
		f.Time = called
	}
	return f
}

// noteUnacknowledged marks a loss of records that only their calls have promised.
func (c *sentCheck) noteUnacknowledged(f *audit.Finding) {
	f.Basis.IsUnacknowledged = true
	if !c.IsDriven() { // In a producer test, a send without any result counts as successful too.
		f.Cause = "the send was reported as successful, but " + f.Cause
	}
}

// reportedAsSuccess adds to a finding about a request that has failed that the code under test has not said so.
func (c *sentCheck) reportedAsSuccess(f audit.Finding) audit.Finding {
	c.noteUnacknowledged(&f)
	if !asksForNoAcks(f.Producer) { // That producer gets no result.
		splitCalls := advice.OnePartition.If(advice.Libraries[f.Basis.Library].ResendsCalls && !f.ClientRefused)
		obvious := handleError(f.Basis.Response.ErrorCode).If(c.IsDriven()) // A producer test has said so in the story of its run.
		setRemedyIn(&f, f.Basis.Library, advice.Join(advice.ReturnErrors, splitCalls, f.Basis.Steps.Without(obvious), advice.SuspectLibrary))
	}
	return f
}

// unsent returns the cause of lost ids that no other finding explains. They were sent around some outages.
func (c *sentCheck) unsent(outages []outage) audit.Finding {
	topic := c.topics[len(c.topics)-1]
	producer := topic.latestProducer(c.start.at)
	f := *topic.unsent(c.start.at, c.report.To, outages)
	if f.ClientRefused {
		return c.reportedAsSuccess(f)
	}
	if producer != nil && producer.Transactional {
		f.Cause = "no committed transaction has the records"
		setRemedyIn(&f, f.Basis.Library, advice.Join(advice.Unsent, f.Basis.Steps))
	}
	c.noteUnacknowledged(&f)
	setRemedyIn(&f, f.Basis.Library, advice.Join(f.Basis.Steps, advice.SuspectLibrary.If(!asksForNoAcks(producer))))
	return f
}

func (c *sentCheck) reportDuplicated(number sent.Number, audited *auditedRecords, differingCopies func() string, isPromised bool) {
	id := &c.IDs[number]
	var f audit.Finding
	if r := audited.firstOrUnknown(number, audit.Duplicated); r != nil {
		f = *r.finding
	} else if r := audited.first(number, audit.UnknownStored); r != nil {
		f = *r.finding
		f.Cause += ", and the id was sent again in another record" + differingCopies()
	} else {
		if id.Last > id.First { // Otherwise the copies are in several partitions, and no offset shows which came later.
			f.Producer = c.producerAt(id.Partition, id.Last)
		}
		f.Time = c.LastTime(id) // There was no duplicate yet at the first call.
		f.Cause = "more records contain the id than sends have succeeded" + differingCopies()
		setRemedy(&f, unexplainedCopies)
	}
	f.Partition = id.Partition
	c.add(audit.Duplicated, id, promisedIf(isPromised, f, id.First), id.First, id.Last)
}

func (c *sentCheck) reportReordered(number sent.Number, audited *auditedRecords) {
	id := &c.IDs[number]
	var f audit.Finding
	if r := audited.firstOrUnknown(number, audit.Reordered); r != nil {
		f = *r.finding
	} else {
		f.Producer = c.producerAt(id.Partition, id.First)
		f.Cause = "the records were stored after records that the same caller sent later"
		setRemedy(&f, advice.Join(unexplainedOrder, adviceForOrder(f.Producer)))
	}
	f.Partition = id.Partition
	c.add(audit.Reordered, id, f, id.First, id.First)
}
