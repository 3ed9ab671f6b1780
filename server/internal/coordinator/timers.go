package coordinator

import (
	"cmp"
	"container/heap"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// timer is a scheduled operation (EventBasedCoordinatorTimer).
type timer struct {
	key   string
	at    time.Time
	order uint64 // in which timers were scheduled
	op    func() (Outcome, error)
	// remind takes the place of op in a timer that changes nothing.
	remind func()
	retry  bool
	index  int // in the heap
}

// timers are a shard's timers, by key and by time.
type timers struct {
	byKey  map[string]*timer
	byTime timerHeap
	// running are timers whose operation has not finished and may have to run again.
	running map[string]*timer
	count   uint64
}

func newTimers() timers {
	return timers{byKey: map[string]*timer{}, running: map[string]*timer{}}
}

func (t *timers) set(key string, at time.Time, retry bool, op func() (Outcome, error)) {
	t.cancel(key)
	t.count++
	n := &timer{key: key, at: at, order: t.count, op: op, retry: retry}
	t.byKey[key] = n
	heap.Push(&t.byTime, n)
}

func (t *timers) cancel(key string) {
	delete(t.running, key)
	if n := t.byKey[key]; n != nil {
		delete(t.byKey, key)
		heap.Remove(&t.byTime, n.index)
	}
}

// next is the time of the next timer.
func (t *timers) next() (at time.Time, ok bool) {
	if len(t.byTime) == 0 {
		return at, false
	}
	return t.byTime[0].at, true
}

// due removes and returns a timer that is due and is among the first so many scheduled.
func (t *timers) due(now time.Time, first uint64) *timer {
	if len(t.byTime) == 0 || t.byTime[0].at.After(now) || t.byTime[0].order > first {
		return nil
	}
	n := heap.Pop(&t.byTime).(*timer)
	delete(t.byKey, n.key)
	return n
}

// runTimers runs the timers that are due. Timers that these schedule run next time, so
// that events get their turn.
func (p *partition) runTimers() (ran bool) {
	now, first := time.Now(), p.timers.count
	for {
		t := p.timers.due(now, first)
		if t == nil {
			return ran
		}
		ran = true
		if t.remind != nil {
			_ = p.guarded("running a reminder", t.remind) // It logs a panic.
			continue
		}
		p.timers.running[t.key] = t
		p.execute(func(Shard) (Outcome, error) { return t.op() }, nil, func(err error) { p.timerDone(t, err) })
	}
}

// timerDone logs a failed operation, or schedules it again.
func (p *partition) timerDone(t *timer, err error) {
	last := p.timers.running[t.key] == t
	if last {
		delete(p.timers.running, t.key)
	}
	switch {
	case err == nil:
	case t.retry && last: // also after NOT_COORDINATOR: the shard may stay for the next epoch
		p.logger.Info("a timer's operation failed and will run again", "timer", t.key, "error", err)
		p.timers.set(t.key, time.Now().Add(RetryAfter), true, t.op)
	case !errors.Is(err, kerr.NotCoordinator) && !errors.Is(err, kerr.CoordinatorLoadInProgress):
		p.logger.Warn("a timer's operation failed", "timer", t.key, "error", err)
	}
}

// Schedule is Context's.
func (p *partition) Schedule(key string, d time.Duration, op func() (Outcome, error)) {
	p.timers.set(key, time.Now().Add(d), false, op)
}

// ScheduleRetried is Context's.
func (p *partition) ScheduleRetried(key string, d time.Duration, op func() (Outcome, error)) {
	p.timers.set(key, time.Now().Add(d), true, op)
}

// Remind is Context's.
func (p *partition) Remind(key string, d time.Duration, remind func()) {
	p.Schedule(key, d, nil)
	p.timers.byKey[key].remind = remind
}

// Cancel is Context's.
func (p *partition) Cancel(key string) { p.timers.cancel(key) }

// Scheduled is Context's.
func (p *partition) Scheduled(key string) bool { return p.timers.byKey[key] != nil }

// Until is Context's.
func (p *partition) Until(key string) time.Duration {
	t := p.timers.byKey[key]
	if t == nil {
		return 0
	}
	return max(time.Until(t.at), 1)
}

// timerHeap is a heap with the next timer first.
type timerHeap []*timer

// Len is heap.Interface's.
func (h timerHeap) Len() int { return len(h) }

// Less is heap.Interface's.
func (h timerHeap) Less(i, j int) bool {
	return cmp.Or(h[i].at.Compare(h[j].at), cmp.Compare(h[i].order, h[j].order)) < 0
}

// Swap is heap.Interface's.
func (h timerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

// Push is heap.Interface's.
func (h *timerHeap) Push(x any) {
	n := x.(*timer)
	n.index = len(*h)
	*h = append(*h, n)
}

// Pop is heap.Interface's.
func (h *timerHeap) Pop() any {
	old := *h
	n := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return n
}
