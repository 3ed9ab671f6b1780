package log

import (
	"runtime"
	"sync"
)

// maxGroup and maxGroupBytes bound the requests, and their batches, that share one
// transaction. A single request may be larger.
const (
	maxGroup      = 1024
	maxGroupBytes = 32 << 20
)

// lowEvery is after how many commits a waiting request of low priority is served.
const lowEvery = 8

// request is one change of the file.
type request struct {
	// run makes the change. It is called again, in another transaction, if a request
	// that shared the first one has failed.
	run func(*fileTx) error
	// bytes is the size of the batches it writes, for Options.BeforeCommit.
	bytes int
	// later is set if the change may stay in the buffer. run must then find errors before it
	// changes anything.
	later bool
	// sync asks for a sync, which makes the commit a sync point.
	sync bool
	// byPolicy is set if that sync comes from [DB.SyncWanted].
	byPolicy bool
	// low is set for background work, which runs behind appends.
	low bool
	// alone is set for a request that must not share its transaction.
	alone bool
	// exclusive, if set, runs instead of run, outside of any transaction, as the last
	// use of the file.
	exclusive func()
	// abort fails the requests that wait.
	abort bool

	err  error
	turn chan bool // receives true to lead the next commit, false when done
}

// writer groups the requests of all partitions into transactions. It has no goroutine:
// the caller of the first request leads the commit. Callers that arrive meanwhile wait,
// and one of them leads the next commit. So a single append needs no channel, and a busy
// file commits many requests at once.
type writer struct {
	commit func([]*request)

	mu     sync.Mutex // guards the fields below; not held during a commit or a wait
	busy   bool
	closed bool
	// crowded is set if the last transaction was shared. The next leader then yields
	// first, so that the other goroutines can join its commit.
	crowded bool
	queue   []*request
	lows    []*request
	passed  int // commits since a request of lows was served
}

// submit runs the request in a transaction and returns its error.
func (w *writer) submit(r *request) error {
	w.mu.Lock()
	if w.closed {
		w.mu.Unlock()
		return ErrClosed
	}
	w.closed = r.exclusive != nil
	if r.abort {
		for _, q := range append(w.queue, w.lows...) {
			q.err = ErrClosed
			q.turn <- false // never blocks
		}
		w.queue, w.lows = nil, nil
	}
	if !w.busy {
		w.busy = true
		crowded := w.crowded
		w.mu.Unlock()
		if crowded {
			runtime.Gosched()
		}
		w.lead(r)
		return r.err
	}
	r.turn = make(chan bool, 1)
	if r.low {
		w.lows = append(w.lows, r)
	} else {
		w.queue = append(w.queue, r)
	}
	w.mu.Unlock()
	if <-r.turn {
		runtime.Gosched()
		w.lead(r)
	}
	return r.err
}

// shut ends the writer and then runs last, which has the file for itself. With drain,
// waiting requests are served first; otherwise they fail.
func (w *writer) shut(drain bool, last func()) error {
	return w.submit(&request{exclusive: last, abort: !drain})
}

// lead commits r together with waiting requests, and passes the lead on.
func (w *writer) lead(r *request) {
	if r.exclusive != nil {
		// busy stays set: no commit follows.
		r.err = guard(func() error { r.exclusive(); return nil })
		return
	}
	w.mu.Lock()
	group := w.gather(r)
	w.mu.Unlock()
	if err := guard(func() error { w.commit(group); return nil }); err != nil {
		for _, g := range group {
			g.err = err
		}
	}
	w.mu.Lock()
	w.crowded = len(group) > 1
	next := w.next()
	w.busy = next != nil
	w.mu.Unlock()
	for _, g := range group[1:] {
		g.turn <- false
	}
	if next != nil {
		next.turn <- true
	}
}

// gather returns r and the requests that share its transaction. The caller holds mu.
func (w *writer) gather(r *request) []*request {
	group := []*request{r}
	if r.alone {
		return group
	}
	n, bytes := 0, r.bytes
	for n < len(w.queue) && len(group) < maxGroup && w.queue[n].exclusive == nil && !w.queue[n].alone {
		if bytes += w.queue[n].bytes; bytes > maxGroupBytes {
			break
		}
		group = append(group, w.queue[n])
		n++
	}
	w.queue = w.queue[n:]
	if len(w.queue) == 0 {
		w.queue = nil
	}
	if r.low {
		w.passed = 0
		return group
	}
	w.passed++
	if len(w.lows) > 0 && w.passed >= lowEvery {
		group = append(group, w.lows[0])
		w.lows = w.lows[1:]
		w.passed = 0
	}
	return group
}

// next returns the request that leads the next commit. The caller holds mu.
func (w *writer) next() *request {
	var r *request
	switch {
	case len(w.queue) > 0 && (w.queue[0].exclusive == nil || len(w.lows) == 0):
		r, w.queue = w.queue[0], w.queue[1:]
	case len(w.lows) > 0:
		r, w.lows = w.lows[0], w.lows[1:]
	}
	return r
}
