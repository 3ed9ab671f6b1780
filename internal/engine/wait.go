package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/server/cluster"
)

// In this file, the parameter what completes the sentence "timed out waiting for".

// LeaderOf says what WaitLeader waits for.
func LeaderOf(topic string, partition int32) string {
	return fmt.Sprintf("a leader of %s/%d", topic, partition)
}

// ISROf says what WaitISR waits for.
func ISROf(topic string, partition int32, ids []int32) string {
	if len(ids) == 0 {
		return fmt.Sprintf("the ISR of %s/%d to be all replicas (to wait for a smaller ISR, name its brokers)", topic, partition)
	}
	return fmt.Sprintf("the ISR of %s/%d to be %v", topic, partition, ids)
}

// Healthy says what WaitHealthy waits for.
const Healthy = "a healthy cluster"

// StartStep is the message of the debug records in which a cluster reports the steps of its start. Their only attribute
// describes the step.
const StartStep = "the cluster is starting"

// Deadline returns a context that ends with the cluster's time limit.
func (s *Stage) Deadline() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), s.timeLimit())
}

func (s *Stage) timeLimit() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return max(s.Patience, time.Until(s.waitsLastUntil))
}

// ExtendWaits keeps later waits from giving up before some time.
func (s *Stage) ExtendWaits(until time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waitsLastUntil = until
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
	return s.WithState(s.watch(ctx, what, s.unlessOutside(byChanges), check))
}

// AskUntil is like [Stage.Until] for a check that sends requests, but returns an error that [IsFinal] at once. Its timeout
// does not show the state of the cluster: callers add that with [Stage.WithState] if the error reaches the user.
func (s *Stage) AskUntil(ctx context.Context, what string, ask func() error) error {
	return s.watchUnlessFinal(ctx, what, byRequests, ask)
}

// watchUnlessFinal is like [Stage.watch], but returns an error that [IsFinal] at once.
func (s *Stage) watchUnlessFinal(ctx context.Context, what string, wake waking, check func() error) (err error) {
	unfinished := s.watch(ctx, what, wake, func() error {
		err = check()
		if IsFinal(err) {
			return nil
		}
		return err
	})
	return cmp.Or(unfinished, err)
}

// unfinished returns the error of a wait that has ended without success: [cluster.ErrClosed] if the cluster
// is closed, and otherwise [cluster.ErrTimeout]. The reason may be nil.
func (s *Stage) unfinished(what string, reason error) error {
	err := fmt.Errorf("%w for %s", cluster.ErrTimeout, what)
	if notify.Closed(s.ended) {
		err = fmt.Errorf("%w: waiting for %s", cluster.ErrClosed, what)
	}
	if reason == nil || errors.Is(reason, errNotYet) {
		return err
	}
	return fmt.Errorf("%w: %w", err, reason)
}

// waitError is the error of a wait, with the time that the wait took.
type waitError struct {
	error
	waited time.Duration
}

func (e waitError) Unwrap() error { return e.error }

// leastToDescribe is the time that brokers get to describe their state after a short wait.
const leastToDescribe = 200 * time.Millisecond

// WithState adds the state of the cluster to a timeout, and returns other errors as they are. Finding
// out the state can take requests, so this is a step of its own for errors that reach the user. A paused
// broker never responds, so the requests may prolong the wait only by a tenth.
func (s *Stage) WithState(err error) error {
	if s.Engine == nil || !errors.Is(err, cluster.ErrTimeout) {
		return err
	}
	wait, _ := errors.AsType[waitError](err)
	ctx, cancel := context.WithTimeout(context.Background(), max(leastToDescribe, wait.waited/10))
	defer cancel()
	err = fmt.Errorf("%w; the cluster now:\n%s", err, s.Describe(ctx))
	if groups := s.laggingGroups(ctx, s.EndOfFinishedTests()); groups != "" {
		return groupsError{fmt.Errorf("%w%s", err, groups)}
	}
	return err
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

// waking says when a wait checks again.
type waking int

const (
	byChanges  waking = iota // after each change of the cluster
	byPolling                // also when time has passed
	byRequests               // only when time has passed, because each check sends requests
)

// These are the pauses between two checks at the beginning of a wait.
const (
	pollingPause = 10 * time.Millisecond
	requestPause = 50 * time.Millisecond
)

// tick returns the timer for the next check, or nil. The ticks get rarer, because a day of virtual
// time must not take millions of them.
func (w waking) tick(waited time.Duration) <-chan time.Time {
	switch w {
	case byPolling:
		return time.After(max(pollingPause, waited/100))
	case byRequests:
		return time.After(max(requestPause, waited/100))
	default:
		return nil
	}
}

// unlessOutside returns how to wake a wait for the cluster's state. If the stage cannot see inside, that state takes requests.
func (s *Stage) unlessOutside(wake waking) waking {
	if s.Can(SeeInside) {
		return wake
	}
	return byRequests
}

// wakers returns the channels of which one is closed when a wait must check again.
func (s *Stage) wakers(wake waking) []<-chan struct{} {
	if wake == byRequests {
		return []<-chan struct{}{s.ended}
	}
	all := []<-chan struct{}{s.Changed.Next(), s.ended}
	if s.Can(SeeInside) {
		all = append(all, s.Changes()...)
	}
	return all
}

// watch is the loop of all waits, on both engines.
func (s *Stage) watch(ctx context.Context, what string, wake waking, check func() error) error {
	begin := time.Now()
	var reason error
	for {
		// The channels are taken before the check, so that no change is missed.
		wakers := s.wakers(wake)
		err := check()
		if err == nil {
			return nil
		}
		// The error of a request that the deadline has cut short explains nothing.
		if wake != byRequests || ctx.Err() == nil {
			reason = err
		}
		if notify.Closed(s.ended) {
			return s.unfinished(what, nil)
		}
		if ctx.Err() != nil || !first(ctx, wake.tick(time.Since(begin)), wakers) {
			break
		}
	}
	// The condition may have come true at the last moment. There is no time left to send requests for that.
	if wake == byRequests || check() != nil {
		return waitError{s.unfinished(what, reason), time.Since(begin)}
	}
	if wake == byChanges {
		s.logger.Error("a wait was over before its deadline, but nothing woke it", "what", what)
	}
	return nil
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

// NeedsReplicas is the advice for a partition that has no leader, and only one replica.
const NeedsReplicas = "Bring that broker back. For a failover, use three brokers and a replication factor of 3"
