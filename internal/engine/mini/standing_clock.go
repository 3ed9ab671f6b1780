package mini

import (
	"context"
	"math/bits"
	"slices"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/goroutines"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/protocol/network"
)

// This file notices that the clock of a synctest bubble stands still, which it does while some goroutine never sleeps.
// No timer fires then, and nothing outside the bubble may wake a goroutine inside. So there are two ways:
//
//   - A loop that reaches the brokers wakes them itself, whenever it begins. They count its requests.
//   - A loop that only fills a client's queue wakes nobody. It can be seen only by staying awake, which stops the
//     clock too. So that is done once, until all other goroutines sleep.

// The clock counts as standing when the brokers have got 100 requests at one instant, or fewer with 4 MB in all.
// Each of the opening requests of a connection counts as a twentieth of one, because clients that start together are no loop.
const (
	floodBytes        = 4_000_000
	leastRequestBytes = floodBytes / 100
	leastOpeningBytes = leastRequestBytes / 20
)

// traffic counts the requests of the current instant.
type traffic struct {
	flooded notify.Notifier

	mu        sync.Mutex // guards the fields below
	now       time.Time
	bytes     int
	watchedAt time.Time
}

// counter returns the function that brokers call for each request, or nil in real time.
func (t *traffic) counter() func(bytes int, isOpening bool) {
	if !network.InBubble() {
		return nil
	}
	return t.count
}

func (t *traffic) count(bytes int, isOpening bool) {
	least := leastRequestBytes
	if isOpening {
		least = leastOpeningBytes
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := time.Now(); now.After(t.now) {
		t.now = now
		t.bytes = 0
	}
	t.bytes += max(bytes, least)
	if t.bytes >= floodBytes {
		t.flooded.Signal()
	}
}

// watch returns a channel that is closed when requests keep the clock still. Those before the first call of an
// instant do not count, so a burst does not shorten the shutdown that follows it.
func (t *traffic) watch() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := time.Now(); now.After(t.watchedAt) {
		t.watchedAt = now
		t.bytes = 0
	}
	return t.flooded.Next()
}

// realTicks is made outside any bubble, so it ticks in real time. It costs nothing while nobody waits for it.
var realTicks = time.NewTicker(time.Millisecond).C

// busyTicks is for how long a bubble may be busy with something that changes nothing in its cluster. Ticks are
// dropped while the watcher waits for a processor, so a slow machine gets more time.
const busyTicks = 512

// bubbleStaysBusy returns false as soon as all other goroutines of the bubble sleep, or when ctx ends.
func (c *Cluster) bubbleStaysBusy(ctx context.Context) bool {
	isAwake := func(g goroutines.Trace) bool { return !g.IsDurable() && !g.Has(".bubbleStaysBusy(") }
	bubble := goroutines.OwnBubble()
	for quiet := uint(0); quiet < busyTicks; {
		changes := c.stage.Changes()
		select {
		case <-realTicks:
		case <-ctx.Done():
			return false
		}
		if quiet++; slices.ContainsFunc(changes, notify.Closed) {
			quiet = 0
		}
		looksNow := bits.OnesCount(quiet) == 1 // Each look takes long, so they get rarer.
		if looksNow && !slices.ContainsFunc(goroutines.OfBubble(bubble), isAwake) {
			return false
		}
	}
	return true
}
