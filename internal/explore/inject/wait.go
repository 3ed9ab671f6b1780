package inject

import (
	"context"
	"time"
)

// PollInterval is the time between two looks at something whose change is no event, such as a program's silence.
const PollInterval = 100 * time.Millisecond

// Sleep waits, and reports whether ctx has outlasted that.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Until waits for a condition, and reports whether it has come in time.
func Until(ctx context.Context, within time.Duration, cond func() bool) bool {
	for end := time.Now().Add(within); !cond(); {
		if time.Now().After(end) || !Sleep(ctx, PollInterval) {
			return false
		}
	}
	return true
}
