package explore

import (
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/server/faults"
)

// landmark is something that a consumer does for the first time in a run.
type landmark int

const (
	firstLookup   landmark = iota // of its group's coordinator, which follows the creation of a consumer
	firstPosition                 // in a partition with work
	firstDelivery                 // of work
	firstCommit                   // after that delivery
	landmarkCount
)

// landmarks has the time of each.
type landmarks struct {
	mu    sync.Mutex
	times [landmarkCount]time.Time
}

func (l *landmarks) pass(m landmark) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.times[m].IsZero() {
		l.times[m] = time.Now()
	}
}

func (l *landmarks) at(m landmark) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.times[m]
}

func (l *landmarks) passed(m landmark) bool { return !l.at(m).IsZero() }

// untilCommit returns the time from each landmark to the first commit. All are 0 if there was none.
func (l *landmarks) untilCommit() (times [landmarkCount]time.Duration) {
	for m := range landmarkCount {
		if l.passed(m) && l.passed(firstCommit) {
			times[m] = l.at(firstCommit).Sub(l.at(m))
		}
	}
	return times
}

// beforeRequest gives the program the input that a request makes it ready for.
func (s *supervisor) beforeRequest(q *faults.Request, class requestClass) {
	if lookup, is := q.Body.(*kmsg.FindCoordinatorRequest); is && lookup.CoordinatorType == 0 {
		s.landmarks.pass(firstLookup)
	}
	if _, commits := q.Body.(*kmsg.OffsetCommitRequest); commits && class.work && s.landmarks.passed(firstDelivery) {
		s.landmarks.pass(firstCommit)
	}
	if len(class.fetched) == 0 {
		return
	}
	if len(s.Inputs) == 0 || slices.ContainsFunc(class.fetched, func(p accident.Target) bool { return s.isInput(p.Topic) }) {
		s.landmarks.pass(firstPosition)
	}
	// A consumer has its position before it fetches, but a share group gets one by its first fetch.
	if q.Body.Key() != kmsg.ShareFetch.Int16() {
		s.feeder.ready(class.fetched)
	}
}

// afterRequest follows the response to a request. delivers is set if that has records.
func (s *supervisor) afterRequest(q *faults.Request, class requestClass, response kmsg.Response, delivers bool) {
	topics := s.deliveries.add(q, response)
	if delivers && !s.landmarks.passed(firstDelivery) && s.hasWorkIn(topics) {
		s.landmarks.pass(firstDelivery)
		if s.run.awaits(atWork) && !s.run.scenario.timesInput() {
			s.run.act.begin(nil)
		}
	}
	switch body := q.Body.(type) {
	case *kmsg.ShareFetchRequest:
		s.feeder.ready(class.fetched)
	case *kmsg.ListOffsetsRequest:
		if response, is := response.(*kmsg.ListOffsetsResponse); is && response != nil {
			s.followPoll(body, response)
		}
	}
}

// hasWorkIn reports whether a delivery is more than a lookup topic. The topics of a share group are not known.
func (s *supervisor) hasWorkIn(topics []string) bool {
	t := s.run.watch.snapshot()
	return len(topics) == 0 || slices.ContainsFunc(topics, func(topic string) bool { return !s.isLookup(topic, t) })
}

// followPoll gives input to a program that polls the end of its partitions. A member of a group asks only to measure its lag.
func (s *supervisor) followPoll(q *kmsg.ListOffsetsRequest, response *kmsg.ListOffsetsResponse) {
	t := s.run.watch.snapshot()
	if t.count(joins...) > 0 {
		return
	}
	if ready := s.polls.add(q, response, t.positions); len(ready) > 0 {
		s.run.watch.touch()
		s.feeder.ready(ready)
	}
}
