package inject

import (
	"context"
	"runtime"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/server/cluster"
)

// CanFreeze reports whether this system has SIGSTOP.
const CanFreeze = runtime.GOOS != "windows"

// Command is the hold that an accident has on a command. Package supervisor provides it.
type Command struct {
	Instances Instances
	Input     Input
	Calls     Calls
	// HasBacklog reports whether the current instance has input to read, or will get some when it is ready.
	HasBacklog func() bool
	// HasCommitted reports whether the program has committed all its input so far, as far as it does without faults.
	HasCommitted func() bool
	// Outputs returns what the program has written so far, and reports whether that is all it writes without faults.
	Outputs func(context.Context) (_ map[string]judge.Output, complete bool, _ error)
	// Break and Mend run the user's --break and --mend.
	Break, Mend func() error
	Timeouts    Timeouts
}

// Timeouts are how long an accident waits for a command.
type Timeouts struct {
	// QuietFor is --quiet-for.
	QuietFor time.Duration
	// Work is the time for a running instance to do its work, and Restart the time for a new instance.
	Work, Restart time.Duration
	// Shutdown is the time between SIGTERM and SIGKILL.
	Shutdown time.Duration
}

// Instances are the starts of a command in one run.
type Instances interface {
	// Current returns the latest instance, which may have ended.
	Current() Instance
	// Replace returns the current instance to an accident that is about to end it. It reports false if that has exited already.
	Replace() (_ Instance, running bool)
	// StartNext ends the sessions of the instance that an accident has ended, and starts its successor.
	StartNext() error
	// StartBeside starts a second instance, which does not become the current one.
	StartBeside() (Instance, error)
}

// Instance is one start of a command, with its child processes. Package process documents the methods.
type Instance interface {
	Done() <-chan struct{}
	Exited() bool
	Wait() (exitCode int)
	Stop(grace time.Duration)
	Kill() bool
	Freeze()
	Thaw()
}

// Input is the --input of a command. The last record of each partition is held back until the end of the run.
type Input interface {
	// WritePart writes the first of several equal parts of the pending input, and returns its size.
	WritePart(parts int) (records int)
	// WritePending writes all input but the last records.
	WritePending()
	// WriteNext writes the pending input, and one of the last records of each partition. It reports whether any are left.
	WriteNext() (isLeft bool)
	// WriteRest writes all input that is left, and reports whether there was any.
	WriteRest() bool
	// Partitions returns the number of partitions with which each of its topics has begun.
	Partitions() map[string]int
	// WriteRestToAdded writes the last records to topics that have twice as many partitions now. Each moves from its
	// partition to the matching new one. It returns those.
	WriteRestToAdded() []accident.Target
	// First returns the first record, and where it goes.
	First() (accident.Target, cluster.Record)
}

// Calls are the calls of --drive. [Steps.OnlyLastCallLeft] and [Steps.StartCall] document the methods.
type Calls interface {
	OnlyLastLeft() bool
	Start(context.Context) *Call
}

// Call is the first attempt at a call of --drive.
type Call struct {
	ended    chan struct{}
	accepted bool // set before ended is closed
}

// NewCall returns an attempt that is about to begin.
func NewCall() *Call { return &Call{ended: make(chan struct{})} }

// End notes the end of the attempt.
func (c *Call) End(accepted bool) {
	c.accepted = accepted
	close(c.ended)
}

// Await waits for the end of the attempt, and reports whether that has come in time.
func (c *Call) Await(within time.Duration) bool {
	select {
	case <-c.ended:
		return true
	case <-time.After(within):
		return false
	}
}

// Accepted reports whether the attempt has ended, and was accepted.
func (c *Call) Accepted() bool { return notify.Closed(c.ended) && c.accepted }

// Ended reports whether an instance has ended.
func Ended(i Instance) bool { return notify.Closed(i.Done()) }
