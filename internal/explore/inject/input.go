package inject

import (
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/cluster"
)

// WriteInput writes the first of several equal parts of the held input, or lets the first call of --drive write its
// record. It reports whether there was any.
func (s *Steps) WriteInput(parts int) bool {
	first := s.releaseFirstCall()
	return s.env.Command.Input.WritePart(parts) > 0 || first
}

// releaseFirstCall reports whether the first call had not been released before.
func (s *Steps) releaseFirstCall() bool {
	if notify.Closed(s.inputDue) {
		return false
	}
	close(s.inputDue)
	return true
}

// WriteRestOfInput writes all input that is left, whether or not the program has a position for it. It reports whether
// there was any.
func (s *Steps) WriteRestOfInput() bool { return s.env.Command.Input.WriteRest() }

// WriteNextInput writes one of the records that are held back in each partition, and reports whether any are left.
func (s *Steps) WriteNextInput() bool { return s.env.Command.Input.WriteNext() }

// HasCommitted reports whether the program has committed all its input so far.
func (s *Steps) HasCommitted() bool { return s.env.Command.HasCommitted() }

// WriteBadRecord is the fault that a record which no program expects comes before the held input.
func (s *Steps) WriteBadRecord(bad cluster.Record) error {
	p, _ := s.env.Command.Input.First()
	if _, err := s.env.Cluster.Produce(p.Topic, p.Partition, bad); err != nil {
		return err
	}
	s.fault(s.env.Point + " was written to " + p.String())
	return nil
}

// AwaitWork returns as soon as the current instance has passed [watch.InstanceWork], and reports whether that was in time.
func (s *Steps) AwaitWork(within time.Duration) bool {
	timeout := time.After(within)
	for {
		next := s.Watch().NextMilestone()
		if s.Watch().Passed(watch.InstanceWork) {
			return true
		}
		select {
		case <-next:
		case <-timeout:
			return false
		case <-s.ctx.Done():
			return false
		}
	}
}

// HasBacklog reports whether the current instance has input to read, or will get some when it is ready.
func (s *Steps) HasBacklog() bool { return s.env.Command.HasBacklog() }

// OnlyLastCallLeft reports whether all calls of --drive have returned, except the last one, which is held back.
func (s *Steps) OnlyLastCallLeft() bool { return s.env.Command.Calls.OnlyLastLeft() }

// StartCall lets the next call of --drive begin, when the one before it is over. It returns nil if only the last one is
// left, or if the program ends first.
func (s *Steps) StartCall() *Call { return s.env.Command.Calls.Start(s.ctx) }

// Outputs returns what the program has written so far.
func (s *Steps) Outputs() (map[string]judge.Output, error) {
	outputs, _, err := s.env.Command.Outputs(s.ctx)
	return outputs, err
}

// HasAllOutput reports whether the program has written all that it writes without faults.
func (s *Steps) HasAllOutput() bool {
	_, complete, err := s.env.Command.Outputs(s.ctx)
	return err == nil && complete
}
