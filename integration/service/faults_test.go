package service

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// These tests are about the faults of a live instance, and the advice for them. Each has only the kinds of runs that it needs.

// only leaves some kinds of runs, and lets a wrong result be final soon.
func only(kept ...string) minikafka.Option {
	return minikafka.Exploring(minikafka.ExploreOptions{Timeout: 3 * time.Second, Skip: allBut(kept...)})
}

// A till is one start of a consumer of the topic orders.
type till struct {
	*kgo.Client
	write minikafka.Write
	db    *ledger
	seen  map[string]bool
}

func (s *till) charge(ctx context.Context, r *kgo.Record) error {
	return s.write("charge", func() error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return s.db.ChargeOnce(string(r.Value))
	})
}

// A handler gets each record. After an error, run returns.
type handler func(context.Context, *till, *kgo.Record) error

func chargeAndCommit(ctx context.Context, s *till, r *kgo.Record) error {
	if err := s.charge(ctx, r); err != nil {
		return err
	}
	return s.CommitRecords(ctx, r)
}

func (handle handler) consume(ctx context.Context, s *till) error {
	for ctx.Err() == nil {
		for _, r := range s.PollFetches(ctx).Records() {
			if err := handle(ctx, s, r); err != nil {
				return err
			}
		}
	}
	return nil
}

func joinBilling(c *minikafka.Cluster, options ...kgo.Opt) (*kgo.Client, error) {
	group := []kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit()}
	return kgo.NewClient(slices.Concat(group, options)...)
}

func (l *ledger) has(ids ...string) error {
	if got := l.Charges(); !slices.Equal(got, ids) {
		return fmt.Errorf("charged %v", got)
	}
	return nil
}

func (handle handler) open(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
	db := newLedger(t)
	c.Produce("orders", 0, minikafka.Values(orders[:2]...)...)
	s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
		cl, err := joinBilling(c)
		return func(ctx context.Context) error {
			defer cl.Close()
			return handle.consume(ctx, &till{cl, write, db, map[string]bool{}})
		}, err
	}
	s.Check = func() error { return db.has(orders[:2]...) }
	return s
}

func TestMistakesAfterAnError(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kind       string
		isInSample bool
		want       []string
		handler
	}{
		"skips the record": {"timeout-before", true, []string{"write charge #1 (faults_test.go:", "was not done", "covers all earlier records"}, func(ctx context.Context, s *till, r *kgo.Record) error {
			if s.charge(ctx, r) != nil {
				return nil //nolint:nilerr // That is the mistake.
			}
			return s.CommitRecords(ctx, r)
		}},
		"changes its cache first": {"timeout-before", false, []string{"only after the write has succeeded"}, func(ctx context.Context, s *till, r *kgo.Record) error {
			for id := string(r.Value); !s.seen[id]; {
				s.seen[id] = true
				_ = s.charge(ctx, r) // The loop was meant to repeat it.
			}
			return s.CommitRecords(ctx, r)
		}},
		"pays with a new key": {"timeout-after", true, []string{"was done, but returned a timeout", "idempotency key"}, func(ctx context.Context, s *till, r *kgo.Record) error {
			for key := string(r.Value); s.write("pay", func() error { return s.db.ChargeOnce(key) }) != nil && ctx.Err() == nil; {
				key += " again"
			}
			return s.CommitRecords(ctx, r)
		}},
		"gives up after three tries": {"outage", true, []string{"for 3 s", "longer than a few tries"}, func(ctx context.Context, s *till, r *kgo.Record) error {
			for try := 0; try < 3 && s.charge(ctx, r) != nil; try++ {
				sleep(ctx, 100*time.Millisecond)
			}
			return s.CommitRecords(ctx, r)
		}},
		"takes a shutdown for a bad record": {"deploy-at-once", true, []string{"just as write charge #1", "error of an ended context"}, func(ctx context.Context, s *till, r *kgo.Record) error {
			_ = s.charge(ctx, r) // That is the mistake.
			return s.CommitRecords(context.WithoutCancel(ctx), r)
		}},
		"abandons a slow write": {"slow", false, []string{"was slow"}, func(ctx context.Context, s *till, r *kgo.Record) error {
			short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
			defer cancel()
			_ = s.charge(short, r) // That is the mistake.
			return s.CommitRecords(ctx, r)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			unlessSampled(t, c.isInSample)
			expect(t, c.want, func() { minikafka.TestService(t, c.open, minikafka.Topic("orders", 1), only(c.kind)) })
		})
	}
}

func TestErrorOfAWriteIsATimeout(t *testing.T) {
	t.Parallel()
	var timeouts atomic.Int64
	minikafka.TestService(t, script(func(ctx context.Context, c *minikafka.Cluster, write minikafka.Write, done *atomic.Bool) error {
		err := setFlag(ctx, c, write, done)
		if failed, is := errors.AsType[net.Error](err); is && failed.Timeout() && errors.Is(err, context.DeadlineExceeded) {
			timeouts.Add(1)
		}
		return err
	}).open, only("timeout-before", "timeout-after"))
	if timeouts.Load() != 2 {
		t.Errorf("%d writes have timed out, want 2", timeouts.Load())
	}
}

func TestNoteOnSparedWrites(t *testing.T) {
	t.Parallel()
	output := expectPass(t, func() {
		minikafka.TestService(t, script(func(ctx context.Context, c *minikafka.Cluster, write minikafka.Write, done *atomic.Bool) (err error) {
			for range 4 {
				err = errors.Join(err, setFlag(ctx, c, write, done))
			}
			if err != nil {
				_ = write("undo", func() error { return nil }) // The service ends anyway.
			}
			return err
		}).open, exploring(minikafka.ExploreOptions{Skip: allBut("outage", "slow"), FailOn: []minikafka.FindingKind{"untested"}})...)
	})
	requireAll(t, output, "Note: the writes got no timeout or delay from write setFlag #3 (", "and from write undo #1 (faults_test.go:")
}

func TestLateRetryIsAnnounced(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	output := expectPass(t, func() {
		minikafka.TestService(t, handler(func(ctx context.Context, s *till, r *kgo.Record) error {
			for s.charge(ctx, r) != nil && sleep(ctx, 30*time.Second) {
			}
			return s.CommitRecords(ctx, r)
		}).open, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{Skip: allBut("outage")}))
	})
	requireAll(t, output, "The run outage@write-charge_1 waits up to", "for a late retry", "Check returns: charged []")
}

func TestSendThatIsGivenUp(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	d := design{handle: func(ctx context.Context, s *shop, p payment) error {
		s.chargeOnce(p.id)
		for try := 0; try < 3 && p.sendReceipt() != nil; try++ {
			sleep(ctx, 3*time.Second)
		}
		p.commit()
		return nil
	}}
	expect(t, []string{noReceipt, "no-leader@receipts"}, func() {
		minikafka.TestService(t, d.open(withSarama), minikafka.Topic("payments", 1), minikafka.Topic("receipts", 1), only("no-leader"))
	})
}

// The relay's write ends the silence before the timed commit.
func TestMarkFirstBesideARelay(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	open := func(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		db := newLedger(t)
		c.Produce("orders", 0, minikafka.Values(orders[0])...)
		s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
			cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.AutoCommitMarks())
			return func(ctx context.Context) error {
				defer cl.Close()
				var relay sync.WaitGroup
				defer relay.Wait()
				relay.Go(func() {
					if sleep(ctx, 4*time.Second) && len(db.Charges()) > 0 {
						_ = write("relay", func() error { return nil }) // Check does not need it.
					}
				})
				return handler(func(ctx context.Context, s *till, r *kgo.Record) error {
					s.MarkCommitRecords(r)
					return s.charge(ctx, r)
				}).consume(ctx, &till{Client: cl, write: write, db: db})
			}, err
		}
		s.Check = func() error { return db.has(orders[0]) }
		return s
	}
	expect(t, []string{"before write charge #1", commitLater}, func() {
		minikafka.TestService(t, open, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{Skip: allBut("kill-before")}))
	})
}

// A start pays at once. After 2 s, a job pays whatever is not marked, although Check has passed before.
func TestJobThatPaysAgain(t *testing.T) {
	t.Parallel()
	for name, names := range map[string][2]string{"two names": {"pay", "mark"}, "one name": {"update", "update"}} {
		open := func(*testing.T, *minikafka.Cluster) (s minikafka.Service) {
			var payments atomic.Int64
			var isMarked atomic.Bool
			s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
				return func(ctx context.Context) error {
					if !isMarked.Load() && (payments.Load() == 0 || sleep(ctx, 2*time.Second)) {
						_ = write(names[0], func() error { payments.Add(1); return nil }) // Only a kill fails these.
						_ = write(names[1], func() error { isMarked.Store(true); return nil })
					}
					<-ctx.Done()
					return nil
				}, nil
			}
			s.Check = func() error {
				if n := payments.Load(); n != 1 {
					return fmt.Errorf("paid %d times", n)
				}
				return nil
			}
			return s
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			expect(t, []string{"paid 2 times", "idempotency key"}, func() { minikafka.TestService(t, open, only("kill-before")) })
		})
	}
}

func TestFailFastSkips(t *testing.T) {
	t.Parallel()
	if !isChild() {
		output, _ := runAlone(t, "-test.v", "-test.failfast", "-test.parallel=2")
		requireAll(t, output, "--- SKIP: TestFailFastSkips/service", "this test has no verdict")
		return
	}
	begun, failed := make(chan struct{}), make(chan struct{})
	t.Run("other", func(t *testing.T) {
		t.Parallel()
		<-begun
		t.Run("failure", (*testing.T).Fail)
		close(failed)
	})
	t.Run("service", func(t *testing.T) {
		t.Parallel()
		minikafka.TestService(t, func(t *testing.T, c *minikafka.Cluster) minikafka.Service {
			close(begun)
			<-failed
			return script(setFlag).open(t, c)
		})
	})
}

func TestSeenIsShort(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 100)
	open := func(_ *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		var calls atomic.Int64
		s.Start = func(minikafka.Write) (func(context.Context) error, error) {
			return func(ctx context.Context) error { <-ctx.Done(); return nil }, nil
		}
		s.Input = []func() error{func() error {
			if calls.Add(1) == 1 {
				return &net.OpError{Op: "dial", Net: "tcp", Err: errors.New("connection refused")}
			}
			send, closeIt, err := franzSender()(t.Context(), c.Addrs())
			if err != nil {
				return err
			}
			defer closeIt()
			return errors.Join(send(long), send(long))
		}}
		s.Check = func() error { return errors.New("wrong") }
		return s
	}
	if isChild() {
		minikafka.TestService(t, open, minikafka.Topic("orders", 1), only())
		return
	}
	output, _ := runAlone(t)
	requireAll(t, output, "stored twice: `"+long[:60]+"`... in orders")
	requireNone(t, output, "connection refused")
}
