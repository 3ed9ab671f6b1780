package notify

import "context"

// Semaphore admits as many holders as it has capacity. With a capacity of 1, it is a lock that may be held over I/O and
// injected delays: unlike those of a mutex, its waiters count as blocked in a synctest bubble.
type Semaphore chan struct{}

// Acquire waits for a free place, and takes it.
func (s Semaphore) Acquire() { s <- struct{}{} }

// AcquireWithin is like Acquire, but gives up when ctx ends. It reports whether it has taken a place.
func (s Semaphore) AcquireWithin(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// Release frees a place that the caller has taken.
func (s Semaphore) Release() { <-s }
