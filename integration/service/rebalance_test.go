package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

const noRebalance = "the rebalance has no verdict"

// A bank takes deposits as calls, sends them to two partitions, and adds them up. Each instance caches the balances.
type bank struct {
	// The first two are mistakes. The others are valid, but keep the rebalance from a verdict.
	keepsCache, staysAway                       bool
	onePartition, hasPort, hasLock, checksCache bool
	client                                      []kgo.Opt
}

// branch is one instance of a bank.
type branch struct {
	*kgo.Client
	cache     sync.Map
	isStopped atomic.Bool
}

func (b bank) open(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
	var mu sync.Mutex // guards the following
	var balances [2]int
	var next [2]int64 // is stored with the balance, to recognise a record that comes again
	var app *branch
	var running, starts atomic.Int64
	lock := make(chan struct{}, 1)
	s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
		if b.hasPort && running.Load() > 0 {
			return nil, errors.New("address already in use")
		}
		if b.hasLock {
			lock <- struct{}{}
		}
		running.Add(1)
		own, isFirst, left := &branch{}, starts.Add(1) == 1, make(chan struct{})
		leave := sync.OnceFunc(func() { close(left) })
		var err error
		own.Client, err = joinBilling(c, append(slices.Clone(b.client),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.HeartbeatInterval(300*time.Millisecond),
			kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, revoked map[string][]int32) {
				if !b.keepsCache && len(revoked) > 0 {
					own.cache.Clear()
				}
				if b.staysAway && isFirst && len(revoked) > 0 {
					leave()
				}
			}))...)
		app = own
		deposit := func(r *kgo.Record) error {
			mu.Lock()
			defer mu.Unlock()
			if r.Offset >= next[r.Partition] {
				old, _ := own.cache.LoadOrStore(r.Partition, balances[r.Partition])
				balances[r.Partition], next[r.Partition] = old.(int)+1, r.Offset+1
				own.cache.Store(r.Partition, balances[r.Partition])
			}
			return nil
		}
		return func(ctx context.Context) error {
			defer func() {
				own.isStopped.Store(true)
				own.Close()
				running.Add(-1)
				if b.hasLock {
					<-lock
				}
			}()
			go func() {
				select {
				case <-left:
					own.LeaveGroup()
				case <-ctx.Done():
				}
			}()
			return handler(func(ctx context.Context, _ *till, r *kgo.Record) error {
				if err := write("deposit", func() error { return deposit(r) }); err != nil {
					return err
				}
				return own.CommitRecords(ctx, r)
			}).consume(ctx, &till{Client: own.Client})
		}, err
	}
	want := [2]int{3, 3}
	if b.onePartition {
		want[1] = 0
	}
	for partition, deposits := range want {
		for range deposits {
			s.Input = append(s.Input, func() error {
				if app.isStopped.Load() {
					t.Error("a call has reached an instance that has stopped")
				}
				return app.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Partition: int32(partition), Value: []byte("$")}).FirstErr()
			})
		}
	}
	var checked *branch // the last instance that Check has seen running
	s.Check = func() error {
		mu.Lock()
		defer mu.Unlock()
		if app != nil && !app.isStopped.Load() {
			checked = app
		}
		if b.checksCache && checked != app {
			return errors.New("the newest instance is not up to date")
		}
		if balances != want {
			return fmt.Errorf("the balances are %v", balances)
		}
		return nil
	}
	return s
}

func (b bank) test(t *testing.T) {
	x := minikafka.ExploreOptions{Timeout: 3 * time.Second, Skip: allBut("rebalance"), FailOn: []minikafka.FindingKind{"untested"}}
	minikafka.TestService(t, b.open, minikafka.Topic("orders", 2), minikafka.Exploring(x))
}

func TestRebalance(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		bank
		isInSample bool
		// failure and note have parts of the output.
		failure, note []string
	}{
		"correct":                       {isInSample: true},
		"correct with the new protocol": {bank: bank{client: []kgo.Opt{kgo.ServerSideBalancer()}}},
		"stale cache":                   {bank: bank{keepsCache: true}, isInSample: true, failure: []string{"the balances are", "cached rows"}},
		"does not join again":           {bank: bank{staysAway: true}, failure: []string{"the balances are", "Join the group again"}},

		"one partition":            {bank: bank{onePartition: true}, isInSample: true, note: []string{"Give two partitions"}},
		"fixed port":               {bank: bank{hasPort: true}, isInSample: true, note: []string{"address already in use", "its own port"}},
		"lock":                     {bank: bank{hasLock: true}, note: []string{"has not joined a group", "lock"}},
		"static member":            {bank: bank{client: []kgo.Opt{kgo.InstanceID("one")}}, note: []string{"instance id"}},
		"new static member":        {bank: bank{client: []kgo.Opt{kgo.InstanceID("one"), kgo.ServerSideBalancer()}}, note: []string{"instance id"}},
		"Check reads the instance": {bank: bank{checksCache: true}, note: []string{"let it read the store"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			unlessSampled(t, c.isInSample)
			if c.failure != nil {
				expect(t, c.failure, func() { c.test(t) })
				return
			}
			output := expectPass(t, func() { c.test(t) })
			if c.note == nil {
				requireNone(t, output, noRebalance)
			} else {
				requireAll(t, output, append(c.note, noRebalance, `put "rebalance" into Skip`)...)
			}
		})
	}
}

func TestGuideReachesTheRebalance(t *testing.T) {
	t.Parallel()
	output, hasPassed := runAlone(t, "-test.v", "-test.run=^TestBilling$/^rebalance@")
	if !hasPassed {
		t.Error("the example fails")
	}
	requireAll(t, output, "--- PASS: TestBilling/rebalance@orders")
	requireNone(t, output, noRebalance)
}
