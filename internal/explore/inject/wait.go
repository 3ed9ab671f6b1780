package inject

import (
	"context"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// PollInterval is the time between two looks at something whose change is no event, such as a program's silence.
const PollInterval = 100 * time.Millisecond

// Until waits for a condition, and reports whether it has come in time.
func Until(ctx context.Context, within time.Duration, cond func() bool) bool {
	for end := time.Now().Add(within); !cond(); {
		if time.Now().After(end) || !notify.Sleep(ctx, PollInterval) {
			return false
		}
	}
	return true
}
