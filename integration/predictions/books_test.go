package predictions

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// count is what has become of the records of a producer.
type count struct {
	sent, undelivered, lost, duplicated, reordered int
	longestSend                                    time.Duration
}

// books has the orders of a producer, as it has sent them.
type books struct {
	orders      []*order
	longestSend time.Duration
}

// add returns further orders, which have twelve keys in turn.
func (b *books) add(n int) []*order {
	for range n {
		b.orders = append(b.orders, &order{key: fmt.Sprint("key-", len(b.orders)%12), id: fmt.Sprint(len(b.orders))})
	}
	return b.orders[len(b.orders)-n:]
}

// keep sends until working ends. Only an async producer pauses, so a fault is likely to meet a request.
func (b *books) keep(ctx, working context.Context, kind traffic, send sender) {
	size := 1
	if kind == batches {
		size = 6
	}
	for working.Err() == nil {
		began := time.Now()
		orders := b.add(size)
		send(ctx, orders...)
		b.longestSend = max(b.longestSend, time.Since(began))
		if kind == async {
			_ = notify.Sleep(working, 20*time.Millisecond)
		} else if orders[0].result() != nil { // A producer that fails at once must not take the processor from the brokers.
			_ = notify.Sleep(working, 100*time.Millisecond)
		}
	}
	awaitAll(b.orders)
}

// compare takes the offsets of each id. A record is reordered if its first copy is ahead of that of an earlier record with its key.
func (b *books) compare(offsets map[string][]int64) count {
	c := count{sent: len(b.orders), longestSend: b.longestSend}
	highest := map[string]int64{}
	for _, o := range b.orders {
		stored := offsets[o.id]
		switch {
		case o.result() != nil:
			c.undelivered++
			continue
		case len(stored) == 0:
			c.lost++
			continue
		case len(stored) > 1:
			c.duplicated++
		}
		if stored[0] < highest[o.key] {
			c.reordered++
		}
		highest[o.key] = max(highest[o.key], stored[0])
	}
	return c
}

func TestBooksCountEachHarm(t *testing.T) {
	t.Parallel()
	b := books{orders: []*order{
		{id: "failed", err: errors.New("refused")}, {id: "lost"}, {id: "twice"}, {id: "late"}, {id: "early"}, {id: "other", key: "other"},
	}}
	got := b.compare(map[string][]int64{"other": {0}, "twice": {1, 4}, "early": {2}, "late": {3}, "failed": {5}})
	if want := (count{sent: 6, undelivered: 1, lost: 1, duplicated: 1, reordered: 1}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
