package inject

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

const (
	// hangUpWithin is how long the connection of a dead program may seem open.
	hangUpWithin = time.Second
	// reconnectWithin is how long a client that has survived needs to ask again.
	reconnectWithin = 2 * time.Second
	// askWithin is how long a consumer that has survived needs for its next request. Most fetches wait for half a second.
	askWithin = 600 * time.Millisecond
)

// Timeouts returns how long to wait for the command.
func (s *Steps) Timeouts() Timeouts { return s.env.Command.Timeouts }

// ProgramEnded reports whether the current instance has exited.
func (s *Steps) ProgramEnded() bool { return s.env.Command.Instances.Current().Exited() }

// Kill kills the current instance, and drops the held request.
func (s *Steps) Kill() error {
	instance, running := s.env.Command.Instances.Replace()
	if !running || !instance.Kill() {
		return s.miss("the program was not running when it was to be killed")
	}
	return s.killed()
}

// KillIfRunning is like Kill, for an accident during which the program may exit by itself.
func (s *Steps) KillIfRunning() error {
	instance, running := s.env.Command.Instances.Replace()
	if !running || !instance.Kill() {
		s.Drop()
		return nil
	}
	return s.killed()
}

// killed records a kill, and checks that it has hit the program's client. Without a held request, only the first kill
// of a run is checked, as that takes a while.
func (s *Steps) killed() error {
	isFirst := !s.happened.Load()
	s.fault("the program was killed")
	if !s.HoldsRequest() && (!isFirst || !s.holdNext(isFetch, askWithin)) {
		return nil
	}
	select {
	case <-s.request.hungUp:
		s.Drop()
		return nil
	case <-time.After(hangUpWithin):
	}
	// Unread requests can hide the end of a connection from the broker. A client that has survived connects again.
	before := s.Watch().Trace().Handshakes
	s.Drop()
	waited := notify.Sleep(s.ctx, reconnectWithin)
	switch {
	case s.Watch().Trace().Handshakes > before:
		return advice.Add(judge.Undecided("the program's client survived the kill, perhaps because it runs in a container or a daemon"),
			"Stop that client, and give explore a command that runs it as its own child.",
			"If you cannot, leave out the kills with --skip.")
	case !waited:
		return s.miss("the run ended before it was known whether the kill had hit the program's client")
	}
	return nil
}

func isFetch(q kmsg.Request) bool { return q.Key() == kmsg.Fetch.Int16() }

// Terminate sends SIGTERM to the current instance, and waits for its end. The held request gets a slow response if the
// instance waits for that.
func (s *Steps) Terminate() error {
	instance, running := s.env.Command.Instances.Replace()
	if !running {
		return s.miss("the program was not running when it was to get SIGTERM")
	}
	s.fault("the program got SIGTERM")
	signaled := time.Now()
	instance.Stop(s.Timeouts().Shutdown)
	if s.HoldsRequest() {
		endedFirst := s.Until(SlowResponse, func() bool { return Ended(instance) })
		s.letGo(endedFirst)
	}
	code := instance.Wait()
	if time.Since(signaled) >= s.Timeouts().Shutdown {
		s.result.Killed = true
		s.Note("the program did not end in time, and was killed")
	} else {
		s.Note(fmt.Sprint("the program exited with ", code))
	}
	return nil
}

// StartNext starts the successor of the instance that Kill or Terminate has ended, for an accident that goes on with it.
// The sessions and transactions of the dead instance end first.
func (s *Steps) StartNext() error {
	switch {
	case s.RunEnded():
		return s.miss("the run had ended when the next instance was to start")
	case !Ended(s.env.Command.Instances.Current()):
		return s.miss("the program was still running when the next instance was to start")
	}
	return s.env.Command.Instances.StartNext()
}

// Freeze stops the current instance with SIGSTOP, and returns the function that lets it continue. text is for the history.
func (s *Steps) Freeze(text string) (thaw func(), _ error) {
	instance := s.env.Command.Instances.Current()
	switch {
	case !CanFreeze:
		return nil, s.miss("this system has no SIGSTOP")
	case instance.Exited():
		return nil, s.miss("the program was not running when it was to be frozen")
	}
	instance.Freeze()
	s.fault(text)
	return instance.Thaw, nil
}

// StartSecond is the fault that a second instance runs beside the current one. End it with StopSecond.
func (s *Steps) StartSecond() (Instance, error) {
	second, err := s.StartStandby()
	if err == nil {
		s.fault("a second instance started")
	}
	return second, err
}

// StartStandby starts a second instance that takes over after a fault, and is no fault itself. End it with StopSecond.
func (s *Steps) StartStandby() (Instance, error) { return s.env.Command.Instances.StartBeside() }

// StopSecond sends SIGTERM to a second instance, and waits for its end.
func (s *Steps) StopSecond(second Instance) {
	if s.RunEnded() {
		second.Kill()
	}
	second.Stop(s.Timeouts().Shutdown)
	s.Note(fmt.Sprint("the second instance exited with ", second.Wait()))
}
