package supervisor

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/faults"
)

// pollsApart is the least time between two requests for an end offset that are no part of one start.
const pollsApart = time.Second

// positions knows how far the current instance has read, and where it should have begun.
type positions struct {
	command *Command
	cluster run.Observer

	mu sync.Mutex // guards the following
	// delivered has the offset after the last record that the instance was sent.
	delivered watch.Offsets
	// Some programs, such as Spark, ask for the end of a partition, and fetch only when that has moved. firstPoll is when
	// the instance first asked. When it has asked again without fetching, it has its position there, which is in polled.
	firstPoll map[accident.Target]time.Time
	polled    watch.Offsets
	// resumes are the offsets at which the instance should begin. reset is set if an earlier one has begun behind its own.
	resumes watch.Offsets
	reset   bool
}

func newPositions(command *Command, cluster run.Observer) *positions {
	return &positions{command: command, cluster: cluster, delivered: watch.Offsets{}, firstPoll: map[accident.Target]time.Time{}, polled: watch.Offsets{}}
}

// addDelivery notes the records in a response, and returns their topics.
func (ps *positions) addDelivery(q *faults.Request, response kmsg.Response) (topics []string) {
	result, is := response.(*kmsg.FetchResponse)
	if !is {
		return nil
	}
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, t := range result.Topics {
		for _, p := range t.Partitions {
			if end := watch.EndOf(p.RecordBatches); end > 0 {
				at := accident.Target{Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}
				ps.delivered[at] = end
				topics = append(topics, at.Topic)
			}
		}
	}
	return topics
}

// addPoll notes a response to ListOffsets, and returns the partitions in which it gives the instance its position.
func (ps *positions) addPoll(q *kmsg.ListOffsetsRequest, response *kmsg.ListOffsetsResponse, fetching watch.Offsets) (ready []accident.Target) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for at, end := range endsIn(q, response) {
		_, hasFetched := fetching[at]
		_, hasPolled := ps.polled[at]
		switch {
		case hasFetched || hasPolled:
		case ps.firstPoll[at].IsZero():
			ps.firstPoll[at] = time.Now()
		case time.Since(ps.firstPoll[at]) >= pollsApart:
			ps.polled[at] = end
			ready = append(ready, at)
		}
	}
	return ready
}

// endsIn returns the end offsets that a request has asked for.
func endsIn(q *kmsg.ListOffsetsRequest, response *kmsg.ListOffsetsResponse) watch.Offsets {
	asked := map[accident.Target]bool{}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			asked[accident.Target{Topic: t.Topic, Partition: p.Partition}] = p.Timestamp == fetched.Latest
		}
	}
	ends := watch.Offsets{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			at := accident.Target{Topic: t.Topic, Partition: p.Partition}
			if asked[at] && p.ErrorCode == 0 {
				ends[at] = p.Offset
			}
		}
	}
	return ends
}

// current returns the fetch positions, and the ends of the partitions that the instance has only polled.
func (ps *positions) current(t watch.Trace) watch.Offsets {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	all := maps.Clone(ps.polled)
	maps.Copy(all, t.Positions)
	return all
}

func (ps *positions) deliveries() watch.Offsets {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return maps.Clone(ps.delivered)
}

// reached returns how far the program has come in each partition.
func (ps *positions) reached(t watch.Trace) (watch.Offsets, error) {
	groups, err := ps.cluster.Cluster.Groups()
	if err != nil {
		return nil, err
	}
	reached := furthest(run.CommittedOffsets(groups, t.Groups), t.Starts, ps.current(t))
	if len(t.Joins) == 0 {
		// A consumer that has chosen its partitions may stop as soon as it has the records that it has asked for.
		reached = furthest(reached, ps.deliveries())
	}
	return reached, nil
}

// furthest returns the highest offset of each partition.
func furthest(all ...watch.Offsets) watch.Offsets {
	highest := watch.Offsets{}
	for _, some := range all {
		for p, offset := range some {
			highest[p] = max(highest[p], offset)
		}
	}
	return highest
}

// unread counts the records of the program's work that are ahead of its positions, in each topic that has any, except in some.
func (ps *positions) unread(t watch.Trace, except ...string) (map[string]int, error) {
	reached, err := ps.reached(t)
	if err != nil {
		return nil, err
	}
	records := map[string]int{}
	for _, p := range ps.cluster.Cluster.Status().Partitions {
		at := accident.Target{Topic: p.Topic, Partition: p.Partition}
		from := max(reached[at], p.LogStart)
		if from >= p.HighWatermark || slices.Contains(except, p.Topic) || !ps.mustRead(p.Topic, t) {
			continue
		}
		count, err := ps.cluster.CountFrom(at, from)
		if err != nil {
			return nil, err
		}
		if count > 0 {
			records[p.Topic] += count
		}
	}
	return records, nil
}

// mustRead reports whether the program is only done when it has read all of a topic.
func (ps *positions) mustRead(topic string, t watch.Trace) bool {
	return !ps.command.isLookup(topic, t) && !ps.cluster.Watch.Ignores(topic) && ps.cluster.IsSource(topic, t)
}

// topicWithMarker returns one of the topics in which the last offset of a partition holds no record for a consumer, or "".
func (ps *positions) topicWithMarker(topics map[string]bool) string {
	for _, p := range ps.cluster.Cluster.Status().Partitions {
		if !topics[p.Topic] || p.HighWatermark <= p.LogStart {
			continue
		}
		records, err := ps.cluster.CountFrom(accident.Target{Topic: p.Topic, Partition: p.Partition}, p.HighWatermark-1)
		if err == nil && records == 0 {
			return p.Topic
		}
	}
	return ""
}

// forgetInstance ends the sessions of a dead instance, and notes where the next one should begin.
func (ps *positions) forgetInstance() {
	w, b := ps.cluster.Watch, ps.cluster.Baseline
	groups := inject.EndSessions(ps.cluster.Cluster, w)
	t := w.Trace()
	resumes := furthest(t.Starts, run.CommittedOffsets(groups, t.Groups))
	if !b.InGroup { // it may have stored any offset that it has come to
		resumes = furthest(resumes, ps.current(t), ps.deliveries())
	}
	reset := ps.wasReset(t)
	w.Restart()
	if len(b.Reads) == 0 {
		w.Touch() // the next instance may have no work, or none until it gets the last call, which waits for progress
	}

	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.resumes = resumes
	ps.reset = reset
	clear(ps.delivered)
	clear(ps.firstPoll)
	clear(ps.polled)
}

// wasReset reports whether any instance has begun at the end of a partition, behind the offset at which it should have.
func (ps *positions) wasReset(t watch.Trace) bool {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for p, resume := range ps.resumes {
		if t.SeeksEnd && t.Starts[p] > resume {
			return true
		}
	}
	return ps.reset || t.Resets
}
