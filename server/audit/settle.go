package audit

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/log"
)

// This file makes room in the journal. It traces the attempts as a report does, and keeps only those records that a
// finding can depend on. It gives no verdict itself, because a later election can still remove a copy.

// settle drops the batches of half of the recent attempts, if these have used up their room.
func (l *Ledger) settle() {
	j := &l.journal
	if j.recentBytes <= l.bounds.recentBytes {
		return
	}
	leaving := j.surplus(l.bounds.recentBytes/2, (*attempt).recentSize)
	for _, a := range leaving {
		a.leaving = true
	}
	l.noteUnwatchedTransactions()
	l.settled.textRoom = l.bounds.textBytes - j.textBytes
	for _, e := range l.eventful() {
		e.settle(j.keptBytes < l.bounds.keptBytes/2)
	}
	for _, a := range leaving {
		j.recentBytes -= a.recentSize()
		a.dropBatch()
	}
	j.detachBefore(leaving[len(leaving)-1])
	l.limitWatched()
	j.attempts = slices.DeleteFunc(j.attempts, func(a *attempt) bool { return a.settled && !l.trim(a) })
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
		plain := !a.settled && !a.needsTracing() && !a.txn.failed() && !a.lost() && !a.client.resendsCalls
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

// settle notes in each record why it must be kept. Lost records are kept only if there is room, because
// their offsets are enough to count them.
func (e *evidence) settle(roomForLosses bool) {
	for _, p := range e.partitions {
		e.findFalseDuplicates(p)
		p.findRetried()
	}
	e.settleAborted()
	for _, a := range e.attempts {
		a.uncommitted = a.txn.aborted() // An open transaction may be committed later.
		if a.uncommitted || a.retried {
			a.release(forMessage | forOrder)
		}
	}
	for _, t := range e.traces() {
		t.settle()
	}
	for _, a := range e.attempts {
		if a.leaving && a.errorCode == 0 && a.lost() && (roomForLosses || e.texts < textsPromised) {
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

func (t *trace) settle() {
	troubled := t.troubled()
	for _, a := range t.attempts {
		// A later failure can make kafkajs or platformatic repeat any call.
		if a.leaving && !a.unjudged && !a.unconfirmed() && a.producer.Acks != 0 {
			a.watched = a.client.resendsCalls || t.mayBeResent(a)
		}
		if troubled || a.watched {
			a.decode(t.seed)
		}
		if !troubled {
			a.release(forMessage | forOrder)
		}
	}
	if troubled {
		t.selectFresh()
		t.keep(t.follow())
	}
}

// selectFresh chooses the records whose reasons are decided again. For all others nothing has changed.
func (t *trace) selectFresh() {
	t.fresh = newHashFilter(t.size())
	for _, a := range t.attempts {
		for o := range a.occurrences {
			if !a.settled || o.reasons&forOrder != 0 {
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
	entries, producers := t.entries(messages), t.producers(messages)
	order := t.order(entries, producers.of)
	if first := t.attempts[0]; !first.severalProducers { // Later resends may show that more connections belong together.
		order.overtaken = append(order.overtaken, t.order(entries, func(*connection) *connection { return first.conn }).overtaken...)
	}
	t.nameMessages(messages, order)
	for _, pair := range order.overtaken {
		pair.late.keep(forReordering)
		pair.ahead.keep(forReordering)
		pair.late.stored.overtaken = true
	}
	awaited := slices.ContainsFunc(t.attempts, (*resolvedAttempt).unconfirmed) // A failed record can come again at any time.
	for _, f := range order.fronts {
		for _, e := range []entry{f.newest, f.latest} {
			if awaited || time.Since(e.stored.respondedAt) < watchedFor {
				e.keep(forOrder)
			}
		}
	}
	for _, m := range messages {
		m.settle()
	}
	for _, a := range t.attempts {
		a.peer = producers.of(a.conn)
		a.stream.troubled = true
		if a.unsorted {
			a.stream.noteEventTime()
		}
	}
}

func (m *message) keep(r reasons) {
	for _, o := range m.attempts {
		o.reasons |= r
	}
}

// settle keeps a message, or lets all its attempts go together.
func (m *message) settle() {
	text := m.text()
	needed := m.needed()
	for i, o := range m.attempts {
		if m.repeated {
			o.facts |= isRepeated
		}
		if m.incomplete() {
			o.facts |= isIncomplete
		}
		switch {
		case !needed && i > 0:
			o.facts |= isResend
		case needed && !m.superfluous(i):
			o.reasons |= forMessage
			if o.text == nil && i == 0 {
				o.text = text
			}
		}
	}
}

// needed reports whether a report must still trace the message.
func (m *message) needed() bool {
	return !m.harmless() || m.orderUnknown() || slices.ContainsFunc(m.attempts, func(o occurrence) bool {
		partlyKept := len(m.attempts) > 1 && (o.staysRecent() || o.reasons != 0)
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

func (a *attempt) staysRecent() bool { return !a.settled && !a.leaving }

func (a *attempt) dropBatch() {
	a.leaving = false
	a.settled = true
	a.batch.Raw = nil
	a.partition.forgotAt = a.respondedAt
	a.numbering.note(a)
}

// detachBefore copies the batches that stay longer than their neighbours, so that the rest of their requests can be freed.
func (j *journal) detachBefore(left *attempt) {
	for a := range j.recent {
		if a.order > left.order {
			return
		}
		if !a.detached {
			a.batch.Raw = slices.Clone(a.batch.Raw)
			a.detached = true
		}
	}
}

// limitWatched stops watching the attempts that are too old, or have no room.
func (l *Ledger) limitWatched() {
	stale := time.Now().Add(-watchedFor)
	for _, a := range l.journal.attempts {
		a.watched = a.watched && !a.respondedAt.Before(stale)
	}
	// A call is repeated as a whole, so the first record of a batch is enough to notice that.
	for _, a := range l.journal.surplus(l.bounds.watchedBytes, (*attempt).watchedSize) {
		if a.client.resendsCalls && len(a.hashed) > 1 {
			a.sampled = true
			a.retain(func(r *record) bool { return r.reasons != 0 || r.index == 0 })
		}
	}
	for _, a := range l.journal.surplus(l.bounds.watchedBytes, (*attempt).watchedSize) {
		a.watched = false
		if a.client.resendsCalls {
			l.forgetCall(a)
		}
	}
}

// trim drops the records of a settled attempt that have no reason to stay, and reports whether the attempt is still needed.
func (l *Ledger) trim(a *attempt) (needed bool) {
	// The resend of one repeated record must not be taken for that of another one.
	a.retain(func(r *record) bool {
		return r.reasons != 0 || (a.watched && (!r.known(isResend) || !r.known(isRepeated)))
	})
	if a.errorCode == 0 && int64(len(a.hashed)) < a.count() {
		a.stream.forget(a)
	}
	unreadable := a.undecodable && a.errorCode != 0
	mayBeMisplaced := l.Outside && a.errorCode == 0 && a.lost() // See [evidence.verify].
	return len(a.hashed) > 0 || (!a.unjudged && (unreadable || mayBeMisplaced))
}

// retain frees all records but the wanted ones.
func (a *attempt) retain(wanted func(*record) bool) {
	left := slices.DeleteFunc(a.hashed, func(r record) bool { return !wanted(&r) })
	if len(left) < len(a.hashed) {
		a.hashed = append([]record{}, left...)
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
		kept, texts := a.keptSize()
		j.keptBytes += kept
		j.textBytes += texts
		if kept > 0 {
			used[a.stream] += kept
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
	l.settled.Omit("later failed requests to "+a.partition.topic,
		fmt.Sprintf("earlier failures fill the %d MiB that the audit has for them; lost offsets are still counted", l.bounds.keptBytes>>20))
}

// countUnjudged reports a refused batch with acks=0 of a full stream. Its loss is certain without a trace.
func (l *Ledger) countUnjudged(a *attempt) {
	if !a.unjudged || a.producer.Acks != 0 || a.first >= 0 || a.offsetUnknown {
		return
	}
	f := Finding{
		Kind: Lost, Topic: a.partition.topic, Partition: a.partition.id.Partition, First: -1, Last: -1, Count: a.count(),
		Producer: a.producer, Cause: a.failureText + notTold, Time: a.respondedAt,
	}
	f.setRemedy(a.againstSilence(a.partition.settings))
	l.settled.add(f)
	l.settled.noteUnnamed()
}
