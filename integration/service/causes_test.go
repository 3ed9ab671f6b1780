package service

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// These tests give a correct consumer a second part with a mistake. The failure must not blame the consumer.

func onlyKillsBefore() minikafka.Option {
	return minikafka.Exploring(minikafka.ExploreOptions{Timeout: 3 * time.Second, Skip: append(allBut("kill-before"), "kill-before@OffsetCommit_1", "kill-before@write-charge_1")})
}

// forgetsCalls accepts a call, and stores it later, while its consumer bills an order.
func forgetsCalls(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
	db := newLedger(t)
	c.Produce("orders", 0, minikafka.Values("order-001")...)
	var queue chan string
	s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
		own := make(chan string, 1)
		queue = own
		return func(ctx context.Context) error {
			go func() {
				for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
					if g := c.Groups(); len(g) > 0 && g[0].Offset("orders", 0) > 0 && len(own) > 0 {
						_ = write("call", func() error { return db.ChargeOnce(<-own) })
					}
				}
			}()
			return billOrders(ctx, c.Addrs(), func(id string) error {
				return write("charge", func() error { return db.ChargeOnce(id) })
			})
		}, nil
	}
	s.Input = []func() error{func() error { queue <- "call-001"; return nil }}
	s.Check = func() error {
		if len(db.Charges()) != 2 {
			return errors.New("a charge is missing")
		}
		return nil
	}
	return s
}

func TestCommitOfOtherWorkIsNoCause(t *testing.T) {
	t.Parallel()
	expect(t, []string{"before write call #1", "accepted and then forgotten"}, func() {
		minikafka.TestService(t, forgetsCalls, minikafka.Topic("orders", 1), onlyKillsBefore())
	})
}

func TestTopicThatIsReadFromItsEndIsNoCause(t *testing.T) {
	t.Parallel()
	open := func(_ *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		c.Produce("news", 0, minikafka.Values("old")...)
		var isMarked, isCharged atomic.Bool
		s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
			cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ConsumeTopics("news"), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
			return func(ctx context.Context) error {
				defer cl.Close()
				if !isMarked.Load() {
					_ = write("mark", func() error { isMarked.Store(true); return nil })
					_ = write("row", func() error { isCharged.Store(true); return nil })
				}
				cl.PollFetches(ctx)
				return nil
			}, err
		}
		s.Check = func() error {
			if !isCharged.Load() {
				return errors.New("the row is missing")
			}
			return nil
		}
		return s
	}
	expect(t, []string{"before write row #1", oneTransaction}, func() {
		minikafka.TestService(t, open, minikafka.Topic("news", 1), onlyKillsBefore())
	})
}

// The kill at the first write also prevents one of another goroutine, which nothing resumes.
func TestKillNamesOtherGoroutines(t *testing.T) {
	t.Parallel()
	open := func(t *testing.T, c *minikafka.Cluster) minikafka.Service {
		var isClaimed atomic.Bool
		return script(func(_ context.Context, _ *minikafka.Cluster, write minikafka.Write, done *atomic.Bool) error {
			var job sync.WaitGroup
			var jobErr error
			err := write("innocent", func() error { return nil })
			if !isClaimed.Swap(true) {
				job.Go(func() { jobErr = write("finish", func() error { done.Store(true); return nil }) })
			}
			job.Wait()
			return errors.Join(err, jobErr)
		}).open(t, c)
	}
	expect(t, []string{"before write innocent #1", "also cut short: write finish (causes_test.go:"}, func() {
		minikafka.TestService(t, open, only("kill-before"))
	})
}
