package auditor

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file makes room in the journal. It traces the attempts as a report does, and keeps only those records that a
// finding can depend on. It gives no verdict itself, because a later election can still remove a copy.

// settle moves half of the recent attempts to their next states, if these attempts have used up their room.
func (l *Ledger) settle() {
	j := &l.journal
	if j.recentBytes <= l.bounds.recentBytes {
		return
	}
	j.reclaim()
	oldest := j.surplus(l.bounds.recentBytes/2, (*attempt).recentSize)
	for _, a := range oldest {
		a.state = settling
	}
	l.noteOpenTransactions()
	l.settled.textRoom = l.bounds.textBytes - j.textBytes
	resendable := map[*attempt]bool{}
	for _, e := range l.eventful() {
		e.giveReasons(j.keptBytes < l.bounds.keptBytes/2)
		for _, a := range e.resendable() {
			a.decode(l.seed)
			resendable[a] = true
		}
	}
	for _, a := range oldest {
		j.dropBatch(a, resendable[a])
	}
	j.detachBefore(oldest[len(oldest)-1])
	l.limitWatched()
	isSettled := func(a *attempt) bool { return !a.hasBatch() }
	for a := range l.editing(slices.Values(j.attempts), isSettled) {
		l.trim(a)
	}
	j.attempts = slices.DeleteFunc(j.attempts, func(a *attempt) bool { return a.state == forgotten })
	l.limitKept()
	l.pruneStreams()
}

// eventful returns the evidence of the topics in which anything but plain acknowledgements has happened.
// It refers to the journal's own attempts.
func (l *Ledger) eventful() map[log.TopicID]*evidence {
	all := map[log.TopicID]*evidence{}
	for _, a := range l.journal.attempts {
		a.stream.troubled = false
		p := a.partition
		plain := a.hasBatch() && !a.needsTracing() && !a.txn.failed() && !a.lost() && !a.client.resendsCalls
		if !plain && all[p.id.Topic] == nil {
			all[p.id.Topic] = l.newEvidence(p.topic, nil, l.settled)
		}
	}
	for _, a := range l.journal.attempts {
		if e := all[a.partition.id.Topic]; e != nil {
			e.add(a)
		}
	}
	return all
}

// giveReasons notes in each record why it must be kept. Lost records are kept only if there is room, because
// their offsets are enough to count them.
func (e *evidence) giveReasons(roomForLosses bool) {
	for _, p := range e.partitions {
		e.findFalseDuplicates(p)
		p.findRetried()
	}
	e.keepAborted()
	for _, a := range e.attempts {
		a.uncommitted = a.txn.aborted() // An open transaction may be committed later.
		if a.uncommitted || a.retried {
			a.release(forMessage | forOrder)
		}
	}
	for _, t := range e.traces() {
		t.keepMessages()
	}
	for _, a := range e.attempts {
		if a.state == settling && a.errorCode == 0 && a.lost() && (roomForLosses || e.texts < textsPromised) {
			e.keepLost(a)
		}
	}
}

func (e *evidence) keepLost(a *resolvedAttempt) {
	a.decode(e.seed)
	e.setTexts(slices.Collect(a.occurrences))
	for o := range a.occurrences {
		if o.text != nil {
			o.reasons |= forLoss
		}
	}
}

// release takes some reasons away from all records.
func (a *attempt) release(r reasons) {
	for i := range a.hashed {
		a.hashed[i].reasons &^= r
	}
}

// resendable returns the settling attempts that were acknowledged, and that their clients may still send again.
func (e *evidence) resendable() (all []*attempt) {
	for _, t := range e.traces() {
		for _, a := range t.attempts {
			acknowledged := !a.unconfirmed() && a.producer.Acks != 0
			// A later failure can make kafkajs or platformatic repeat any call.
			mayComeAgain := a.client.resendsCalls || t.mayBeResent(a)
			if a.state == settling && !a.unjudged && acknowledged && mayComeAgain {
				all = append(all, a.attempt)
			}
		}
	}
	return all
}

// keepMessages decides again which records a client's messages and their order depend on.
func (t *trace) keepMessages() {
	if !t.troubled() {
		for _, a := range t.attempts {
			a.release(forMessage | forOrder)
		}
		return
	}
	for _, a := range t.attempts {
		a.decode(t.seed)
	}
	t.selectFresh()
	t.keep(t.follow())
}

// selectFresh chooses the records whose reasons are decided again. For all others nothing has changed.
func (t *trace) selectFresh() {
	t.fresh = newHashFilter(t.size())
	for _, a := range t.attempts {
		for o := range a.occurrences {
			if a.hasBatch() || o.reasons&forOrder != 0 {
				t.fresh.add(o.hash)
			}
		}
	}
	for _, a := range t.attempts {
		for o := range a.occurrences {
			if o.reasons != 0 && t.isFresh(o) {
				o.reasons &^= forMessage | forOrder
			}
		}
	}
}

// keep gives reasons to the records of messages, and lets attempts remember what the forgotten ones have shown.
func (t *trace) keep(messages []*message) {
	producers := t.producers(messages)
	order := t.order(t.entries(messages), producers)
	t.nameMessages(messages, order)
	for _, pair := range order.overtaken {
		pair.late.keep(forReordering)
		pair.ahead.keep(forReordering)
	}
	awaited := slices.ContainsFunc(t.attempts, (*resolvedAttempt).unconfirmed) // A failed record can come again at any time.
	for _, f := range order.fronts {
		for _, e := range []entry{f.newest, f.latest} {
			if awaited || time.Since(e.stored.respondedAt) < watchedFor {
				e.keep(forOrder)
			}
		}
	}
	orderHidden := slices.ContainsFunc(t.attempts, t.hidesOrder)
	for _, m := range messages {
		m.keepIfNeeded()
		if orderHidden && m.beginningForgotten() {
			addNote(t.report.Report, oldOrder)
		}
	}
	for _, a := range t.attempts {
		a.peer = producers.of(a.conn)
		a.stream.troubled = true
		if a.unsorted {
			a.stream.noteEventTime()
		}
	}
}

// hidesOrder reports whether a settlement cannot see all records that an attempt has overtaken. It does not read the log,
// timestamps that seem to be the application's may turn out to be times of sending, and the records that it has kept may be lost.
func (t *trace) hidesOrder(a *resolvedAttempt) bool {
	return !a.producer.Idempotent && (a.offsetUnknown || t.eventTime || a.lost())
}

func (m *message) keep(r reasons) {
	for _, o := range m.attempts {
		o.reasons |= r
	}
}

// keepIfNeeded keeps a message, or lets all its attempts go together.
func (m *message) keepIfNeeded() {
	text := m.text()
	needed := m.needed()
	for i, o := range m.attempts {
		if m.repeated {
			o.facts |= isRepeated
		}
		if m.mayHaveUnjudged() {
			o.facts |= isIncomplete
		}
		switch {
		case !needed && i > 0:
			o.facts |= isResend
		case needed && !m.superfluous(i):
			o.reasons |= forMessage
			if i == 0 {
				o.text = text
			}
		}
	}
}

// needed reports whether a report must still trace the message.
func (m *message) needed() bool {
	return !m.harmless() || m.orderUnknown() || slices.ContainsFunc(m.attempts, func(o occurrence) bool {
		partlyKept := len(m.attempts) > 1 && (o.state == recent || o.reasons != 0)
		return partlyKept || (o.mayRepeatForgotten() && !m.repeated)
	})
}

// superfluous reports whether the i-th attempt is only one more refusal in a row of equal ones.
func (m *message) superfluous(i int) bool {
	if i == 0 || i == len(m.attempts)-1 {
		return false
	}
	o, next := m.attempts[i], m.attempts[i+1]
	refused := o.errorCode != 0 && o.first < 0 && !o.offsetUnknown
	inRow := m.attempts[i-1].errorCode != 0 && o.errorCode == next.errorCode
	return refused && inRow && (!m.repeated || o.batch.CRC == next.batch.CRC)
}

// dropBatch ends the settling of an attempt.
func (j *journal) dropBatch(a *attempt, resendable bool) {
	j.recentBytes -= a.recentSize()
	a.state = kept
	if resendable {
		a.state = watched
	}
	a.batch.Raw = nil
	a.partition.forgotAt = a.respondedAt
	a.numbering.note(a)
}

// detachBefore copies the batches that stay longer than their neighbours, so that the rest of their requests can be freed.
func (j *journal) detachBefore(settled *attempt) {
	for _, a := range j.attempts {
		if a.order > j.detachedTo && a.order < settled.order {
			a.batch.Raw = slices.Clone(a.batch.Raw)
		}
	}
	j.detachedTo = max(j.detachedTo, settled.order)
}

// limitWatched stops watching the attempts that are too old, or have no room.
func (l *Ledger) limitWatched() {
	stale := l.now.Add(-watchedFor)
	for _, a := range l.journal.attempts {
		if a.state == watched && a.respondedAt.Before(stale) {
			a.state = kept
		}
	}
	for _, a := range l.journal.surplus(l.bounds.watchedBytes, (*attempt).watchedSize) {
		a.state = kept
		if a.client.resendsCalls {
			l.forgetCall(a)
		}
	}
}

// trim frees the records of a settled attempt that its state does not need, and forgets the attempt if nothing is left.
func (l *Ledger) trim(a *attempt) {
	left := slices.DeleteFunc(a.hashed, func(r record) bool {
		// Watching this one would let the resend of an equal record be taken for its own.
		resendOfRepeated := r.known(isResend) && r.known(isRepeated)
		return r.reasons == 0 && (a.state != watched || resendOfRepeated)
	})
	if len(left) < len(a.hashed) {
		a.hashed = append([]record{}, left...)
	}
	if a.errorCode == 0 && int64(len(a.hashed)) < a.count() {
		a.stream.forget(a)
	}
	unreadable := a.undecodable && a.errorCode != 0
	mayBeMisplaced := l.Outside && a.errorCode == 0 && a.lost() // See [evidence.verify].
	headerNeeded := !a.unjudged && (unreadable || mayBeMisplaced)
	if len(a.hashed) == 0 && !headerNeeded {
		a.state = forgotten
	}
}

// limitKept stops judging the streams whose findings have used up the room. What they have so far stays.
// A quarter of the room is reserved for small streams.
func (l *Ledger) limitKept() {
	j := &l.journal
	j.keptBytes = 0
	j.textBytes = 0
	used := map[*stream]int{}
	for _, a := range j.attempts {
		hashes, texts := a.keptSize()
		j.keptBytes += hashes
		j.textBytes += texts
		if hashes > 0 {
			used[a.stream] += hashes
		}
	}
	room := l.bounds.keptBytes
	ofSmall := 0
	for _, n := range used {
		if n <= room/64 {
			ofSmall += n
		}
	}
	j.crowded = j.keptBytes > room && ofSmall > room/4
	for s, n := range used {
		if j.crowded || (j.keptBytes > room && n > room/64) {
			s.full = true
		}
	}
}

// omitLater says in all reports that the attempts of a full stream are not judged.
func (l *Ledger) omitLater(a *attempt) {
	l.settled.omit(a.partition.topic, needAttempts, "later failed requests to "+a.partition.topic,
		fmt.Sprintf("earlier failures fill the %d MiB that the audit has for them; lost offsets are still counted", l.bounds.keptBytes>>20))
}

// countUnjudged reports a refused batch with acks=0 of a full stream. Its loss is certain without a trace.
func (l *Ledger) countUnjudged(a *attempt) {
	if !a.unjudged || a.producer.Acks != 0 || a.first >= 0 || a.offsetUnknown {
		return
	}
	f := audit.Finding{
		Kind: audit.Lost, Topic: a.partition.topic, Partition: a.partition.id.Partition, First: -1, Last: -1, Count: a.count(),
		Producer: a.producer, Cause: a.failureText + notTold, Time: a.respondedAt, Basis: basis.Finding{HadNoTopic: a.wentNowhere()},
	}
	setRemedy(&f, a.againstSilence(a.partition.settings))
	l.settled.addFrom(originOf(&f, a.partition.id, "unjudged", 0), f)
	l.settled.noteUnnamed()
}
