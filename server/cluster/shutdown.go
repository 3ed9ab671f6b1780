package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/server/network"
)

// shutDown ends a broker cleanly. The broker gives up its leaderships, and refuses requests for them until its next
// heartbeat. That heartbeat comes early if the clock stands still, if the cluster closes, or if half of the time limit
// for waits has passed.
func (c *Cluster) shutDown(ctx context.Context, b *liveBroker) error {
	if b.ControlledShutdown {
		patient, cancel := context.WithTimeout(ctx, c.stage.Patience/2)
		defer cancel()
		// Each further request to move the leaderships, also that of Shutdown, sends a heartbeat at once.
		closing := c.stage.Closing
		for b.askToStop(patient, c.clock.watch(), closing) {
			if notify.Closed(closing) {
				closing = nil
			}
		}
	}
	return b.Shutdown(ctx)
}

// askToStop asks the controller to move the broker's leaderships, and waits until the broker may stop or ctx ends.
// If one of the channels is closed before that, it reports that the caller must ask again.
func (b *liveBroker) askToStop(ctx context.Context, clockStands, closing <-chan struct{}) (askAgain bool) {
	asking, interrupt := context.WithCancel(ctx)
	defer interrupt()
	go func() {
		select {
		case <-clockStands:
		case <-closing:
		case <-asking.Done():
		}
		interrupt()
	}()
	return errors.Is(b.MoveLeaderships(asking), context.Canceled) && ctx.Err() == nil
}

// The clock counts as standing when the brokers have got 1,000 requests at one time, or fewer with 4 MB in all.
const (
	leastRequestBytes = 4000
	standingBytes     = 1000 * leastRequestBytes
)

// bubbleClock notices that clients keep the clock of a synctest bubble from moving, which they do as long as one of
// them never sleeps. No timer fires then, so it counts their requests.
type bubbleClock struct {
	stands notify.Notifier

	mu    sync.Mutex // guards the fields below
	now   time.Time
	bytes int // of the requests at that time
}

// counter returns the function that brokers call for each request, or nil in real time.
func (k *bubbleClock) counter() func(bytes int) {
	if !network.InBubble() {
		return nil
	}
	return k.count
}

func (k *bubbleClock) count(bytes int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if now := time.Now(); now.After(k.now) {
		k.now = now
		k.bytes = 0
	}
	k.bytes += max(bytes, leastRequestBytes)
	if k.bytes >= standingBytes {
		k.bytes = 0
		k.stands.Signal()
	}
}

// watch returns a channel that is closed when the clock stands. Earlier requests do not count.
func (k *bubbleClock) watch() <-chan struct{} {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.bytes = 0
	return k.stands.Next()
}
