package scenario

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// The accidents in this file take partitions away from a member of a group.

const (
	// heartbeatWithin is the time in which a member of a classic group hears of a rebalance.
	heartbeatWithin = 4 * time.Second
	// settledAfter is how long a group is unchanged when no further rebalance follows.
	settledAfter = 1500 * time.Millisecond
	// fetchWait is longer than a broker keeps the fetch of most clients.
	fetchWait = 600 * time.Millisecond
)

const sameInstanceID = "two instances, because the second one would have the same group.instance.id"

// rebalance lets another member visit the program's groups while the program waits for a response. When the program is
// idle, there is the time to start a second instance instead.
func rebalance(s Script) error {
	switch {
	case s.Point.Moment == AtIdle:
		return secondInstance(s)
	case !hasJoined(s):
	case s.Point.Moment == AtWork:
		rebalanceAtWork(s)
	default:
		s.NoteHeld()
		s.VisitGroups(heartbeatWithin)
	}
	return nil
}

func canRebalance(b *Baseline, p Point) bool {
	switch {
	case !b.Subscribes:
		return false
	case p.Moment == AtIdle:
		return b.Service && b.Inputs > 1
	case p.Moment == AtWork:
		return b.canTimeInput()
	}
	return p.Writes()
}

func hasJoined(s Script) bool { return len(s.Watch().Trace().Joins) > 0 }

// rebalanceAtWork holds a heartbeat while the input comes and another member joins. So the program learns of the
// rebalance just after it has got its input, and not up to a heartbeat interval later.
func rebalanceAtWork(s Script) {
	if !s.Receive(s.Expect(isHeartbeat), inject.RejoinWithin) {
		return
	}
	s.WriteInput(1)
	s.AwaitWork(inject.SlowResponse) // a client that waits for its heartbeat fetches only afterwards
	s.VisitGroups(takeUpWithin)
}

func isHeartbeat(q kmsg.Request) bool {
	return q.Key() == kmsg.Heartbeat.Int16() || q.Key() == kmsg.ConsumerGroupHeartbeat.Int16()
}

// secondInstance runs the program twice, and notes what becomes of input that comes when the two have settled.
func secondInstance(s Script) error {
	if s.HasStaticMember() {
		s.LeaveUnjudged(sameInstanceID)
		return nil
	}
	before, _ := s.Members()
	second, err := s.StartSecond()
	if err != nil {
		return err
	}
	if awaitMembers(s, len(before)+1, second) {
		s.Shared(shareInput(s))
	} else {
		s.LeaveUnjudged("two instances, because the second one did not join beside the first")
	}
	s.StopSecond(second)
	s.EvictAllBut(before)
	return nil
}

// awaitMembers reports whether the groups have settled with a number of members at least, while both instances run.
func awaitMembers(s Script, count int, second inject.Instance) bool {
	ended := func() bool { return s.ProgramEnded() || inject.Ended(second) }
	since := time.Now()
	settled := s.Until(s.Baseline.Took+inject.RejoinWithin, func() bool {
		if members, stable := s.Members(); len(members) < count || !stable {
			since = time.Now()
		}
		return ended() || time.Since(since) >= settledAfter
	})
	return settled && !ended()
}

// shareInput writes the last input, and returns the records that follow. They count only if no rebalance came between.
func shareInput(s Script) map[string]match.Records {
	joins := s.Watch().Trace().Count(watch.Joins...)
	before, err := s.Outputs()
	if err != nil {
		return nil
	}
	s.WriteRestOfInput()
	s.Note("more input came when both instances had their partitions")
	s.Until(s.Timeouts().Work, s.HasAllOutput)
	s.Sleep(settledAfter)
	rebalanced := s.Watch().Trace().Count(watch.Joins...) > joins
	after, err := s.Outputs()
	if err != nil || rebalanced {
		return nil
	}
	shared := map[string]match.Records{}
	for name, out := range after {
		shared[name] = out.Records.Without(before[name].Records)
	}
	return shared
}

// frozenMember freezes the program with its work in hand, as a long pause of its machine would. A second instance takes
// over, and does that work and more. Then the first one continues, and does not know yet that it was replaced. The last
// input shows whether it still works.
func frozenMember(s Script) error {
	if s.HasStaticMember() {
		s.LeaveUnjudged(sameInstanceID)
		return nil
	}
	s.Sleep(takeUpWithin)
	thaw, err := s.Freeze("the program was frozen, and its session expired")
	if err != nil {
		return err
	}
	s.Sleep(fetchWait) // or its last fetch would get the further input
	s.EndSessions()
	if !s.WriteNextInput() && len(s.Baseline.Calls) < 2 {
		s.LeaveUnjudged("whether a frozen member works again, which needs three records of --input in one partition")
	}
	err = takeOver(s)
	s.EndSessions()
	// It has time to finish the work in hand, and learns of its eviction before it gets more. Otherwise races would
	// decide the run.
	s.HoldFetchesLongest()
	thaw()
	s.Note("the frozen instance continued")
	s.Sleep(inject.SlowResponse)
	return err
}

func canFreeze(b *Baseline, p Point) bool {
	return p.Moment == AtWork && b.Subscribes && b.Service && b.Input.Delivered
}

// takeOver runs a second instance until it has done the work.
func takeOver(s Script) error {
	second, err := s.StartStandby()
	if err != nil {
		return err
	}
	defer s.StopSecond(second)
	joined := s.Until(s.Baseline.Took+inject.RejoinWithin, func() bool {
		members, stable := s.Members()
		return inject.Ended(second) || (len(members) > 0 && stable)
	})
	if !joined || inject.Ended(second) {
		s.LeaveUnjudged("a frozen member, because a second instance did not take over")
		return nil
	}
	s.Note("a second instance took over")
	s.Until(s.Timeouts().Restart, func() bool { return inject.Ended(second) || s.HasAllOutput() || s.HasCommitted() })
	s.Sleep(takeUpWithin) // its results may follow its commit
	return nil
}

// slowMember keeps a program waiting for Kafka, so that it neither polls nor is heard by its coordinator.
func slowMember(s Script) error {
	if hasJoined(s) {
		s.WithholdAllResponses(s.Outage)
	}
	return nil
}

// Redelivery is the accident that gives the consumer of a test its first records again.
const Redelivery = "redelivery"

// redelivery begins when the consumer asks for its offsets, because that precedes its first fetch. It spares a group that
// commits in transactions, which relies on its offsets to write each result once. A group with a new name may be such a one.
func redelivery(s Script) error {
	b := s.Baseline
	isSpared := func(group string) bool {
		return b.Requests["TxnOffsetCommit"] > 0 && !slices.Contains(b.AtLeastOnce, group)
	}
	return s.Redeliver(b.InputTopics(), b.Took+inject.SlowResponse, isSpared)
}

func canRedeliver(b *Baseline, p Point) bool {
	return p.Request == "OffsetFetch" && len(b.AtLeastOnce) > 0 && b.InputTopics() > 0
}

func untilEvicted(b *Baseline, _ time.Duration) time.Duration { return b.EvictedAfter + time.Second }
