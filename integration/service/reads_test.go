package service

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// These tests are about where a service begins to read, and what it commits.

// besides lets each instance of a service begin with a reader that has no group.
func besides(s minikafka.Service, c *minikafka.Cluster, options ...kgo.Opt) minikafka.Service {
	start := s.Start
	s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
		reader, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.Addrs()...))...)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error {
			var polling sync.WaitGroup
			defer polling.Wait()
			defer reader.Close()
			polling.Go(func() {
				for !reader.PollFetches(context.WithoutCancel(ctx)).IsClientClosed() {
				}
			})
			sleep(ctx, 300*time.Millisecond) // The reader fetches first.
			run, err := start(write)
			if err != nil {
				return err
			}
			return run(ctx)
		}, nil
	}
	return s
}

func TestRedeliveryBesideASecondReader(t *testing.T) {
	t.Parallel()
	missesRepeats := handler(func(ctx context.Context, s *till, r *kgo.Record) error {
		if len(s.db.Charges()) == 2 {
			r.Value = []byte("a repeat")
		}
		return chargeAndCommit(ctx, s, r)
	})
	expect(t, []string{"a repeat", "got all of orders again"}, func() {
		minikafka.TestService(t, func(t *testing.T, c *minikafka.Cluster) minikafka.Service {
			return besides(missesRepeats.open(t, c), c, kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
		}, minikafka.Topic("orders", 1), only("redelivery"))
	})
}

func TestTopicWithoutAGroupIsNoGap(t *testing.T) {
	t.Parallel()
	output := expectPass(t, func() {
		minikafka.TestService(t, func(t *testing.T, c *minikafka.Cluster) minikafka.Service {
			return besides(handler(chargeAndCommit).open(t, c), c, kgo.ConsumeTopics("state"))
		}, minikafka.Topic("orders", 1), minikafka.Topic("state", 1), only("redelivery"))
	})
	requireNone(t, output, "Not tested", "Ignore")
}

func TestServiceThatNeverCommits(t *testing.T) {
	t.Parallel()
	neverCommits := handler(func(ctx context.Context, s *till, r *kgo.Record) error { return s.charge(ctx, r) })
	output := expectPass(t, func() { minikafka.TestService(t, neverCommits.open, minikafka.Topic("orders", 1), only("kill-after")) })
	requireAll(t, output, "a group has read it, but has committed nothing", "Commit each record")
	requireNone(t, output, "Add input", "Ignore")
}

func TestRestartAtTheEndOfTheLog(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	open := func(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		db := newLedger(t)
		s.Input = []func() error{func() error {
			c.WaitRequest(minikafka.Fault{APIs: []string{"Fetch"}, Topic: "orders"})
			c.Produce("orders", 0, minikafka.Values(orders[0])...)
			return nil
		}}
		s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
			cl, err := joinBilling(c, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
			return func(ctx context.Context) error {
				defer cl.Close()
				return handler(chargeAndCommit).consume(ctx, &till{Client: cl, write: write, db: db})
			}, err
		}
		s.Check = func() error { return db.has(orders[0]) }
		return s
	}
	expect(t, []string{"before write charge #1", "auto.offset.reset=earliest"}, func() {
		minikafka.TestService(t, open, minikafka.Topic("orders", 1), only("kill-before"))
	})
}

// The client of an instance that has ended joins its group again, and gets the partition back.
func TestClientThatIsLeftOpen(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	open := func(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		db := newLedger(t)
		c.Produce("orders", 0, minikafka.Values(orders[0])...)
		isRestart := false
		s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
			if isRestart { // Otherwise either client could get the partition.
				c.Wait("the old client to join again", func() bool { return c.Group("billing").Owner("orders", 0) != "" })
			}
			isRestart = true
			cl, err := joinBilling(c, kgo.HeartbeatInterval(200*time.Millisecond))
			t.Cleanup(cl.Close)
			return func(ctx context.Context) error {
				return handler(chargeAndCommit).consume(ctx, &till{Client: cl, write: write, db: db})
			}, err
		}
		s.Check = func() error { return db.has(orders[0]) }
		return s
	}
	expect(t, []string{"an earlier instance is still open", "Let run close its clients"}, func() {
		minikafka.TestService(t, open, minikafka.Topic("orders", 1), only("timeout-before"))
	})
}
