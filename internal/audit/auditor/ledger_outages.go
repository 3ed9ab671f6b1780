package auditor

import (
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file keeps the times in which brokers were down, and chooses those that a record has met.

// outagesKept is how many outages the ledger remembers.
const outagesKept = 64

// outage is a time in which a broker was out of service.
type outage struct {
	audit.Event           // with a text such as "crashed"
	until       time.Time // when it ran again
}

func (o *outage) ongoing() bool { return o.Seq > 0 && o.until.IsZero() }

// endsProcess reports whether the broker is known to have ended, and was not only paused or out of reach.
func (o *outage) endsProcess() bool { return o.Name != "" && o.Name != Paused.Fault }

// outageBehind returns the outage that is why an attempt got no response, or the zero value. If the broker has had several since
// it last ran, the client has met the first. A paused broker may also have just resumed, after the client has timed out.
func (l *Ledger) outageBehind(a *attempt) outage {
	latest := l.nodes[a.conn.broker]
	if latest.ongoing() {
		isFirst := func(o outage) bool { return o.Broker == latest.Broker && o.ongoing() }
		if i := slices.IndexFunc(l.outages, isFirst); i >= 0 {
			return l.outages[i]
		}
		return latest
	}
	mayHaveTimedOut := a.Slow && !asksForNoAcks(a.producer)
	if !latest.endsProcess() && mayHaveTimedOut && a.respondedAt.Sub(latest.until) < time.Second {
		return latest
	}
	return outage{}
}

// endOfLeader returns the outage with which the latest leader of a partition has stopped leading, or the zero value.
func (l *Ledger) endOfLeader(p *partitionLedger) outage {
	isSinceElection := func(o outage) bool { return !o.Time.Before(p.cause.at) && (o.Seq > p.cause.seq() || l.Outside) }
	for _, o := range l.outages {
		if o.Broker == p.leader.Broker && o.endsProcess() && isSinceElection(o) {
			return o
		}
	}
	latest := l.nodes[p.leader.Broker]
	hasResumed := latest.Name == Paused.Fault && !latest.ongoing() // Nothing shows whether the pause was too long.
	if hasResumed || !isSinceElection(latest) {
		return outage{}
	}
	return latest
}

// failedSince counts the brokers that have crashed or lost power since some time, and reports whether one has lost power.
func failedSince(outages []outage, since time.Time) (brokers int, lostPower bool) {
	failed := map[int32]bool{}
	for _, o := range outages {
		if !o.Time.Before(since) && (o.Name == PoweredOff.Fault || o.Name == Crashed.Fault) {
			failed[o.Broker] = true
			lostPower = lostPower || o.Name == PoweredOff.Fault
		}
	}
	return len(failed), lostPower
}

func (l *Ledger) noteDown(e audit.Event) {
	l.nodes[e.Broker] = outage{Event: e}
	l.outages = append(l.outages, outage{Event: e})
	if len(l.outages) > outagesKept {
		l.outages = slices.Delete(l.outages, 0, 1)
	}
}

func (l *Ledger) noteUp(broker int32) {
	l.nodes[broker] = outage{Event: l.nodes[broker].Event, until: l.now}
	for i := range l.outages {
		if o := &l.outages[i]; o.Broker == broker && o.ongoing() {
			o.until = l.now
		}
	}
}

// outagesAround returns the outages between the calls of Sent for an id and for the one before it. If there was none, the record
// may have waited in its producer, or the test may report its results late. Then any outage can have hit it.
func (c *sentCheck) outagesAround(number sent.Number) (around []outage) {
	from := c.start.at
	if number > 0 {
		from = c.Time(&c.IDs[number-1])
	}
	to := c.LastTime(&c.IDs[number])
	all := c.topics[0].outages
	around = lists.Filter(all, func(o outage) bool { return o.beganBetween(c.start.at, to) && (o.ongoing() || o.until.After(from)) })
	if len(around) == 0 {
		return all
	}
	return around
}

func (o *outage) beganBetween(start, end time.Time) bool {
	return !o.Time.Before(start) && !o.Time.After(end)
}

// asSetbacks gives the outages that began between start and end the form of setbacks, so that they are sorted and printed
// with those. If there are too many to show, those of one kind become one.
func asSetbacks(outages []outage, start, end time.Time) (all []*setback) {
	outages = slices.DeleteFunc(slices.Clone(outages), func(o outage) bool { return !o.beganBetween(start, end) })
	byFault := map[string]*setback{}
	for _, o := range outages {
		if s := byFault[o.Name]; s != nil && len(outages) > setbacksShown {
			s.at = o.Time
			s.manyBrokers = s.manyBrokers || s.Broker != o.Broker
			continue
		}
		s := &setback{Setback: advice.Setback{Kind: advice.Closed, Broker: o.Broker, What: o.Text}, first: o.Time, at: o.Time}
		byFault[o.Name] = s
		all = append(all, s)
	}
	return all
}
