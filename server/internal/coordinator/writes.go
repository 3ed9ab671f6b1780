package coordinator

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/log"
)

// waiter is an operation that waits until everything written so far is committed.
type waiter struct {
	answers  []func(error)
	offset   int64     // has to be committed
	deadline time.Time // the zero time means none
	done     bool
}

func (w *waiter) finish(err error) {
	if w.done {
		return
	}
	w.done = true
	for _, f := range w.answers {
		f(err)
	}
	w.answers = nil
}

// batch is a batch of records that are not in the log yet.
type batch struct {
	base    int64
	records []log.Record
	bytes   int
	began   time.Time
	waiters []*waiter
	// producer is nil outside of transactions. Otherwise the batch has the records of one
	// operation, whose waiter is the first.
	producer *log.ProducerBatch
}

func (b *batch) add(r log.Record, now time.Time) {
	r.Timestamp = now.UnixMilli()
	b.records = append(b.records, r)
	b.bytes += sizeOf(r.Key, r.Value)
}

func (b *batch) fail(err error) {
	for _, w := range b.waiters {
		w.finish(err)
	}
}

// writes are a shard's records on their way to the log (CoordinatorBatch and
// DeferredEventQueue). The shard's state includes them. The timeline has a snapshot at the
// base of each batch, and at the end of those that are closed.
type writes struct {
	next      int64 // offset of the next record
	written   int64 // end of what is in the log
	committed int64 // a snapshot
	led       bool  // committed has followed a leader's high watermark; it says nothing before
	// A batch passes through these fields, in this order.
	open      *batch
	queued    []*batch
	appending *batch
	result    Appending // of appending

	waiting  []*waiter // for the high watermark, by offset
	timeouts []*waiter // by deadline
	// diverged is set when the log holds other records than the state.
	diverged bool
}

// stored is closed when the append in progress has finished.
func (w *writes) stored() <-chan struct{} {
	if w.result == nil {
		return nil
	}
	return w.result.Stored()
}

// nextDue is when the next waiter times out or the open batch has to be closed.
func (w *writes) nextDue(linger time.Duration) (at time.Time, ok bool) {
	for len(w.timeouts) > 0 && w.timeouts[0].done {
		w.timeouts[0] = nil
		w.timeouts = w.timeouts[1:]
	}
	if len(w.timeouts) > 0 {
		at, ok = w.timeouts[0].deadline, true
	}
	if w.open != nil && w.appending == nil {
		if flush := w.open.began.Add(max(linger, 0)); !ok || flush.Before(at) {
			at, ok = flush, true
		}
	}
	return at, ok
}

// last is the newest batch that is not in the log, or nil.
func (w *writes) last() *batch {
	switch n := len(w.queued); {
	case w.open != nil:
		return w.open
	case n > 0:
		return w.queued[n-1]
	}
	return w.appending
}

// failAll fails all waiters.
func (w *writes) failAll(err error) {
	unwritten, waiting := w.takeUnwritten(), w.waiting
	*w = writes{}
	for _, l := range waiting {
		l.finish(err)
	}
	for _, b := range unwritten {
		b.fail(err)
	}
}

// takeUnwritten removes the batches that are not in the log, and returns them.
func (w *writes) takeUnwritten() []*batch {
	list := slices.Concat([]*batch{w.appending}, w.queued, []*batch{w.open})
	w.appending, w.result, w.queued, w.open = nil, nil, nil, nil
	return slices.DeleteFunc(list, func(b *batch) bool { return b == nil })
}

// commit follows the high watermark and answers the waiters below it. It reports whether
// the high watermark has moved.
func (p *partition) commit() (moved bool) {
	w := &p.writes
	// In this order: a partition that leads again has been closed before.
	offset, leads := p.log.HighWatermark()
	if !leads || p.closed() {
		return false
	}
	moved, w.led = !w.led, true
	if at, ok := p.timeline.Floor(min(offset, w.written)); ok && at > w.committed {
		w.committed, moved = at, true
		p.timeline.Release(at)
	}
	n := 0
	for ; n < len(w.waiting) && (w.waiting[n].done || w.waiting[n].offset <= w.committed); n++ {
	}
	done := w.waiting[:n:n]
	w.waiting = w.waiting[n:]
	for _, l := range done {
		l.finish(nil)
	}
	return moved
}

// updateWrites handles finished appends, commits, timeouts and the linger time, and starts
// the next append. It reports whether anything has changed for readers or waiters.
func (p *partition) updateWrites() (changed bool) {
	w := &p.writes
	changed = p.finishAppend()
	changed = p.commit() || changed
	for now := time.Now(); len(w.timeouts) > 0; w.timeouts = w.timeouts[1:] {
		if l := w.timeouts[0]; !l.done {
			if l.deadline.After(now) {
				break
			}
			l.finish(kerr.CoordinatorNotAvailable) // TimeoutException; the records stay
			changed = true
		}
	}
	if w.open != nil && w.appending == nil && !w.open.began.Add(p.rt.config.Linger).After(time.Now()) {
		p.closeBatch()
	}
	p.appendNext()
	return changed
}
