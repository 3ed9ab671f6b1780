package audit

import (
	"cmp"
	"math"
	"slices"

	"github.com/minikafka/minikafka/log"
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

// producers joins the connections that have a message or a producer id in common. It also joins one that was left
// without a response with the next one that its client id opened to the same broker.
func (t *trace) producers(messages []*message) producers {
	p := producers{}
	for _, m := range messages {
		for _, o := range m.attempts[1:] {
			if !m.repeated {
				p.join(m.first().conn, o.conn)
			}
		}
	}
	ids := map[int64]*connection{}          // the first connection of each producer id
	left := map[connectionKey]*connection{} // those with an unanswered request, by broker and client id
	known := map[*connection]bool{}
	arrivalOrder := func(a, b *resolvedAttempt) int { return a.arrivedAt.Compare(b.arrivedAt) }
	for _, a := range slices.SortedStableFunc(slices.Values(t.attempts), arrivalOrder) {
		if a.producer.Idempotent {
			ids[a.producer.ID] = cmp.Or(ids[a.producer.ID], a.conn)
			p.join(ids[a.producer.ID], a.conn)
			continue
		}
		client := connectionKey{a.conn.broker, a.producer.ClientID}
		if !known[a.conn] && left[client] != nil {
			p.join(left[client], a.conn)
			delete(left, client)
		}
		known[a.conn] = true
		if a.errorCode == noResponse {
			left[client] = a.conn
		}
	}
	return p
}

// writer is a connection that writes to a partition.
type writer struct {
	*connection
	*partitionEvidence
}

// checkTimestamps notes if a client's timestamps go back: within a batch, or in a tenth of the batches that are no resends.
func (t *trace) checkTimestamps(a *resolvedAttempt, records []log.Record) {
	if a.order == 0 || len(records) == 0 {
		return // from the log
	}
	w := writer{a.conn, a.partition}
	first := records[0].Timestamp
	ascending := slices.IsSortedFunc(records, func(a, b log.Record) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	switch {
	case !a.isSendTime(first) || !ascending:
		t.eventTime[a.producer.ClientID] = math.MaxInt32
	case a.mayBeResend: // A resend may be older than the batch before it.
	case first < t.lastTimestamps[w]:
		t.eventTime[a.producer.ClientID] += 10
	default:
		t.eventTime[a.producer.ClientID]--
	}
	t.lastTimestamps[w] = records[len(records)-1].Timestamp
}

// entry is the first copy of a message in the log.
type entry struct {
	*message
	stored occurrence
	seen   occurrence // the attempt that a broker has read first
}

// judgeOrder reports the messages that are in the log after one that their producer sent later.
func (t *trace) judgeOrder(messages []*message) {
	var entries []entry
	for _, m := range messages {
		if copies := m.copies(); len(copies) > 0 {
			entries = append(entries, entry{m, copies[0], slices.MinFunc(m.attempts, byArrival)})
		}
	}
	for i, o := range t.untraced {
		entries = append(entries, entry{&message{attempts: t.untraced[i : i+1]}, o, o})
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.stored.offset(), b.stored.offset()) })
	// Of the entries so far, those that were sent last: by their timestamps, and by their arrival.
	type front struct{ newest, latest entry }
	fronts := map[writer]*front{}
	producers := t.producers(messages)
	for _, e := range entries {
		w := writer{producers.of(e.stored.conn), e.stored.partition}
		f := fronts[w]
		if f == nil {
			fronts[w] = &front{e, e}
			continue
		}
		// Equal messages cannot be told apart, so their order is unknown. So is that of messages far from
		// a failure, because an application's timestamps can go back.
		identifiable := e.payload != nil && !e.repeated && slices.ContainsFunc(e.attempts, occurrence.nearFailure)
		if identifiable && (t.sentBefore(e, f.newest) || t.sentBefore(e, f.latest)) {
			t.reordered(e)
		}
		if bySending(e.first(), f.newest.first()) > 0 {
			f.newest = e
		}
		if byArrival(e.seen, f.latest.seen) > 0 {
			f.latest = e
		}
	}
}

// sentBefore reports whether the application has sent e before a message that is ahead of it in the log.
func (t *trace) sentBefore(e, ahead entry) bool {
	a, b := e.first(), ahead.first()
	switch {
	case a.partition != e.stored.partition:
		return false // It was resent to another partition, and Kafka has no order across partitions.
	case sameEpoch(a, e.stored) && sameEpoch(a, ahead.stored) && !a.producer.library().resendsCalls:
		return false // The broker has checked the sequence numbers.
	case a.timestampMs != b.timestampMs && t.eventTime[a.producer.ClientID] <= 0:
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
	t.find(Reordered, e.message, o, cause, e.againstReordering(), e.stored)
}
