package scenario

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// The accidents in this file break nothing. They are what an operator does when the load grows.

const (
	// fetchWithin is longer than a broker keeps the fetch of any common client.
	fetchWithin = 12 * time.Second
	// slowSend gives a replica the time to take the same work as the other one. It is shorter than leases and timeouts are.
	slowSend = 2 * time.Second
)

// addPartitions gives the input more partitions, and writes the last records there.
//
// Clients look for new partitions only every few minutes, which is no mistake. So the accident prompts a refresh of their
// metadata. A group may wait for its own timer all the same, so its member is restarted instead. A program that chooses
// its partitions itself has until the time limit of the run.
func addPartitions(s Script) error {
	added, err := s.AddPartitions()
	if err != nil {
		return err
	}
	prompted, err := s.PromptRefresh(fetchWithin)
	if err != nil {
		return err
	}
	if s.Until(s.Timeouts().Work, func() bool { return s.ProgramEnded() || readsAll(s, added) }) {
		noteStarts(s, added)
		return nil
	}
	if prompted && !s.Baseline.Subscribes {
		return nil
	}
	s.Note("the program had not noticed them yet, so a restart took the place of its next refresh")
	return s.Terminate()
}

// canAddPartitions is false for a program that keeps its state by partition, because nobody may add partitions for that.
// It is also false for share groups, whose positions are the broker's.
func canAddPartitions(b *Baseline, p Point) bool {
	hasState := slices.Contains(slices.Collect(maps.Values(b.Sorts)), judge.State)
	otherGroup := b.Requests["ShareGroupHeartbeat"]+b.Requests["StreamsGroupHeartbeat"] > 0
	return p.Moment == AtIdle && b.Service && b.Inputs > 1 && !hasState && !otherGroup
}

func readsAll(s Script, partitions []accident.Target) bool {
	starts := s.Watch().Trace().Starts
	return !slices.ContainsFunc(partitions, func(p accident.Target) bool {
		_, reads := starts[p]
		return !reads
	})
}

// noteStarts notes the partitions whose first records the program has left out.
func noteStarts(s Script, partitions []accident.Target) {
	starts := s.Watch().Trace().Starts
	for _, p := range partitions {
		if starts[p] > 0 {
			s.Note(fmt.Sprintf("the program began at offset %d of %v", starts[p], p))
		}
	}
}

// secondReplica starts a second instance together with the first, and notes what the two write until the work is done.
func secondReplica(s Script) error {
	send := s.Expect(func(q kmsg.Request) bool { return q.Key() == kmsg.Produce.Int16() })
	second, err := s.StartSecond()
	if err != nil {
		return err
	}
	defer s.StopSecond(second)
	if len(s.Baseline.Replicas) > 0 && s.Receive(send, s.Timeouts().Restart) {
		s.Note(fmt.Sprint("the first send took ", slowSend))
		s.Sleep(slowSend)
	}
	s.Resume()
	s.Until(s.Timeouts().Restart, func() bool { return !isWorkDue(s) && (len(s.Baseline.Calls) < 2 || s.OnlyLastCallLeft()) })
	s.Sleep(settledAfter)
	if s.ProgramEnded() || second.Exited() {
		s.LeaveUnjudged("a second replica, because one of the two has exited")
	}
	s.Shared(comparedOutputs(s))
	return nil
}

// canRunTwice reports whether the program is a service that no group gives its work.
func canRunTwice(b *Baseline, p Point) bool {
	joins := slices.ContainsFunc(watch.Joins, func(name string) bool { return b.Requests[name] > 0 })
	return p.Moment == AtBusy && b.Service && !b.Endless && !joins
}
