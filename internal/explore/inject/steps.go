package inject

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// ErrMissed means that a step could not be taken, for example because the program had already exited.
var ErrMissed = errors.New("the accident has missed a step")

// Steps are what the function of an accident can do. Only that function's goroutine may take them.
//
// This file has the steps that wait, and those that take notes. The others are in requests.go, instances.go, input.go,
// aborted.go, groups.go, partitions.go, redeliver.go and outages.go.
type Steps struct {
	env Env
	// ctx ends when the run does.
	ctx  context.Context
	gate gate
	// request is the held request at which the accident has begun, or which it has received. It is nil if there is none.
	request *heldRequest
	// inputDue and resumed are the accident's [Signals].
	inputDue, resumed chan struct{}

	happened atomic.Bool
	missed   error // of the first step that could not be taken
	result   Result
}

func newSteps(ctx context.Context, env Env) *Steps {
	return &Steps{env: env, ctx: ctx, gate: gate{barrier: newBarrier()}, inputDue: make(chan struct{}), resumed: make(chan struct{})}
}

// fault records that a step has caused a fault. Any goroutine may call it.
func (s *Steps) fault(text string) {
	s.happened.Store(true)
	s.Note(text)
	engine.Of(s.env.Cluster).Note(s.env.Name, -1, "%s", text)
}

// miss records that a step could not be taken. That counts even if the function ignores the error.
func (s *Steps) miss(why string) error {
	err := fmt.Errorf("%w: %s", ErrMissed, why)
	s.missed = cmp.Or(s.missed, err)
	return err
}

// Watch returns the watch of the run.
func (s *Steps) Watch() *watch.Watch { return s.env.Watch }

// Sleep waits for a time, or until the run ends.
func (s *Steps) Sleep(d time.Duration) { notify.Sleep(s.ctx, d) }

// Until waits for a condition, and reports whether it has come in time.
func (s *Steps) Until(within time.Duration, cond func() bool) bool { return Until(s.ctx, within, cond) }

// RunEnded reports whether the run has ended.
func (s *Steps) RunEnded() bool { return s.ctx.Err() != nil }

// Note adds a line to the history of the run, which a finding shows under "seen".
func (s *Steps) Note(text string) { s.env.Watch.Events().Note(text) }

// LeaveUnjudged sets [Result.Unjudged].
func (s *Steps) LeaveUnjudged(what string) { s.result.Unjudged = what }

// Mistimed sets [Result.Mistimed], so that the run is repeated once, and [Result.Unjudged].
func (s *Steps) Mistimed(unjudged string) {
	s.result.Mistimed = true
	s.result.Unjudged = unjudged
}

// Shared sets [Result.Shared].
func (s *Steps) Shared(records map[string]match.Records) { s.result.Shared = records }
