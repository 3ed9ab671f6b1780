package auditor

import (
	"cmp"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/resend"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// aborted reports the records of transactions that were aborted though their producers asked to
// commit them, unless they were sent again. Any producer may do that: often it is the one that
// has fenced the first.
func (e *evidence) aborted() {
	for _, p := range e.partitions {
		if slices.ContainsFunc(p.attempts, func(a *resolvedAttempt) bool { return a.commit != nil && !a.commit.certain }) {
			e.read(p, time.UnixMilli(0), func(*resolvedAttempt) {})
		}
	}
	aborted := e.abortedTransactions()
	outcomeUnknown := func(o occurrence) bool {
		_, isKnown := aborted[o.txn]
		return o.maybeCommitted && o.isStored() && !isKnown
	}
	var owed []occurrence
	for _, p := range e.failedPayloads() {
		more, involved := p.notResent(aborted)
		owed = append(owed, more...)
		if slices.ContainsFunc(involved, outcomeUnknown) {
			e.report.omit(e.name, needCommits, "repeated transactions in "+e.name,
				"a commit got no final response, and the log does not show whether it has succeeded")
		}
	}
	e.setTexts(owed)
	for _, o := range owed {
		e.reportAborted(o)
	}
	for _, a := range e.attempts {
		if a.commit != nil && (a.replacementsUnknown || a.unjudged) {
			e.omitAborted()
		}
	}
}

func (e *evidence) omitAborted() {
	e.report.omit(e.name, needCommits, "aborted transactions in "+e.name,
		"too many records came between their own records and their failed commits")
}

// owesRecords reports whether the attempt is in a failed transaction, and the journal has all that may replace its records.
func (a *resolvedAttempt) owesRecords() bool {
	return a.commit != nil && !a.replacementsUnknown && !a.unjudged
}

// failedPayloads returns the payloads of failed transactions, with all their occurrences.
func (e *evidence) failedPayloads() (all []*payload) {
	type key struct {
		hash  uint64
		round int32
	}
	byHash := map[key]*payload{}
	for _, a := range e.attempts {
		if !a.owesRecords() {
			continue
		}
		a.decode(e.seed)
		for o := range a.occurrences {
			if k := (key{o.hash, o.round}); byHash[k] == nil {
				byHash[k] = &payload{}
				all = append(all, byHash[k])
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	for _, a := range e.attempts {
		a.decode(e.seed)
		for o := range a.occurrences {
			if p := byHash[key{o.hash, o.round}]; p != nil {
				p.occurrences = append(p.occurrences, o)
			}
		}
	}
	return all
}

// keepAborted keeps the records of failed transactions and their replacements.
func (e *evidence) keepAborted() {
	failed := map[*transaction]bool{}
	for _, a := range e.attempts {
		a.release(forTransaction)
		if a.commit != nil {
			failed[a.txn] = true
		}
	}
	var wanted []occurrence
	for _, p := range e.failedPayloads() {
		owed, involved := p.notResent(failed)
		wanted = append(wanted, owed...)
		for _, o := range involved {
			o.reasons |= forTransaction
		}
	}
	e.setTexts(wanted)
}

// noteOpenTransactions marks the attempts of transactions that may still fail, if they or later records of
// their topic are about to be forgotten.
func (l *Ledger) noteOpenTransactions() {
	leaving := map[log.TopicID]bool{}
	for a := range l.journal.all() {
		if a.state == settling {
			leaving[a.partition.id.Topic] = true
		}
		if a.txn.uncommitted() && (!a.txn.failed() || a.unjudged) && leaving[a.partition.id.Topic] {
			a.replacementsUnknown = true
			a.txn.forgotten = true
		}
	}
}

// abortedTransactions says which failed transactions are aborted. That is known from the coordinator, or because the log
// does not show their batches. The result has no entry for a transaction of which nothing is known.
func (e *evidence) abortedTransactions() map[*transaction]bool {
	aborted := map[*transaction]bool{}
	for _, a := range e.attempts {
		if a.commit == nil {
			continue
		}
		logWouldShowIt := a.inLog(0) && a.first >= a.partition.readFrom
		if a.commit.certain || logWouldShowIt {
			aborted[a.txn] = true
		}
	}
	for _, a := range e.attempts {
		if a.commit != nil && (!a.uncommitted || a.unstable) {
			aborted[a.txn] = false
		}
	}
	return aborted
}

// notResent returns the last attempt of each record of aborted transactions that no later record replaces.
// It also returns the records on which that depends, now or when an open transaction ends.
func (p *payload) notResent(aborted map[*transaction]bool) (owed, involved []occurrence) {
	pending := map[*transaction]int{}
	slices.SortStableFunc(p.occurrences, byArrival)
	for _, same := range resend.BySequence(describe(nil, p.occurrences)) {
		m := message{attempts: attemptsOf(same, p.occurrences)}
		o := m.lastWith(func(o occurrence) bool { return o.first >= 0 })
		mayBeDelivered := !o.uncommitted || (o.maybeCommitted && o.isStored())
		if !mayBeDelivered && !o.abortedByProducer && !aborted[o.txn] {
			if pending[o.txn] < len(owed) {
				pending[o.txn]++
				involved = append(involved, m.attempts...)
			}
			continue // Its transaction is open.
		}
		replaces := len(owed) > 0 && owed[0].txn != o.txn
		if replaces {
			owed = owed[1:]
		}
		owes := aborted[o.txn] && o.owesRecords()
		if owes {
			owed = append(owed, o)
		}
		if replaces || owes {
			involved = append(involved, m.attempts...)
		}
	}
	return owed, involved
}

func (e *evidence) reportAborted(o occurrence) {
	offset := int64(-1)
	if o.first >= 0 {
		offset = o.offset()
	}
	f := audit.Finding{
		Kind: audit.Abandoned, Topic: e.name, Partition: o.partition.id.Partition, First: offset, Last: offset, Count: 1,
		All:      e.report.named(o.text, offset, o.timestampMs),
		Producer: o.producer, Time: cmp.Or(o.commit.event.Time, o.respondedAt),
		Cause: "the producer asked to commit a transaction that was aborted because " + o.commit.why + ", and did not send the records again",
	}
	setRemedy(&f, o.commit.remedy)
	e.noteSource(audit.Abandoned, f.Partition, source{o, o.asOrigin()}, f.All...)
	e.report.addFrom(o.asOrigin(), f, o.commit.event)
}
