package auditor

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/server/audit"
)

// producers tells apart the producers of a client id, by grouping their connections (union-find).
type producers map[*connection]*connection

func (p producers) of(k *connection) *connection {
	if p[k] == nil {
		return k
	}
	p[k] = p.of(p[k])
	return p[k]
}

func (p producers) join(a, b *connection) {
	a, b = p.of(a), p.of(b)
	if a != b {
		p[b] = a
	}
}

// producers joins the connections that have a message or a producer id in common. It also joins those that replace each other.
func (t *trace) producers(messages []*message) producers {
	p := producers{}
	for _, m := range messages {
		for _, o := range m.attempts[1:] {
			if !m.repeated {
				p.join(m.first().conn, o.conn)
			}
		}
	}
	ids := map[int64]*connection{} // the first connection of each producer id
	for _, a := range t.attempts {
		p.join(a.origin, a.conn)
		p.join(cmp.Or(a.peer, a.conn), a.conn)
		if a.producer.Idempotent {
			ids[a.producer.ID] = cmp.Or(ids[a.producer.ID], a.conn)
			p.join(ids[a.producer.ID], a.conn)
		}
	}
	return p
}

// noteLeft notes if an attempt got no response. The next connection that its client id opens to the same broker
// then replaces its own, unless several producers have that id.
func (l *Ledger) noteLeft(a *attempt) {
	if a.errorCode != basis.NoResponse || a.producer.Idempotent || a.client.several {
		return
	}
	next := a.client.firstConnectionAfter(a.conn.broker, a.arrivedAt) // It may have been opened while the broker held the request.
	switch {
	case next == nil:
		a.client.left[a.conn.broker] = a.conn
	case next.replaces == nil && a.conn.origin() != next:
		next.replaces = a.conn
	}
}

// connectionsKept limits [client.opened].
const connectionsKept = 64

// firstConnectionAfter returns the first connection to a broker that has begun after some time, or nil.
func (c *client) firstConnectionAfter(broker int32, at time.Time) *connection {
	for _, k := range c.opened {
		if k.broker == broker && k.began.After(at) {
			return k
		}
	}
	return nil
}

// origin returns the first of the connections that have replaced each other. The caller holds the ledger's lock.
func (c *connection) origin() *connection {
	if c.replaces == nil {
		return c
	}
	c.replaces = c.replaces.origin()
	return c.replaces
}

// writer is a connection that writes to a partition.
type writer struct {
	*connection
	*partitionEvidence
}

// noteOrder notes if a client's timestamps go back in a tenth of the batches that are no resends.
func (a *attempt) noteOrder() {
	first := a.batch.BaseTimestamp
	switch {
	case a.batch.Magic < 2: // It has no valid header.
	case !a.isSendTime(first):
		a.stream.noteEventTime()
	case a.MayBeResend: // A resend may be older than the batch before it.
	case first < a.conn.timestamps[a.partition]:
		a.stream.disorder += 10
	default:
		a.stream.disorder--
	}
	a.conn.timestamps[a.partition] = a.batch.MaxTimestamp
	if s, n := a.stream, a.partition.id.Partition; !a.producer.Idempotent {
		s.wentBack = s.wentBack || a.batch.MaxTimestamp < s.newest[n]
		s.newest[n] = max(s.newest[n], a.batch.MaxTimestamp)
	}
}

// noteSeveralProducers notes if an older connection is still at work beside a newer one to the same broker.
func (a *attempt) noteSeveralProducers() {
	if r := a.client.routes[a.partition]; a.errorCode == 0 && a.producer.Acks != 0 && !a.MayBeResend {
		if other := r.acknowledged; other != nil && other.broker == a.conn.broker && other.number > a.conn.number {
			a.client.several = true
		}
		r.acknowledged = a.conn
	}
}

// noteEventTime notes that the application chooses the timestamps.
func (s *stream) noteEventTime() { s.disorder = math.MaxInt32 }

// entry is the first copy of a message in the log.
type entry struct {
	*message
	stored occurrence
	seen   occurrence // the attempt that a broker has read first
}

// untracedEntry returns the entry of a record that was sent once.
func untracedEntry(o occurrence) entry { return entry{&message{attempts: []occurrence{o}}, o, o} }

// ordering is the result of comparing the order of the log with the order of sending.
type ordering struct {
	overtaken []overtaking
	fronts    map[writer]*front
}

// overtaking is a message that is in the log after one that its producer sent later.
type overtaking struct{ late, ahead entry }

// front has those entries of a writer that were sent last: by their timestamps, and by their arrival.
type front struct{ newest, latest entry }

// entries returns those of the messages and of the untraced batches, by offset.
func (t *trace) entries(messages []*message) []entry {
	entries := make([]entry, 0, len(messages)+len(t.untraced))
	for _, m := range messages {
		mayLackFirstCopy := m.mayBeDeleted() && !m.first().producer.Idempotent
		if copies := m.copies(); len(copies) > 0 && !mayLackFirstCopy && !m.beginningForgotten() && !m.incomplete() {
			entries = append(entries, entry{m, copies[0], slices.MinFunc(m.attempts, byArrival)})
		}
	}
	for _, o := range t.untraced {
		if !o.mayLackAttempts() {
			entries = append(entries, untracedEntry(o))
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.stored.offset(), b.stored.offset()) })
	return entries
}

// order compares the entries of each producer.
func (t *trace) order(entries []entry, producers producers) ordering {
	order := ordering{fronts: map[writer]*front{}}
	compared := map[*resolvedAttempt]bool{} // the batches whose untraced records are done
	for _, e := range entries {
		w := writer{producers.of(e.stored.conn), e.stored.partition}
		if order.fronts[w] == nil {
			order.fronts[w] = &front{e, e}
			compared[e.stored.resolvedAttempt] = true
			continue
		}
		f := order.fronts[w]
		// Equal messages cannot be told apart, so their order is unknown. So is that of messages far from
		// a failure, because an application's timestamps can go back.
		identifiable := e.traced && !e.repeated && slices.ContainsFunc(e.attempts, occurrence.nearFailure)
		if identifiable {
			t.compareWithFront(&order, e, f)
		}
		if a := e.stored.resolvedAttempt; !compared[a] && a.nearFailure() {
			compared[a] = true
			t.compareUntraced(&order, a, f)
		}
		if bySending(e.first(), f.newest.first()) > 0 {
			f.newest = e
		}
		if byArrival(e.seen, f.latest.seen) > 0 {
			f.latest = e
		}
	}
	return order
}

// compareWithFront notes and reports whether an entry has been overtaken.
func (t *trace) compareWithFront(order *ordering, e entry, f *front) bool {
	for _, ahead := range []entry{f.newest, f.latest} {
		if t.sentBefore(e, ahead) {
			order.overtaken = append(order.overtaken, overtaking{e, ahead})
			if p := e.stored.partition; byArrival(e.seen, f.latest.seen) >= 0 {
				if p.lateByTimestamp == nil {
					p.lateByTimestamp = map[int64]bool{}
				}
				p.lateByTimestamp[e.stored.offset()] = true
			}
			return true
		}
	}
	return false
}

// compareUntraced compares the untraced records of a batch. Their timestamps rise, so only the first ones can be late.
func (t *trace) compareUntraced(order *ordering, a *resolvedAttempt, f *front) {
	for o := range a.occurrences {
		if o.timestampMs >= f.newest.first().timestampMs {
			return
		}
		_, traced := t.byHash[o.hash]
		untraced := !traced && t.isFresh(o) && !o.known(isResend|isRepeated)
		if untraced && !t.compareWithFront(order, untracedEntry(o), f) {
			return
		}
	}
}

// sentBefore reports whether the application has sent e before a message that is ahead of it in the log.
func (t *trace) sentBefore(e, ahead entry) bool {
	a, b := e.first(), ahead.first()
	// Transactions follow each other, so timestamps that go back in them are those of events, as in a stream processor.
	timestampsShowOrder := !t.eventTime && !a.producer.Transactional
	switch {
	case a.partition != e.stored.partition:
		return false // It was resent to another partition, and Kafka has no order across partitions.
	case sameEpoch(a, e.stored) && sameEpoch(a, ahead.stored) && keepsOrder(a.producer):
		return false // The broker has checked the sequence numbers.
	case a == e.stored && !a.mayBeDelayed():
		return false // The timestamps of two threads can cross without any failure.
	case a.timestampMs != b.timestampMs && timestampsShowOrder:
		return a.timestampMs < b.timestampMs // also if its first attempt has reached no broker
	case len(e.attempts) == 1 && a.errorCode == 0:
		return false // It was sent once, and stored when it arrived.
	case a.conn == b.conn:
		return byArrival(a, b) < 0
	}
	return byArrival(e.seen, ahead.seen) < 0
}

func (t *trace) reordered(e entry) {
	o := e.first()
	cause := o.resendReason() + ", and was sent again after later records"
	if o == e.stored && o.errorCode == 0 {
		cause = "the records were delayed by a failure, and stored after later records"
	} else if o == e.stored {
		cause = o.resendReason() + ", and was stored after later records"
	}
	t.find(audit.Reordered, e.message, o, cause, e.againstReordering(), e.stored)
}
