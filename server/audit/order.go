package audit

import (
	"cmp"
	"math"
	"slices"

	"github.com/minikafka/minikafka/log"
)

// producers tells apart the producers of a client id, by grouping their connections (union-find).
type producers map[*link]*link

func (p producers) of(k *link) *link {
	if p[k] == nil {
		return k
	}
	p[k] = p.of(p[k])
	return p[k]
}

func (p producers) join(a, b *link) {
	if a, b = p.of(a), p.of(b); a != b {
		p[b] = a
	}
}

// producers joins the connections that have a message or a producer id in common. It also joins one that was left
// without an answer with the next one that its client id opened to the same broker.
func (t *trace) producers(messages []*message) producers {
	p := producers{}
	for _, m := range messages {
		for _, s := range m.tries[1:] {
			if !m.repeated {
				p.join(m.first().link, s.link)
			}
		}
	}
	ids, left, known := map[int64]*link{}, map[linkKey]*link{}, map[*link]bool{}
	for _, x := range slices.SortedStableFunc(slices.Values(t.exhibits), func(a, b *exhibit) int { return a.arrived.Compare(b.arrived) }) {
		if x.who.Idempotent {
			ids[x.who.ID] = cmp.Or(ids[x.who.ID], x.link)
			p.join(ids[x.who.ID], x.link)
			continue
		}
		client := linkKey{x.link.broker, x.who.ClientID}
		if !known[x.link] && left[client] != nil {
			p.join(left[client], x.link)
			delete(left, client)
		}
		if known[x.link] = true; x.outcome == noAnswer {
			left[client] = x.link
		}
	}
	return p
}

// writer is a connection that writes to a partition.
type writer struct {
	*link
	*part
}

// checkStamps notes if a client's timestamps go back: within a batch, or in a tenth of the batches that are no resends.
func (t *trace) checkStamps(x *exhibit, records []log.Record) {
	if x.number == 0 || len(records) == 0 {
		return // from the log
	}
	w, first := writer{x.link, x.part}, records[0].Timestamp
	switch {
	case !x.live(first) || !slices.IsSortedFunc(records, func(a, b log.Record) int { return cmp.Compare(a.Timestamp, b.Timestamp) }):
		t.eventTime[x.who.ClientID] = math.MaxInt32
	case x.wary:
	case first < t.stamps[w]:
		t.eventTime[x.who.ClientID] += 10
	default:
		t.eventTime[x.who.ClientID]--
	}
	t.stamps[w] = records[len(records)-1].Timestamp
}

// entry is the first copy of a message in the log.
type entry struct {
	*message
	stored sighting
	seen   sighting // the try that a broker has read first
}

// judgeOrder reports the messages that are in the log after one that their producer sent later.
func (t *trace) judgeOrder(messages []*message) {
	var entries []entry
	for _, m := range messages {
		if copies := m.copies(); len(copies) > 0 {
			entries = append(entries, entry{m, copies[0], slices.MinFunc(m.tries, byArrival)})
		}
	}
	for i, s := range t.bystanders {
		entries = append(entries, entry{&message{tries: t.bystanders[i : i+1]}, s, s})
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.stored.offset(), b.stored.offset()) })
	// Of the entries so far, those that were sent last: by their timestamps, and by their arrival.
	type front struct{ newest, latest entry }
	fronts, producers := map[writer]*front{}, t.producers(messages)
	for _, e := range entries {
		w := writer{producers.of(e.stored.link), e.stored.part}
		f := fronts[w]
		if f == nil {
			fronts[w] = &front{e, e}
			continue
		}
		if e.payload != nil && !e.repeated && (t.sentBefore(e, f.newest) || t.sentBefore(e, f.latest)) {
			t.reordered(e)
		}
		if cmp.Or(cmp.Compare(e.first().stamp, f.newest.first().stamp), byArrival(e.first(), f.newest.first())) > 0 {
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
	case a.part != e.stored.part:
		return false
	case sameEpoch(a, e.stored) && sameEpoch(a, ahead.stored) && !a.who.library().resendsCalls:
		return false
	case a.stamp != b.stamp && t.eventTime[a.who.ClientID] <= 0:
		return a.stamp < b.stamp // also if its first try has reached no broker
	case len(e.tries) == 1 && a.outcome == 0:
		return false
	case a.link == b.link:
		return byArrival(a, b) < 0
	}
	return byArrival(e.seen, ahead.seen) < 0
}

func (t *trace) reordered(e entry) {
	s := e.first()
	cause := s.trouble() + ", and sent again after later records"
	if s == e.stored && s.outcome == 0 {
		cause = "the records were delayed by a failure, and stored after later records"
	} else if s == e.stored {
		cause = s.trouble() + ", and stored after later records"
	}
	t.find(Reordered, e.message, s, cause, e.againstReordering(), e.stored)
}
