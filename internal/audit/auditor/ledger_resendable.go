package auditor

import "time"

// This file has the reasons for which a client may miss or ignore the very response that acknowledges a batch.
// Like the disruptions of ledger_disruption.go, they mark attempts while clients work. A mark alone is no finding:
// internal/audit/resend decides later whether an equal record is the resend.

const (
	// unreadFor is how long the audit assumes that a client may not have handled a response yet.
	unreadFor = time.Second
	// unreadBeforeCloseFor is the same for a connection that ends, which a broker may notice late.
	unreadBeforeCloseFor = 5 * time.Second
)

// sentAt returns when the client may have begun to wait for the response. A broker reads a request late if it is
// paused, or busy with an earlier one. Then only the timestamp shows how long the client has waited.
func (a *attempt) sentAt() time.Time {
	newest := time.UnixMilli(a.batch.MaxTimestamp)
	if a.isSendTime(a.batch.MaxTimestamp) && newest.Before(a.arrivedAt) {
		return newest
	}
	return a.arrivedAt
}

// mayHaveTimedOut reports whether the client may have stopped waiting for the response by some time.
// That is no evidence of a retry, because the client or the machine may just be slow.
func (a *attempt) mayHaveTimedOut(at time.Time) bool { return at.Sub(a.sentAt()) >= MinDelay }

// markResendable notes that the client may send the batch again from some time on.
func (a *attempt) markResendable(from time.Time) {
	if !a.resendable() {
		a.ResendableFrom = from
	}
}

// markNew marks an attempt with the reasons that are known when it ends.
func (l *Ledger) markNew(a *attempt) {
	l.noteRoute(a)
	a.MayBeResend = a.followsDisruption()
	a.Slow = a.mayHaveTimedOut(a.respondedAt)
	if a.fromDeposedLeader() {
		a.markResendable(a.arrivedAt)
	}
	a.conn.markBehindFailure(a, l.journal.count+1)
	a.noteOrder()
	a.noteSeveralProducers()
}

// failure is a failed batch, with the number of batches that followed it.
type failure struct {
	order     int64 // of its attempt
	crc       uint32
	following int
}

// maxInFlight is Kafka's default of max.in.flight.requests.per.connection, and its limit for idempotent producers.
const maxInFlight = 5

// markBehindFailure marks the next attempt of a connection if it was in flight behind a failed one. franz-go
// ignores the response to such an attempt. order is the number that the journal will give it.
func (c *connection) markBehindFailure(a *attempt, order int64) {
	f := c.failed[a.partition]
	switch {
	case f != nil && f.crc != a.batch.CRC && f.following < maxInFlight:
		f.following++
		a.BehindFailure = f.order
	case a.invitesRetry():
		a.failure = &failure{order: order, crc: a.batch.CRC}
		c.failed[a.partition] = a.failure
	case f != nil:
		delete(c.failed, a.partition)
	}
}

// unreadSince returns the time of the first response that the client of a closed connection may not have handled.
func (c *connection) unreadSince(now time.Time) time.Time {
	return later(c.began, now.Add(-unreadBeforeCloseFor))
}

// markAfterReset marks the last attempts of a connection that has broken. The responses may still have
// been in a socket, and every client that retries resends the requests whose responses it has not read.
func (l *Ledger) markAfterReset(c *connection) {
	isOfConn := func(a *attempt) bool { return a.conn == c }
	for a := range l.editing(l.journal.since(c.unreadSince(l.now)), isOfConn) {
		a.markResendable(a.respondedAt)
	}
}

// markAfterLeaderChange marks the last attempts for a partition that has a new leader. A client that hears of
// the new leader first may resend batches that the old one has just acknowledged. Any library that retries may do so.
func (l *Ledger) markAfterLeaderChange(p *partitionLedger) {
	p.lastFailover = p.cause.at
	for a := range l.journal.since(l.now.Add(-unreadFor)) {
		if a.partition == p {
			a.markResendable(a.respondedAt)
		}
	}
}

// fromDeposedLeader reports whether a response comes from a leader that has already been replaced. It is
// the case of [Ledger.markAfterLeaderChange] in which the response comes after the change.
func (a *attempt) fromDeposedLeader() bool { return a.epoch < a.partition.leader.Epoch }

// markAfterHangUp marks the last attempts of a connection that its client has closed. A client may do that because
// a request has timed out, just before it would have handled the response. But a program that ends does the same.
func (l *Ledger) markAfterHangUp(c *connection) {
	wasSlow := func(a *attempt) bool {
		return a.conn == c && !libraryOf(a.producer).ResendsCalls && a.mayHaveTimedOut(l.now)
	}
	for a := range l.editing(l.journal.since(c.unreadSince(l.now)), wasSlow) {
		a.TimeoutPossible = true
	}
}

// markPossibleTimeouts marks the last attempts of kafkajs or platformatic if a call may have failed without a sign: a response
// was slow, or a broker is down that the client is not known to use. They do not close a connection after a timeout.
func (l *Ledger) markPossibleTimeouts(latest *attempt) {
	if !libraryOf(latest.producer).ResendsCalls {
		return
	}
	waited := latest.respondedAt.Sub(latest.arrivedAt)
	isDown := len(l.outages) > 0 && l.outages[len(l.outages)-1].ongoing()
	if waited < MinDelay && !isDown {
		return
	}
	isOfClient := func(a *attempt) bool { return a.client == latest.client }
	for a := range l.editing(l.journal.since(latest.client.timeoutPossible.extend(latest.arrivedAt.Add(-unreadFor), l.now)), isOfClient) {
		a.TimeoutPossible = true
	}
}

// followsDisruption reports whether an attempt may be a resend: it comes soon after a failure of its client in the
// partition, or its records were created before the client could have noticed its last disruption or a new leader.
func (a *attempt) followsDisruption() bool {
	if a.client.routes[a.partition].resendWindow > 0 {
		return true
	}
	created := a.batch.BaseTimestamp
	noticed := later(a.client.lastDisruption, a.partition.lastFailover).Add(MinDelay)
	return a.isSendTime(created) && time.UnixMilli(created).Before(noticed)
}
