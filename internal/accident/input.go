package accident

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file lets an accident take turns with the input of an explored test. See [engine.Stage.SpareInput].

// inputWithin is the time for a write of input. One that takes longer waits for a broker that the accident has stopped.
const inputWithin = 5 * time.Second

// holdInput waits for the input that is being written, and holds further input. It gives up when the time is over.
func (s *scene) holdInput(over <-chan time.Time) {
	if !s.sparesInput {
		return
	}
	select {
	case s.stage.Input <- struct{}{}:
		s.holdsInput = true
	case <-over:
	}
}

func (s *scene) resumeInput() {
	if s.holdsInput {
		s.holdsInput = false
		<-s.stage.Input
	}
}

// admitInput lets input pass while a consumer goes on after its response. If the input came only after the outage, a consumer
// that begins at the end could rejoin its group behind it. Where the accident holds up records, or could lose
// them, the input keeps waiting.
func (s *scene) admitInput() (end func()) {
	if s.request.Body.Key() == kmsg.Produce.Int16() || !s.stage.OwnBrokers || s.mayElectStaleReplica() {
		return func() {}
	}
	s.resumeInput()
	return func() { s.holdInput(time.After(inputWithin)) }
}

// mayElectStaleReplica reports whether a broker that the accident has stopped could come back as a leader without the input.
func (s *scene) mayElectStaleReplica() bool {
	return len(s.stopped) > 0 && slices.ContainsFunc(s.cluster.Topics(), func(topic string) bool {
		configs, _ := s.stage.TopicConfigs(topic)
		return strings.EqualFold(configs["unclean.leader.election.enable"], "true")
	})
}
