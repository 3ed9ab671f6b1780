package auditor

import (
	"fmt"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/server/audit"
)

// This file decides which records with an id are lost. A call with an error can excuse a missing record. A call without one
// cannot, because an id is only a part of a record, and other records may have it too.
//
// More successful calls than copies are no loss by themselves, because an application may drop a repeated call. That takes
// a record that a broker has seen, or an id without any copy.

// lossCheck is one call of reportLosses.
type lossCheck struct {
	*sentCheck
	// reported counts the losses of each id so far.
	reported map[sent.Number]int32
	// survivors returns the stored records of the ids that have findings.
	survivors func() map[sent.Number]survivors
	// examples counts the causes that show their record.
	examples int
}

// survivors are the stored records with an id, as far as the journal has them.
type survivors struct {
	count  int32
	latest occurrence
	hashes map[uint64]bool
}

func (c *sentCheck) reportLosses() {
	l := &lossCheck{sentCheck: c, reported: map[sent.Number]int32{}}
	l.survivors = sync.OnceValue(l.findSurvivors)
	for _, r := range c.audited.lost {
		l.judgeAcknowledged(r)
	}
	var outages []outage
	unsent := c.unsent(outages)
	for number := range sent.Number(len(c.IDs)) {
		l.judgeAbandoned(number)
		l.judgeUncommitted(number)
		if c.isAbsent(number) && l.reported[number] == 0 {
			if around := c.outagesAround(number); !slices.Equal(around, outages) { // Most ids share their cause with the previous one.
				outages = around
				unsent = c.unsent(outages)
			}
			l.reportAbsent(number, unsent)
		}
	}
	for number := range sent.Number(len(c.IDs)) {
		l.judgeForgotten(number)
	}
}

// lacksRecord reports whether an id has more successful calls than copies and reported losses.
func (l *lossCheck) lacksRecord(number sent.Number) bool {
	return l.IDs[number].Successes > l.stored(number)+l.reported[number]
}

// judgeAcknowledged reports a record that was acknowledged and is gone, under each of its ids that lacks a record. If none
// does, the record is still lost, unless a call had an error, or an equal record has taken its place.
func (l *lossCheck) judgeAcknowledged(r *auditedRecord) {
	explained := false
	for _, number := range r.ids {
		if l.lacksRecord(number) {
			l.addLoss(number, *r.finding, r.Record)
			explained = true
		}
		explained = explained || l.IDs[number].Failures > 0
	}
	own := r.ids[len(r.ids)-1] // The others had their calls earlier, so the record probably only mentions them.
	if explained || l.reported[own] > 0 {
		return
	}
	if !l.canCompare(r, own) || !l.survivors()[own].hashes[r.source.hash] {
		l.addLoss(own, *r.finding, r.Record)
	}
}

// judgeAbandoned reports the records of an id that their producer has given up on. Each call with an error excuses one.
func (l *lossCheck) judgeAbandoned(number sent.Number) {
	id := &l.IDs[number]
	abandoned := l.audited.ofKind(number, audit.Abandoned)
	otherHasFailed := func(n sent.Number) bool { return n != number && l.IDs[n].Failures > 0 }
	for _, r := range abandoned[min(int(id.Failures), len(abandoned)):] {
		switch {
		case slices.ContainsFunc(r.ids, otherHasFailed): // The record only mentions this id.
		case l.lacksRecord(number) && l.unread != nil:
			l.addLoss(number, l.reportedAsSuccess(*r.finding), r.Record)
		case l.lacksRecord(number) || l.hadNoCall(number, r):
			l.addGone(audit.Abandoned, id, *r.finding, r.Record)
		}
	}
}

// judgeUncommitted reports the records of an id whose producer has aborted their transaction, or left it open. It may have
// done so on purpose, so they are lost only if successful calls lack records. Each call with an error excuses one.
func (l *lossCheck) judgeUncommitted(number sent.Number) {
	id := &l.IDs[number]
	if l.audited.forgotTransactions && (l.lacksRecord(number) || !id.FromClient) && l.stored(number) > 0 {
		l.topics[0].omitOlder()
	}
	excuses := id.Failures
	for _, r := range l.audited.uncommitted[number] {
		switch {
		case l.unread == nil || !l.lacksRecord(number):
			return
		case l.survivors()[number].hashes[r.source.hash]: // A later transaction has it.
		case excuses > 0:
			excuses--
		default:
			l.addLoss(number, *r.finding, r.Record)
		}
	}
}

// hadNoCall reports whether the calls for an id were all for records before an abandoned one. If a later record has the id,
// the application may have sent the same event again with a new payload. The id must not lack a record.
func (l *lossCheck) hadNoCall(number sent.Number, r *auditedRecord) bool {
	isOwn := number == r.ids[len(r.ids)-1]
	accountsForIt := func(n sent.Number) bool { return l.IDs[n].Failures > 0 || l.reported[n] > 0 }
	if !isOwn || slices.ContainsFunc(r.ids, accountsForIt) || !l.canCompare(r, number) {
		return false
	}
	return r.source.isSendTime(r.source.timestampMs) && bySending(l.survivors()[number].latest, r.source.occurrence) < 0
}

// canCompare reports whether the journal still has a record, and all copies of its id. If not, the report says so.
func (l *lossCheck) canCompare(r *auditedRecord, number sent.Number) bool {
	if r.source != nil && l.survivors()[number].count >= l.stored(number) {
		return true
	}
	l.topics[0].omitOlder()
	return false
}

// reportAbsent reports an id without any copy, if no record that a broker has seen is reported for it.
func (l *lossCheck) reportAbsent(number sent.Number, unsent audit.Finding) {
	r := l.audited.first(number, audit.Abandoned)
	if r == nil {
		r = l.audited.takeUnknown(audit.ReadThenLost, audit.Lost, audit.Abandoned)
	}
	switch {
	case r != nil && r.finding.IsLoss():
		l.addLoss(number, *r.finding, r.Record)
	case r != nil:
		l.addLoss(number, l.reportedAsSuccess(*r.finding), r.Record)
	case l.elsewhere[number] != "" && !unsent.ClientRefused:
		unsent.Cause = "no record with the id was written to this topic"
		setRemedyIn(&unsent, unsent.Basis.Library, advice.Join(unsent.Basis.Steps, advice.Do("If the record went to the wrong topic, correct the producer.")))
		l.addLoss(number, unsent, audit.Record{Offset: -1})
	default:
		l.addLoss(number, unsent, audit.Record{Offset: -1})
	}
}

// judgeForgotten gives the lost records whose contents are forgotten to an id that lacks records.
func (l *lossCheck) judgeForgotten(number sent.Number) {
	for l.unread != nil && l.lacksRecord(number) {
		r := l.audited.takeUnknown(audit.ReadThenLost, audit.Lost)
		if r == nil {
			return
		}
		l.addLoss(number, *r.finding, r.Record)
	}
}

func (l *lossCheck) addLoss(number sent.Number, f audit.Finding, r audit.Record) {
	wasAccepted := f.IsLoss() // The code then had no reason to write the record elsewhere instead.
	if !wasAccepted {
		f.Kind = audit.Lost
	}
	if topic := l.elsewhere[number]; topic != "" && !wasAccepted {
		f.Cause += "; the topic " + basis.Visible(topic, 60) + " has a record with this id"
		redirect := fmt.Sprintf("If your code wrote it to %s on purpose, as a dead letter for example, pass that topic to %s.",
			basis.Visible(topic, 60), callsite.Method(l.Site(&l.IDs[number]), "Sent"))
		if l.IsDriven() {
			redirect = "If your code wrote it to " + basis.Visible(topic, 60) + " on purpose, as a dead letter for example, report its send as failed."
		}
		setRemedyIn(&f, f.Basis.Library, advice.Join(f.Basis.Steps, advice.Do(redirect)))
	}
	if l.stored(number) > 0 {
		f.Cause += "; other records that contain this id have arrived" + l.example(r)
	}
	l.reported[number]++
	l.addGone(f.Kind, &l.IDs[number], promisedIf(l.IDs[number].Successes > 0, f, r.Offset), r)
}

// example continues a cause with a lost record. Only the first few get one, because equal causes make one finding.
func (l *lossCheck) example(r audit.Record) string {
	const most = 2
	l.examples++
	text := basis.RecordText(r.Key, r.Value)
	return basis.PartIf(l.examples <= most && text != "", ", but not `"+text+"`")
}

func (l *lossCheck) findSurvivors() map[sent.Number]survivors {
	all := map[sent.Number]survivors{}
	keep := func(o occurrence, ids []sent.Number) {
		for _, number := range ids {
			isInput := seeds(o.producer) && l.IDs[number].FromClient
			if len(l.audited.byID[number])+len(l.audited.uncommitted[number]) > 0 && !isInput {
				all[number] = all[number].with(o)
			}
		}
	}
	for _, e := range l.topics {
		for _, p := range e.partitions {
			l.eachStored(e, p, keep)
		}
	}
	return all
}

func (s survivors) with(o occurrence) survivors {
	if s.count == 0 {
		s.hashes = map[uint64]bool{}
	}
	if s.count == 0 || bySending(o, s.latest) > 0 {
		s.latest = o
	}
	s.hashes[o.hash] = true
	s.count++
	return s
}
