// Package faults makes requests of clients fail on purpose: with errors, delays, closed connections and lost responses.
//
// These names are for users, and the package minikafka has an alias for each: [Fault], [Status], [Effect] with its values,
// [Always], [UntilRemoved], and [Request] with its fields and its method Work. All other names are for minikafka's
// brokers and its proxy, and may change in any release.
//
// A broker asks the [Set] of its cluster about every request that it has decoded, so its
// handlers know nothing of faults. Without faults that costs one atomic load. The
// parts of a request that fail are found by walking the decoded request and the type
// of its response side by side (match.go, place.go), so this works for every API key.
package faults

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrClosed means that a fault closes the connection.
var ErrClosed = errors.New("faults: connection closed on purpose")

// Set is the faults of a cluster. It is safe for concurrent use. A nil Set has none.
type Set struct {
	// Note is told about the first requests that each fault disturbs. It may be nil.
	Note func(broker int32, text string)

	served []kmsg.Key
	hit    func()
	active atomic.Pointer[[]*installed] // may still apply, in the order they were added

	mu      sync.Mutex // guards the fields below, those of handles, and the counters of faults
	handles []*Handle
	lastID  int
}

// NewSet returns a set for brokers that serve these API keys. It calls hit after each
// request that a fault applied to.
func NewSet(served []kmsg.Key, hit func()) *Set { return &Set{served: served, hit: hit} }

// Any reports whether a fault may still apply.
func (s *Set) Any() bool { return len(s.current()) > 0 }

// current returns the faults that may still apply.
func (s *Set) current() []*installed {
	if s != nil {
		if active := s.active.Load(); active != nil {
			return *active
		}
	}
	return nil
}

// Add adds faults after the existing ones. They apply to requests that arrive from now
// on. The error says which fields have bad values.
func (s *Set) Add(faults ...Fault) (*Handle, error) { return s.install(faults, false, false) }

// install adds faults before or after the existing ones. A trap gets no number.
func (s *Set) install(faults []Fault, trap, first bool) (*Handle, error) {
	if len(faults) == 0 {
		return nil, errors.New("no fault was given: pass at least one")
	}
	h := &Handle{set: s, removed: make(chan struct{})}
	names := make([]string, len(faults))
	for i, f := range faults {
		ready, err := s.compile(f)
		if err != nil {
			return nil, err
		}
		ready.handle = h
		if f.Effect != Observe {
			h.isIdle.Store(true)
		}
		h.faults = append(h.faults, ready)
		names[i] = f.String()
	}
	h.what = strings.Join(names, "; ")
	s.mu.Lock()
	defer s.mu.Unlock()
	if !trap {
		s.lastID++
		h.id = s.lastID
	}
	at := len(s.handles)
	if first {
		at = 0
	}
	s.handles = slices.Insert(s.handles, at, h)
	s.activate()
	return h, nil
}

// activate finds the faults that may still apply; s.mu is held.
func (s *Set) activate() {
	var active []*installed
	for _, h := range s.handles {
		for _, f := range h.faults {
			if f.Count != 0 {
				active = append(active, f)
			}
		}
	}
	s.active.Store(&active)
}

// Handles returns the handles that have not been removed, including those whose faults
// no longer apply.
func (s *Set) Handles() []*Handle {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.handles), (*Handle).isTrap)
}

// Status describes the faults that may still apply.
func (s *Set) Status() []Status {
	var all []Status
	for _, h := range s.Handles() {
		if status := h.Status(); status.Left != 0 {
			all = append(all, status)
		}
	}
	return all
}

// Handle counts the requests that faults applied to, and removes the faults.
type Handle struct {
	id      int
	what    string
	faults  []*installed
	hits    int
	noted   atomic.Int64
	isIdle  atomic.Bool
	panic   atomic.Pointer[string]
	set     *Set
	removed chan struct{} // closed by Remove
}

// Hits returns the number of requests that the faults applied to.
func (h *Handle) Hits() int { return h.Status().Hits }

// IsIdle reports whether the faults are meant to disturb requests, but have matched none. It is not for users.
func (h *Handle) IsIdle() bool { return h.isIdle.Load() }

// Excuse keeps the faults from being idle. It is not for users.
func (h *Handle) Excuse() { h.isIdle.Store(false) }

// Remove removes the faults, and ends the delays that they caused.
func (h *Handle) Remove() {
	s := h.set
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.handles, h)
	if i < 0 {
		return
	}
	s.handles = slices.Delete(s.handles, i, i+1)
	for _, f := range h.faults {
		f.Count = 0
	}
	close(h.removed)
	s.activate()
}

// Status describes the faults of one [Handle].
type Status struct {
	// ID numbers the calls of [Set.Add]: 1, 2, and so on.
	ID    int    `json:"id"`
	Fault string `json:"fault"`
	Hits  int    `json:"hits"`
	// Left is the number of requests that the faults will still apply to, or [Always].
	Left int `json:"left"`
}

func (s Status) String() string {
	left := fmt.Sprintf("%d left", s.Left)
	if s.Left == Always {
		left = "no end"
	}
	return fmt.Sprintf("%d: %s: %d hits, %s", s.ID, s.Fault, s.Hits, left)
}

// Status returns how often the faults applied, and will apply.
func (h *Handle) Status() Status {
	h.set.mu.Lock()
	defer h.set.mu.Unlock()
	s := Status{ID: h.id, Fault: h.what, Hits: h.hits}
	for _, f := range h.faults {
		if f.Count == Always {
			s.Left = Always
			break
		}
		s.Left += f.Count
	}
	return s
}

// take reports whether the fault applies to one more request that it matches.
func (f *installed) take(q *Request) bool {
	if f.check != nil {
		return true
	}
	h := f.handle
	h.Excuse()
	if !f.count() {
		return false
	}
	if h.isTrap() {
		return true
	}
	disturbs := f.Effect != "" || f.Handle != nil || f.DelayRequest > 0 || f.DelayAnswer > 0
	if disturbs && h.set.Note != nil && h.noted.Add(1) <= hitsNoted {
		h.set.Note(q.Broker, fmt.Sprintf("applies fault %d (%s)", h.id, h.what))
	}
	h.set.hit()
	return true
}

// hitsNoted keeps a fault without end from filling the timeline.
const hitsNoted = 10

func (f *installed) count() bool {
	s := f.handle.set
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case f.Count == 0: // removed meanwhile, or used up by another request
		return false
	case f.Skip > 0:
		f.Skip--
		return false
	case f.Probability > 0 && f.random.Float64() >= f.Probability:
		return false
	}
	f.handle.hits++
	if f.Count > 0 {
		f.Count--
	}
	if f.Count == 0 {
		s.activate()
	}
	return true
}

// fails reports whether the effect is an error in the answer.
func (f *installed) fails() bool { return f.Effect == ErrorBeforeWork || f.Effect == ErrorAfterWork }
