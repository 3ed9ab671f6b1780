package backstage

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/minikafka/minikafka/internal/notify"
)

// In this file, the parameter what completes the sentence "timed out waiting for".

// LeaderOf says what WaitLeader waits for.
func LeaderOf(topic string, partition int32) string {
	return fmt.Sprintf("a leader of %s/%d", topic, partition)
}

// ISROf says what WaitISR waits for.
func ISROf(topic string, partition int32, ids []int32) string {
	if len(ids) == 0 {
		return fmt.Sprintf("the ISR of %s/%d to be all replicas", topic, partition)
	}
	return fmt.Sprintf("the ISR of %s/%d to be %v", topic, partition, ids)
}

// Healthy says what WaitHealthy waits for.
const Healthy = "a healthy cluster"

// Deadline returns a context that ends with the cluster's time limit.
func (s *Stage) Deadline() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), s.Patience)
}

// Wait waits within the cluster's time limit for a condition that may depend on anything. It
// evaluates the condition after each change of the cluster, and also polls it.
func (s *Stage) Wait(what string, cond func() bool) error {
	ctx, cancel := s.Deadline()
	defer cancel()
	return s.WithState(s.watch(ctx, what, byPolling, withoutReason(cond)))
}

// Await waits until ctx ends for a condition that depends only on the cluster.
func (s *Stage) Await(ctx context.Context, what string, cond func() bool) error {
	return s.Until(ctx, what, withoutReason(cond))
}

// Until is like [Stage.Await], but waits until check returns nil. Its last error explains a timeout.
func (s *Stage) Until(ctx context.Context, what string, check func() error) error {
	return s.WithState(s.watch(ctx, what, byChanges, check))
}

// AskUntil is like [Stage.Until] for a check that sends requests. Its timeout does not show the state of the
// cluster: callers add that with [Stage.WithState] if the error reaches the user.
func (s *Stage) AskUntil(ctx context.Context, what string, ask func() error) error {
	return s.watch(ctx, what, byRequests, ask)
}

// unfinished returns the error of a wait that has ended without success: [ErrClosed] if the cluster
// is closed, and otherwise [ErrTimeout]. The reason may be nil.
func (s *Stage) unfinished(what string, reason error) error {
	err := fmt.Errorf("%w for %s", ErrTimeout, what)
	if notify.Closed(s.ended) {
		err = fmt.Errorf("%w: waiting for %s", ErrClosed, what)
	}
	if reason == nil || errors.Is(reason, errNotYet) {
		return err
	}
	return fmt.Errorf("%w: %w", err, reason)
}

// WithState adds the state of the cluster to a timeout, and returns other errors as they are. Finding
// out the state can take seconds, so this is a step of its own for errors that reach the user.
func (s *Stage) WithState(err error) error {
	if s.Engine == nil || !errors.Is(err, ErrTimeout) {
		return err
	}
	return fmt.Errorf("%w; the cluster now:\n%s", err, s.Describe())
}

// errNotYet is the result of a check that has no reason to give.
var errNotYet = errors.New("not yet")

func withoutReason(cond func() bool) func() error {
	return func() error {
		if cond() {
			return nil
		}
		return errNotYet
	}
}

// A wait checks again after each change of the cluster. These say whether it also does when time has passed, and how much at least.
const (
	byChanges  time.Duration = 0
	byPolling                = 10 * time.Millisecond
	byRequests               = 50 * time.Millisecond
)

// watch is the loop of all waits, on both engines.
func (s *Stage) watch(ctx context.Context, what string, interval time.Duration, check func() error) error {
	if interval == byChanges && !s.Can(SeeInside) {
		interval = byRequests // Nobody reports the changes, so the check asks for them.
	}
	polls := interval != byChanges
	begin := time.Now()
	var reason error
	for {
		// The channels are taken before the check, so that no change is missed.
		changes := []<-chan struct{}{s.Changed.Next(), s.ended}
		if s.Can(SeeInside) {
			changes = append(changes, s.Changes()...)
		}
		var tick <-chan time.Time
		if polls {
			// The ticks get rarer, because a day of virtual time must not take millions of them.
			tick = time.After(max(interval, time.Since(begin)/100))
		}
		err := check()
		if err == nil {
			return nil
		}
		// A check that the deadline has cut short explains less than the one before.
		if reason == nil || ctx.Err() == nil {
			reason = err
		}
		if notify.Closed(s.ended) {
			return s.unfinished(what, nil)
		}
		if first(ctx, tick, changes) {
			continue
		}
		if check() != nil {
			return s.unfinished(what, reason)
		}
		if !polls {
			s.logger.Error("a wait was over before its deadline, but nothing woke it", "what", what)
		}
		return nil
	}
}

// first waits for one of the channels. It returns false if ctx ends first.
func first(ctx context.Context, tick <-chan time.Time, sources []<-chan struct{}) bool {
	cases := make([]reflect.SelectCase, 0, 2+len(sources))
	cases = append(cases,
		reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(ctx.Done())},
		reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(tick)})
	for _, ch := range sources {
		cases = append(cases, reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(ch)})
	}
	chosen, _, _ := reflect.Select(cases)
	return chosen > 0
}
