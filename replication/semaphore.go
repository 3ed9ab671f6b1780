package replication

import "context"

// semaphore is a lock that may be held over I/O and injected delays. Unlike a mutex, a
// synctest bubble recognises its waiters as blocked.
type semaphore chan struct{}

func newSemaphore() semaphore { return make(semaphore, 1) }

func (s semaphore) lock()   { s <- struct{}{} }
func (s semaphore) unlock() { <-s }

// lockWithin is lock until ctx ends.
func (s semaphore) lockWithin(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
