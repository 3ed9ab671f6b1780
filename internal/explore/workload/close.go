package workload

import (
	"fmt"
	"time"

	"github.com/minikafka/minikafka/internal/base/english"
)

// hang is what was seen when the code hung.
type hang struct {
	// how completes "the code ...".
	how    string
	places []string
	// tally counts the records. isInClose is set if each had its result.
	tally     string
	isInClose bool
}

const (
	// lateResults is how long a callback may lag behind the close.
	lateResults = 2 * time.Second
	// quickClose is the time in which code that has held its records sends a few, unlike code that is merely slow.
	quickClose = 2 * time.Second
)

// close closes the code, and waits for its end as long as it makes progress. It returns how many records were not settled
// before, and how long it has taken.
func (r *Run) close() (pending int, took time.Duration) {
	r.open()
	begun := time.Now()
	pending = r.askToClose()
	if r.hang == nil && !r.awaitEnd() {
		r.noteHang(fmt.Sprintf("did not end, and made no progress for %v", r.Patience))
	}
	took = time.Since(begun)
	if r.isFirst() {
		r.pace.Round = time.Since(r.opened) - r.pace.Start
		r.pace.Lags = pending > 0
		r.pace.Holds = r.pace.Lags && took < quickClose
	}
	if r.hang == nil {
		r.awaitFor(lateResults, r.hasLastResult)
	}
	return pending, took
}

// hasLastResult is a condition for code that has ended.
func (r *Run) hasLastResult() bool {
	process, isProcess := r.Code.(Process)
	return r.results == len(r.records) || r.endErr != nil || (isProcess && process.HasExited())
}

func (r *Run) awaitEnd() bool {
	hasEnded := func() bool {
		if r.isRunning() {
			r.OnStart()
		}
		return r.hasEnded
	}
	if r.isFirst() { // No other run can have slowed it down.
		return r.await(r.Patience, hasEnded)
	}
	return r.awaitComputing(r.Patience, hasEnded)
}

// noteHang notes how and where the code hangs. Nothing that the code does later counts.
func (r *Run) noteHang(how string) {
	if r.ctx.Err() != nil {
		return
	}
	r.hang = &hang{how: how}
	r.holds(func() bool {
		r.hang.isInClose = r.results == len(r.records)
		r.hang.tally = fmt.Sprintf("%s, %s, %d stored", english.Plural(len(r.records), "record"), english.Plural(r.results, "result"), r.stored)
		return true
	})
	r.hang.places = r.places()
}
