package workload

import (
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// attempts are the sends with which the code had to show that it has recovered.
type attempts struct {
	// when completes "gets no more records ...".
	when    string
	records []*record
	// isPartial is set if some have arrived, but others keep failing.
	isPartial bool
}

// mustRecover requires that a record is stored again. The code may back off or reconnect, so it gets attempts until the Patience ends.
func (r *Run) mustRecover(when string) {
	r.await(r.quiet(), func() bool { return !r.Accident.Status().UnderWay })
	r.attempt(when, math.MaxInt)
}

// mustDeliverNext also requires that no attempt fails, because more attempts can hide a client that fails every other
// record. Transactions with librdkafka need two, also on Apache Kafka.
func (r *Run) mustDeliverNext(when string) {
	isLibrdkafka := func(library string) bool { return advice.Libraries[library].IsLibrdkafka }
	mayFail := 0
	if r.usesTransactions() && slices.ContainsFunc(r.Trace().Libraries, isLibrdkafka) {
		mayFail = 1
	}
	r.attempt(when, mayFail)
}

func (r *Run) usesTransactions() bool { return r.Trace().Count("EndTxn") > 0 }

func heldBack(what string) report.Gap {
	return report.Gap{What: what, Why: "the code held the records back", Remedy: "Let it send them within a second in this test."}
}

// arrival returns the condition that a record has arrived.
func (r *Run) arrival() func(*record) bool {
	// A transaction that an earlier producer has left open hides the records of later ones.
	trustsResults := r.usesTransactions()
	return func(rec *record) bool { return rec.isStored || (trustsResults && rec.hasResult() && rec.err == nil) }
}

// attempt sends a record every second until one is stored. It notes a lapse if more than some fail, or if the topic gets nothing for too long.
func (r *Run) attempt(when string, mayFail int) {
	a := attempts{when: when}
	hasArrived := r.arrival()
	var end time.Time
	for stored := -1; ; r.sleep(time.Second) {
		last := r.send(1)
		a.records = append(a.records, last...)
		r.settle(last)

		r.mu.Lock()
		isDone := slices.ContainsFunc(a.records, hasArrived)
		failures := countFailures(a.records)
		isHeld := r.pace.Lags && last[0].err == nil && !r.hasEnded
		if r.stored != stored { // The attempts may be waiting behind a burst.
			stored = r.stored
			end = time.Now().Add(r.Patience)
		}
		r.mu.Unlock()

		switch {
		case isDone:
			r.mustStayRecovered(when)
			return
		case isHeld:
			r.held = append(r.held, a)
			return
		case failures > mayFail || r.isOver() || time.Now().After(end):
			r.lapses = append(r.lapses, a)
			return
		}
	}
}

// series is a number of calls, each of which waits for the one before. It has enough of them for a pool of clients that take
// turns, but slow code gets only the fewest.
type series struct {
	fewest, most int
	pause        time.Duration
}

// size returns the number of records in the nth call. The first call and the last few have two, because code may have
// another path for such calls.
func (s series) size(n int) int {
	const lastFew = 4
	if n == 0 || n >= s.most-lastFew {
		return 2
	}
	return 1
}

var (
	quickSeries = series{fewest: 5, most: 50}
	// slowSeries suits code that limits its rate, or that lets its traffic grow slowly after an error.
	slowSeries = series{fewest: 16, most: 16, pause: time.Second}
)

// mustStayRecovered requires a series of calls without a failure, because one record does not show that all of the code
// works again. The code gets further series until the Patience ends.
func (r *Run) mustStayRecovered(when string) {
	a := attempts{when: when, isPartial: true}
	end := time.Now().Add(r.Patience)
	for s := quickSeries; !r.pace.Lags; s = slowSeries {
		calls, hasFailed := r.sendSeries(s)
		if !hasFailed {
			return
		}
		a.records = append(a.records, slices.Concat(calls...)...)
		if time.Now().After(end) {
			r.lapses = append(r.lapses, a)
			return
		}
	}
}

// sendSeries stops when all records of a call have failed. One of two may fail, because the code's queue may have only one place.
func (r *Run) sendSeries(s series) (calls [][]*record, hasFailed bool) {
	const enough = 4 * time.Second
	hasArrived := r.arrival()
	isPending := func(rec *record) bool { return rec.err == nil && !hasArrived(rec) }
	isFailure := func(call []*record) bool { return countFailures(call) == len(call) }
	begun := time.Now()
	for n := 0; n < s.most && !hasFailed && !r.isOver(); n++ {
		if n >= s.fewest && time.Since(begun) > enough {
			break
		}
		if !r.hasTimeFor(s.pause) {
			r.missed = ErrNoTime
			break
		}
		r.sleep(s.pause)
		call := r.sendInOneCall(s.size(n))
		calls = append(calls, call)
		r.noteAwaited()
		r.await(r.quiet(), func() bool { return !slices.ContainsFunc(call, isPending) })
		hasFailed = r.holds(func() bool { return slices.ContainsFunc(calls, isFailure) }) // A result may come only with the next call.
	}
	return calls, hasFailed
}

// countFailures is called with mu.
func countFailures(some []*record) (n int) {
	for _, rec := range some {
		if rec.err != nil {
			n++
		}
	}
	return n
}
