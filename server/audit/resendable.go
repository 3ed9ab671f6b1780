package audit

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// This file has the reasons for which a client may resend a batch although a broker has acknowledged it.
// They mark attempts while clients work, and a mark alone is no finding: resend_rules.go decides later
// whether an equal record is the resend.

const (
	// unreadFor is how long the audit assumes that a client may not have handled a response yet.
	unreadFor = time.Second
	// unreadBeforeCloseFor is the same for a connection that ends, which a broker may notice late.
	unreadBeforeCloseFor = 5 * time.Second
)

// minRequestTimeout is the shortest time after which the audit believes that a client stops waiting
// for a response. Requests do not name the client's own timeout.
const minRequestTimeout = 200 * time.Millisecond

// mayHaveTimedOut reports whether the client may have stopped waiting for the response by some time.
func (a *attempt) mayHaveTimedOut(at time.Time) bool {
	if at.Sub(a.arrivedAt) >= minRequestTimeout {
		return true
	}
	// A paused broker reads a request late. Then only the timestamp shows how long the client has waited.
	newest := a.batch.MaxTimestamp
	return a.isSendTime(newest) && at.Sub(time.UnixMilli(newest)) >= minRequestTimeout
}

// markResendable notes that the client may send the batch again from some time on.
func (a *attempt) markResendable(from time.Time) {
	if !a.resendable() || from.Before(a.resendableFrom) {
		a.resendableFrom = from
	}
}

// markNew marks an attempt with the reasons that are known when it ends.
func (l *Ledger) markNew(a *attempt) {
	a.mayBeResend = a.followsDisruption()
	if a.fromDeposedLeader() || l.inFailingCall(a) {
		a.markResendable(a.arrivedAt)
	}
	a.conn.markBehindFailure(a)
}

// failure is a failed batch, with the number of batches that followed it.
type failure struct {
	crc       uint32
	following int
}

// maxInFlight is Kafka's default of max.in.flight.requests.per.connection, and its limit for idempotent producers.
const maxInFlight = 5

// markBehindFailure marks the next attempt of a connection if it was in flight behind a failed one. franz-go
// ignores the response to such an attempt.
func (c *connection) markBehindFailure(a *attempt) {
	f := c.failed[a.partition]
	switch {
	case f != nil && f.crc != a.batch.CRC && f.following < maxInFlight:
		f.following++
		a.behindFailure = f
	case a.errorCode != 0:
		a.failure = &failure{crc: a.batch.CRC}
		c.failed[a.partition] = a.failure
	case f != nil:
		delete(c.failed, a.partition)
	}
}

// markBesideFailure marks the attempts of a request if the client will retry one of them. kafkajs and platformatic
// cannot retry a part of a request.
func markBesideFailure(request []*attempt) {
	retriable := func(a *attempt) bool { return a.errorCode != 0 && kerr.IsRetriable(kerr.ErrorForCode(a.errorCode)) }
	if !slices.ContainsFunc(request, retriable) {
		return
	}
	for _, a := range request {
		a.besideFailure = a.errorCode == 0
	}
}

// markAfterReset marks the last attempts of a connection that has broken. The responses may still have
// been in a socket, and every client that retries resends the requests whose responses it has not read.
func (l *Ledger) markAfterReset(c *connection) {
	for a := range l.journal.latest(unreadBeforeCloseFor) {
		if a.conn == c {
			a.markResendable(a.respondedAt)
			a.partition.lastDisruption = time.Now()
		}
	}
}

// markAfterHangUp marks the slow attempts of a connection that its client has closed. A client may close a
// connection because a request has timed out, just before it would have handled the response. kafkajs and
// platformatic do not close it for that.
func (l *Ledger) markAfterHangUp(c *connection) {
	now := time.Now()
	for a := range l.journal.latest(unreadBeforeCloseFor) {
		if a.conn != c || a.producer.library().resendsCalls || !a.mayHaveTimedOut(now) {
			continue
		}
		// The timeout came shortly before the close. An equal record that arrived earlier is no resend.
		waited := max(minRequestTimeout, now.Sub(a.arrivedAt)-unreadFor)
		a.markResendable(a.arrivedAt.Add(waited))
	}
}

// markAfterLeaderChange marks the last attempts for a partition that has a new leader. A client that hears of
// the new leader first may resend batches that the old one has just acknowledged. Any library that retries may do so.
func (l *Ledger) markAfterLeaderChange(p *partitionLedger) {
	p.lastDisruption = p.cause.at
	for a := range l.journal.latest(unreadFor) {
		if a.partition == p {
			a.markResendable(a.respondedAt)
		}
	}
}

// fromDeposedLeader reports whether a response comes from a leader that has already been replaced. It is
// the case of [Ledger.markAfterLeaderChange] in which the response comes after the change.
func (a *attempt) fromDeposedLeader() bool { return a.epoch < a.partition.leader.Epoch }

// markCallsBeforeDisruption marks the last attempts of clients that resend whole calls, because something has
// failed. When one partition of a call fails, kafkajs and platformatic also resend the other partitions.
func (l *Ledger) markCallsBeforeDisruption() {
	for a := range l.journal.latest(unreadFor) {
		if a.producer.library().resendsCalls {
			a.markResendable(a.respondedAt)
		}
	}
}

// inFailingCall reports whether a new attempt of kafkajs or platformatic may be part of a call that fails:
// its response is slow, a broker is down, or something else has just failed.
func (l *Ledger) inFailingCall(a *attempt) bool {
	if !a.producer.library().resendsCalls {
		return false
	}
	return a.mayHaveTimedOut(a.respondedAt) || l.disrupted(a.respondedAt)
}

// noteDisruption notes that a request has failed, or that a broker has changed its state.
func (l *Ledger) noteDisruption(now time.Time) {
	// During a disruption, inFailingCall has marked the attempts as they came.
	if now.Sub(l.lastDisruption) > unreadFor {
		l.markCallsBeforeDisruption()
	}
	l.lastDisruption = now
}

// disrupted reports whether something has just failed, or a broker is down.
func (l *Ledger) disrupted(now time.Time) bool {
	for _, n := range l.nodes {
		if n.ongoing() {
			return true
		}
	}
	return now.Sub(l.lastDisruption) <= unreadFor
}

// expectResends notes a failed attempt. The next batches for the partition may be resends: at least two
// rounds of requests in flight, and two more batches for each further failure.
func (p *partitionLedger) expectResends() {
	p.resendWindow = min(max(p.resendWindow+2, 2*maxInFlight), maxResendable)
	p.lastDisruption = time.Now()
}

// followsDisruption reports whether an attempt may be a resend: it comes soon after a failure in its
// partition, or its records were created before the client could have noticed the last disruption.
func (a *attempt) followsDisruption() bool {
	if a.partition.resendWindow > 0 {
		return true
	}
	created := a.batch.BaseTimestamp
	noticed := a.partition.lastDisruption.Add(minRequestTimeout)
	return a.isSendTime(created) && time.UnixMilli(created).Before(noticed)
}
