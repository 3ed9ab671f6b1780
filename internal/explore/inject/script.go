package inject

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/faults"
)

// OfSteps arms an accident that is written as a function of steps.
func OfSteps(env Env, stage func(*Steps) error) Injection {
	ctx, cancel := context.WithCancel(context.Background())
	return &script{stage: stage, steps: newSteps(ctx, env), cancel: cancel, over: make(chan struct{})}
}

// script runs the function of an accident.
type script struct {
	stage  func(*Steps) error
	steps  *Steps
	cancel context.CancelFunc

	begun atomic.Bool
	over  chan struct{}
	err   error // set before over is closed
}

func (s *script) Intercept(q *faults.Request, class watch.Class, serve Serve) (kmsg.Response, error) {
	if class.Sender != watch.FromProgram {
		return serve()
	}
	request := newHeldRequest(q, serve)
	barrier, held := s.steps.gate.admit(request)
	if !held && class.Due {
		held = s.start(request)
	}
	if !held {
		return serve()
	}
	return barrier.wait(s.steps.ctx, request)
}

func (s *script) Begin() Signals {
	s.start(nil)
	return Signals{InputDue: s.steps.inputDue, Resumed: s.steps.resumed, Over: s.over}
}

// start calls the function, and reports whether it had not begun before. request is nil at a moment.
func (s *script) start(request *heldRequest) bool {
	if s.begun.Swap(true) {
		return false
	}
	s.steps.request = request
	go func() {
		defer close(s.over)
		defer s.steps.Resume()
		s.err = cmp.Or(s.stage(s.steps), s.steps.missed)
		if errors.Is(s.err, ErrMissed) && !s.steps.happened.Load() {
			s.err = nil // the run has not reached its point
		}
	}()
	return true
}

func (s *script) Status() Status {
	over := notify.Closed(s.over)
	status := Status{Begun: s.begun.Load(), Happened: s.steps.happened.Load()}
	status.UnderWay = status.Begun && !over
	if over {
		status.Result = s.steps.result
	}
	return status
}

func (s *script) Await(ctx context.Context) error {
	if !s.begun.Load() {
		return nil
	}
	select {
	case <-s.over:
		return s.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// End waits for the function, because that may have to undo something outside the cluster.
func (s *script) End() {
	s.cancel()
	if !s.begun.Swap(true) {
		s.steps.releaseFirstCall()
		close(s.over)
	}
	<-s.over
}
