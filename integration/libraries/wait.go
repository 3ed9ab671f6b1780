package libraries

import "time"

const (
	// Patience is how long a client may need after the cluster is healthy again.
	Patience = 30 * time.Second
	// Starting is how long it may need before: some programs start slowly on a busy machine.
	Starting = 3 * time.Minute
)

// Await waits for a client, and reports whether it was in time.
func Await(limit time.Duration, cond func() bool) bool {
	for begin := time.Now(); !cond(); time.Sleep(10 * time.Millisecond) {
		if time.Since(begin) > limit {
			return false
		}
	}
	return true
}
