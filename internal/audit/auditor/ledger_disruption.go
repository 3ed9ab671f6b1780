package auditor

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
)

// This file has the evidence for retries. A disruption is something that a broker has seen, and that makes one client
// retry: an error in a response to it, a response that a fault has lost or delayed, or a connection that has broken or
// cannot be made. It marks the acknowledged attempts of that client which may be sent again because of it.
// What happens to other clients is no disruption, and neither is a response that is only slow.

// client is what the ledger knows about the producers with one client id.
type client struct {
	firstArrival   time.Time
	lastDisruption time.Time
	disruptions    int64 // how many it has had
	lastSuccess    int64 // how many attempts came before its latest acknowledged one
	// disrupted and timeoutPossible are the times whose attempts were marked last. The disruption was noticed by noticed.
	disrupted, timeoutPossible interval
	noticed                    time.Time
	// resendsCalls is that of its library. forgottenCall is the time of its latest attempt that had no room to be watched.
	resendsCalls  bool
	forgottenCall time.Time
	// repeatsUntil is until when it may repeat such an attempt.
	repeatsUntil time.Time
	// left has, by broker, the connection with an unanswered request that no other one has replaced yet.
	left map[int32]*connection
	// opened are its latest connections, in the order of their first attempts.
	opened []*connection
	// several is set if more than one producer has used the client id at a time.
	several bool
	routes  map[*partitionLedger]*route
	// failing has the partitions whose retry is outstanding, with the time until which another part of the same
	// call may still arrive. That time is zero while the broker is down. The partition is nil if it is not known.
	failing map[*partitionLedger]time.Time
}

// route is how a client writes to a partition.
type route struct {
	broker int32 // that got its latest batch
	// acknowledged is the connection of its latest acknowledged batch.
	acknowledged *connection
	// resendWindow is how many of the next batches may be resends.
	resendWindow int
}

func (l *Ledger) client(id string, arrived time.Time) *client {
	if l.clients[id] == nil {
		l.pruneClients()
		l.clients[id] = &client{
			firstArrival: arrived, routes: map[*partitionLedger]*route{}, failing: map[*partitionLedger]time.Time{}, left: map[int32]*connection{},
		}
	}
	return l.clients[id]
}

// disrupt marks the attempts of a client that it may not have handled when a disruption began. Their
// resends can arrive after the time noticed.
func (l *Ledger) disrupt(c *client, began, noticed time.Time) {
	c.lastDisruption = l.now
	c.disruptions++
	from := began.Add(-unreadFor)
	if !c.forgottenCall.Before(from) {
		l.missRepeatedCall(c)
	}
	if noticed.Before(c.noticed) {
		c.disrupted = interval{} // The earlier marks allow fewer resends.
	}
	c.noticed = noticed
	isOfClient := func(a *attempt) bool { return a.client == c }
	for a := range l.editing(l.journal.since(c.disrupted.extend(from, l.now)), isOfClient) {
		a.markDisrupted(later(noticed, a.arrivedAt))
	}
}

func (a *attempt) markDisrupted(at time.Time) {
	if !a.disrupted() || at.Before(a.DisruptedAt) {
		a.DisruptedAt = at
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// awaitRetry notes that the client has a reason to send records for a partition again.
func (c *client) awaitRetry(p *partitionLedger, now time.Time) {
	if until, known := c.failing[p]; !known || !until.IsZero() {
		c.failing[p] = now.Add(unreadFor)
	}
}

// isFailing reports whether a request that arrives at some time may be part of a call that fails elsewhere.
func (c *client) isFailing(at time.Time) bool {
	for p, until := range c.failing {
		if until.IsZero() || at.Before(until) {
			return true
		}
		delete(c.failing, p)
	}
	return false
}

// noteRoute notes that a client has sent a batch to a broker. If it is the first one for a partition whose
// leader was down meanwhile, the client may have tried before and could not connect.
func (l *Ledger) noteRoute(a *attempt) {
	c, p := a.client, a.partition
	if c.routes[p] == nil {
		c.routes[p] = &route{}
		wasThere := p.leaderBack.IsZero() || c.firstArrival.Before(p.leaderBack)
		if !p.leaderGone.IsZero() && wasThere {
			l.disrupt(c, later(p.leaderGone, a.arrivedAt.Add(-maxRetryBackoff)), p.leaderGone)
		}
	} else if former := l.nodes[c.routes[p].broker]; former.ongoing() && c.routes[p].broker != a.conn.broker && libraryOf(a.producer).ResendsCalls {
		// The client may have learned of the new leader only now, from a call that has failed.
		l.disrupt(c, later(former.Time, a.arrivedAt.Add(-maxRetryBackoff)), former.Time)
	}
	c.routes[p].broker = a.conn.broker
	c.resendsCalls = libraryOf(a.producer).ResendsCalls
	if a.conn.client == nil {
		a.conn.began = a.arrivedAt
		c.opened = append(c.opened[max(0, len(c.opened)+1-connectionsKept):], a.conn)
		a.conn.number = l.journal.count
		a.conn.replaces = c.left[a.conn.broker]
		delete(c.left, a.conn.broker)
	}
	a.conn.client = c
}

// noteRequest marks the attempts of a request when all of them are in the journal.
func (l *Ledger) noteRequest(request []*attempt) {
	if len(request) == 0 {
		return
	}
	first := request[0]
	c := first.client
	if c.isFailing(first.arrivedAt) {
		c.lastDisruption = first.respondedAt
	}
	brokerState := l.nodes[first.conn.broker]
	for _, a := range request {
		a.PriorDisruption = c.lastDisruption
		a.Disruptions = c.disruptions
		if a.errorCode == 0 && !brokerState.ongoing() {
			delete(c.failing, a.partition)
		}
	}
	for _, a := range request {
		if c.isFailing(a.arrivedAt) {
			a.markDisrupted(a.respondedAt)
		}
		l.noteIfDelayed(a)
	}
	l.markPossibleTimeouts(first)
}

// maxResendWindow limits [route.resendWindow].
const maxResendWindow = 1 << 10

// disruptByFailure notes an attempt that got no response, or an error.
func (l *Ledger) disruptByFailure(a *attempt) {
	if !a.invitesRetry() {
		return
	}
	// The next batches may be resends: at least two rounds of requests in flight, and two more for each further failure.
	r := a.client.routes[a.partition]
	r.resendWindow = min(max(r.resendWindow+2, 2*maxInFlight), maxResendWindow)
	noticed := a.respondedAt
	if timeout := a.arrivedAt.Add(MinDelay); timeout.Before(noticed) {
		noticed = timeout
	}
	a.client.awaitRetry(a.partition, l.now)
	l.disrupt(a.client, a.arrivedAt, noticed)
}

// invitesRetry reports whether an attempt got no response, or an error after which clients retry.
func (a *attempt) invitesRetry() bool { return a.errorCode == basis.NoResponse || a.isRetriable() }

// isRetriable reports whether clients retry after the attempt's error. Idempotent producers also recover from a
// sequence number or a producer id that the broker does not expect.
func (a *attempt) isRetriable() bool {
	switch a.errorCode {
	case kerr.OutOfOrderSequenceNumber.Code, kerr.UnknownProducerID.Code, kerr.InvalidProducerEpoch.Code:
		return true
	}
	return kerr.IsRetriable(kerr.ErrorForCode(a.errorCode))
}

// disruptByReset notes that a producer's connection has broken.
func (l *Ledger) disruptByReset(conn *connection) {
	for p, r := range conn.client.routes {
		if r.broker == conn.broker {
			conn.client.awaitRetry(p, l.now)
		}
	}
	l.disrupt(conn.client, l.now, l.now)
}

// disruptByOutage notes that the clients which take a broker for a leader cannot reach it from now on.
func (l *Ledger) disruptByOutage(broker int32, now time.Time) {
	for _, p := range l.partitions {
		if p.leader.Broker == broker {
			p.leaderGone = now
			p.leaderBack = time.Time{}
		}
	}
	for _, c := range l.clients {
		affected := false
		for p, r := range c.routes {
			if r.broker == broker {
				c.failing[p] = time.Time{}
				affected = true
			}
		}
		if affected {
			l.disrupt(c, now, now)
		}
	}
}

// endOutage notes that clients can reach a broker again.
func (l *Ledger) endOutage(broker int32, now time.Time) {
	for _, p := range l.partitions {
		if p.leader.Broker == broker {
			p.noteLeaderBack(now)
		}
	}
	for _, c := range l.clients {
		for p, until := range c.failing {
			if !until.IsZero() {
				continue
			}
			believed := l.nodes[c.routes[p].broker]
			if !believed.ongoing() {
				c.failing[p] = now.Add(unreadFor)
				c.lastDisruption = now
			}
		}
	}
}

// noteNewLeader ends the outage of a partition, even if its former leader stays down.
func (l *Ledger) noteNewLeader(p *partitionLedger, now time.Time) {
	p.noteLeaderBack(now)
	for _, c := range l.clients {
		if until, failing := c.failing[p]; failing && until.IsZero() {
			c.failing[p] = now.Add(unreadFor)
			c.lastDisruption = now
		}
	}
}

func (p *partitionLedger) noteLeaderBack(now time.Time) {
	if p.leaderBack.IsZero() {
		p.leaderBack = now
	}
}

// MinDelay is the shortest wait for a response that counts as a delay. Requests do not name the client's
// own timeout. A longer wait is a disruption only if a fault has caused it.
const MinDelay = 200 * time.Millisecond

// noteIfDelayed notes a disruption if a fault has delayed the response to an acknowledged attempt.
func (l *Ledger) noteIfDelayed(a *attempt) {
	if a.errorCode != 0 || a.delayed || !a.Slow {
		return
	}
	sent := a.sentAt()
	brokerState := l.nodes[a.conn.broker]
	paused := brokerState.ongoing() || (brokerState.Seq > 0 && brokerState.until.After(sent))
	obstructed := a.partition.lastObstruction.After(a.arrivedAt)
	if !paused && !obstructed && !a.conn.lastHeld.After(sent) {
		return
	}
	a.delayed = true
	a.conn.lastHeld = later(a.conn.lastHeld, a.respondedAt) // The next requests have waited behind it.
	l.disrupt(a.client, sent, sent.Add(MinDelay))
}

// Obstructed records that a Produce request for a partition has waited for [MinDelay], and that a
// broker, link or disk which it needs has a fault. It is for minikafka's own packages.
func (l *Ledger) Obstructed(id log.PartitionID) {
	l.update(func(l *Ledger) {
		if p := l.edit(id); p != nil {
			p.lastObstruction = l.now
		}
	})
}

// noteReplicasChanged notes a new leader or ISR. Behind a proxy, that is the only sign of a fault between brokers. It
// explains the slow responses of the time in which the proxy had not yet asked for it.
func (l *Ledger) noteReplicasChanged(p *partitionLedger) {
	if !l.Outside {
		return
	}
	p.lastObstruction = l.now
	for a := range l.journal.since(l.now.Add(-2 * unreadFor)) {
		if a.partition == p && a.respondedAt.Sub(a.arrivedAt) >= MinDelay {
			l.noteIfDelayed(a)
		}
	}
}

// Held records what the faults of requests have done to any request: for how long they have held it up, and
// whether they have closed its connection. It must be called before [Ledger.Answer], and is for minikafka's own packages.
func (l *Ledger) Held(x *Exchange, held time.Duration, closed bool) {
	if !closed && held < MinDelay/maxInFlight { // The delays of requests in flight add up.
		return
	}
	l.update(func(l *Ledger) {
		now := l.now
		l.connection(x).lastHeld = now
		switch kmsg.Key(x.Request.Key()) {
		case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.AddPartitionsToTxn:
			// A producer sends these on the way to one broker, while others may already have their part of the call.
			if closed || held >= MinDelay {
				c := l.client(x.ClientID, now)
				c.awaitRetry(nil, now)
				l.disrupt(c, now.Add(-held), now.Add(-held))
			}
		default:
		}
	})
}
