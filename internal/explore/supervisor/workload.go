package supervisor

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/faults"
)

// workerWithin is how long the first record of --drive waits for the program. Producers time out after 30 s.
const workerWithin = 15 * time.Second

// workload follows the requests of a command. It gives the program its input when they show that it is ready, and begins
// the accidents that wait for that moment. It implements [run.Workload].
type workload struct {
	command   *Command
	spec      run.Spec
	watch     *watch.Watch
	accident  inject.Injection
	feeder    *feeder
	callers   *callers
	positions *positions
}

func (w *workload) Sender(q *faults.Request) watch.Sender {
	sender := watch.FromProgram
	// A script may write its output with minikafka produce too.
	if q.ClientID == accident.OwnClient && writesTo(q, w.feeds) {
		sender = watch.FromWorkload
	}
	switch {
	case !w.callers.sent(q):
		return sender
	case q.Body.Key() != kmsg.Produce.Int16():
		return watch.FromCaller
	case w.admitCall(q):
		return watch.FromWorkload
	}
	return sender
}

// writesTo reports whether a request has records for a topic that is wanted.
func writesTo(q *faults.Request, wanted func(topic string) bool) bool {
	return slices.ContainsFunc(accident.Points(q), func(p accident.Point) bool { return wanted(p.Topic) })
}

// feeds reports whether the workload writes to a topic.
func (w *workload) feeds(topic string) bool {
	return w.command.isInput(topic) || (w.command.Drive != "" && w.isRead(topic))
}

func (w *workload) isRead(topic string) bool { return w.watch.Trace().Reads[topic] }

// admitCall reports whether the records of a call are input. Like --input, the first ones wait until the program has its
// position, and until an accident wants them.
func (w *workload) admitCall(q *faults.Request) (isInput bool) {
	wasRead := func(topic string) bool { return w.spec.Baseline.Reads[topic] }
	if !w.spec.First && !writesTo(q, wasRead) {
		return false
	}
	if !w.callers.waited.Swap(true) {
		inject.Until(q.Context, workerWithin, func() bool { return writesTo(q, w.isRead) })
	}
	if w.spec.First && !writesTo(q, w.isRead) {
		return false
	}
	isFirst := !w.callers.fed.Swap(true)
	if isFirst && w.spec.Scenario.TimesInput() && len(w.command.Inputs) == 0 {
		<-w.accident.Begin().InputDue
	}
	return true
}

func (w *workload) Before(q *faults.Request, class watch.Class) {
	if class.Work && w.spec.Meet != nil {
		w.spec.Meet()
	}
	if lookup, is := q.Body.(*kmsg.FindCoordinatorRequest); is && lookup.CoordinatorType == 0 {
		w.watch.Pass(watch.FirstLookup)
	}
	if _, commits := q.Body.(*kmsg.OffsetCommitRequest); commits && class.Work && w.watch.Passed(watch.FirstDelivery) {
		w.watch.Pass(watch.FirstCommit)
	}
	if len(class.Topics) > 0 && !w.spec.First && len(w.spec.Baseline.Reads) == 0 {
		w.watch.Pass(watch.InstanceWork)
	}
	if len(class.Fetched) == 0 {
		return
	}
	isInput := func(p accident.Target) bool { return w.command.isInput(p.Topic) }
	if len(w.command.Inputs) == 0 || slices.ContainsFunc(class.Fetched, isInput) {
		w.watch.Pass(watch.FirstPosition)
	}
	// A consumer has its position before it fetches, but a share group gets one by its first fetch.
	if q.Body.Key() != kmsg.ShareFetch.Int16() {
		w.ready(class.Fetched)
	}
}

func (w *workload) After(q *faults.Request, class watch.Class, response kmsg.Response, delivers bool) {
	topics := w.positions.addDelivery(q, response)
	if delivers && !w.watch.Passed(watch.InstanceWork) && w.hasWorkIn(topics) {
		w.watch.Pass(watch.FirstDelivery)
		w.watch.Pass(watch.InstanceWork)
		if s := w.spec.Scenario; s.Moment == scenario.AtWork && !s.TimesInput() {
			w.accident.Begin()
		}
	}
	switch body := q.Body.(type) {
	case *kmsg.ShareFetchRequest:
		w.ready(class.Fetched)
	case *kmsg.ListOffsetsRequest:
		if response, is := response.(*kmsg.ListOffsetsResponse); is && response != nil {
			w.followPoll(body, response)
		}
	}
}

// ready writes the input of partitions in which the program has its position. If the input waits for the accident, that
// begins when the program has all its positions.
func (w *workload) ready(partitions []accident.Target) {
	if !w.spec.Scenario.PrecedesInput() {
		w.feeder.writePendingOf(partitions)
	} else if w.feeder.allReady(partitions) {
		w.accident.Begin()
	}
}

// hasWorkIn reports whether a delivery is more than a lookup topic. The topics of a share group are not known.
func (w *workload) hasWorkIn(topics []string) bool {
	t := w.watch.Trace()
	return len(topics) == 0 || slices.ContainsFunc(topics, func(topic string) bool { return !w.command.isLookup(topic, t) })
}

// followPoll gives input to a program that polls the end of its partitions. A member of a group asks only to measure its lag.
func (w *workload) followPoll(q *kmsg.ListOffsetsRequest, response *kmsg.ListOffsetsResponse) {
	t := w.watch.Trace()
	if t.Count(watch.Joins...) > 0 {
		return
	}
	if ready := w.positions.addPoll(q, response, t.Positions); len(ready) > 0 {
		w.watch.Touch()
		w.ready(ready)
	}
}
