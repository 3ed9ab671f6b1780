package watch

import (
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/faults"
)

// The limits of what a run remembers. They start again when the accident begins, as the events around it matter most.
const (
	eventsKept    = 5000
	sentBytesKept = 1 << 20
)

// stillReadsAfter is for how long a consumer must go on fetching to show that nothing has stopped it.
const stillReadsAfter = 1500 * time.Millisecond

// Events are the steps of a run, from which the judge tells the history of a record.
type Events struct {
	mu       sync.Mutex // guards the following
	begun    time.Time
	list     []judge.Event
	restarts int
	// kept and keptBytes count towards the limits. noted is set when the accident has begun.
	kept, keptBytes int
	noted           bool

	committed Offsets
	// pending has the offsets of each open transaction.
	pending map[string][]judge.Event
	// deliveredFrom has the first offset of the current instance's latest delivery in each partition.
	deliveredFrom       Offsets
	lastWork, lastFetch time.Time
}

func newEvents() *Events {
	return &Events{committed: Offsets{}, pending: map[string][]judge.Event{}, deliveredFrom: Offsets{}}
}

// StartClock sets the time from which events are measured.
func (ev *Events) StartClock() {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	ev.begun = time.Now()
}

func (ev *Events) record(e judge.Event) {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	ev.recordLocked(e)
}

func (ev *Events) recordLocked(e judge.Event) {
	if e.Kind == judge.Noted && !ev.noted {
		ev.noted = true
		ev.kept = 0
		ev.keptBytes = 0
	}
	if ev.kept < eventsKept || e.Kind == judge.Noted {
		e.At = time.Since(ev.begun)
		e.Instance = ev.restarts + 1
		ev.list = append(ev.list, e)
		ev.kept++
	}
}

// Note adds something that the accident does.
func (ev *Events) Note(text string) { ev.record(judge.Event{Kind: judge.Noted, Text: text}) }

// Call adds the end of an attempt at a call.
func (ev *Events) Call(number int, accepted bool) {
	kind := judge.CallFailed
	if accepted {
		kind = judge.CallAccepted
	}
	ev.record(judge.Event{Kind: kind, Call: number})
}

// resume adds where the program begins to read after a restart or a reset. how is "" or ends with a space.
func (ev *Events) resume(at accident.Target, offset int64, how string) {
	ev.record(judge.Event{Kind: judge.Began, Topic: at.Topic, Partition: at.Partition, Offset: offset, Text: how})
}

func (ev *Events) join() { ev.record(judge.Event{Kind: judge.Joined}) }

func (ev *Events) restart() {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	ev.restarts++
	clear(ev.deliveredFrom)
}

// Send adds the records of a Produce request, and returns the function that adds what has become of them.
func (ev *Events) Send(q *faults.Request) (ended func(kmsg.Response, error)) {
	body, is := q.Body.(*kmsg.ProduceRequest)
	if !is {
		return func(kmsg.Response, error) {}
	}
	var sent []judge.Event
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			if records := ev.decode(p.Records); records.Len() > 0 {
				e := judge.Event{Kind: judge.Sent, Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition, Records: records}
				ev.record(e)
				sent = append(sent, e)
			}
		}
	}
	return func(response kmsg.Response, err error) {
		result, _ := response.(*kmsg.ProduceResponse)
		ev.mu.Lock()
		defer ev.mu.Unlock()
		ev.lastWork = time.Now()
		for _, e := range sent {
			e.Kind = judge.Interrupted
			if err == nil && result != nil {
				e.Kind, e.Text = outcomeOfSend(q, result, e)
			}
			ev.recordLocked(e)
		}
	}
}

// decode returns the records of a batch, unless too many have been kept.
func (ev *Events) decode(data []byte) match.Records {
	ev.mu.Lock()
	room := sentBytesKept - ev.keptBytes
	ev.mu.Unlock()
	batch, err := log.SplitProduced(data)
	if err != nil || room <= 0 {
		return match.Records{}
	}
	records, _ := log.Records(batch, sentBytesKept) // the broker refuses what cannot be read
	var all match.Recorder
	size := len(data)
	for _, r := range records {
		var headers strings.Builder
		for _, h := range r.Headers {
			WriteHeader(&headers, h.Key, h.Value)
		}
		all.Add(match.Record{Key: string(r.Key), Value: string(r.Value), Headers: headers.String()})
		size += len(r.Key) + len(r.Value)
	}
	ev.mu.Lock()
	defer ev.mu.Unlock()
	ev.keptBytes += size
	return all.Records()
}

// WriteHeader adds a header to the text that [match.Record] has for the headers of a record.
func WriteHeader(to *strings.Builder, name string, value []byte) {
	to.WriteString(name + "=" + string(value) + "\n")
}

func outcomeOfSend(q *faults.Request, response *kmsg.ProduceResponse, sent judge.Event) (_ judge.EventKind, errorName string) {
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if q.TopicName(t.Topic, t.TopicID) != sent.Topic || p.Partition != sent.Partition {
				continue
			}
			failure := kerr.TypedErrorForCode(p.ErrorCode)
			switch {
			case failure == nil:
				return judge.Stored, ""
			case failure.Retriable:
				return judge.Interrupted, errorcode.Name(p.ErrorCode)
			}
			return judge.Refused, errorcode.Name(p.ErrorCode)
		}
	}
	return judge.Interrupted, ""
}

// Served adds the deliveries and commits of a request that a broker has carried out.
func (ev *Events) Served(q *faults.Request, response kmsg.Response) {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	switch body := q.Body.(type) {
	case *kmsg.FetchRequest:
		ev.lastFetch = time.Now()
		if result, _ := response.(*kmsg.FetchResponse); result != nil {
			ev.fetch(q, body, result)
		}
	case *kmsg.OffsetCommitRequest:
		if result, _ := response.(*kmsg.OffsetCommitResponse); result != nil && !refused(result) {
			ev.commitOffsets(q, body)
		}
	case *kmsg.TxnOffsetCommitRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				e := judge.Event{Kind: judge.Committed, Topic: t.Topic, Partition: p.Partition, Offset: p.Offset}
				ev.pending[body.TransactionalID] = append(ev.pending[body.TransactionalID], e)
			}
		}
	case *kmsg.EndTxnRequest:
		if result, _ := response.(*kmsg.EndTxnResponse); result != nil && result.ErrorCode == 0 {
			ev.endTransaction(body)
		}
	}
}

func (ev *Events) fetch(q *faults.Request, body *kmsg.FetchRequest, response *kmsg.FetchResponse) {
	asked := Offsets{} // a batch may begin before the offset that was asked for
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			asked[accident.Target{Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}] = p.FetchOffset
		}
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			first, _, err := log.ParseBatch(p.RecordBatches)
			if err != nil {
				continue
			}
			at := accident.Target{Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}
			from := max(first.BaseOffset, asked[at])
			ev.deliveredFrom[at] = from
			ev.lastWork = time.Now()
			ev.recordLocked(judge.Event{Kind: judge.Fetched, Topic: at.Topic, Partition: at.Partition, Offset: from, End: EndOf(p.RecordBatches)})
		}
	}
}

func (ev *Events) commitOffsets(q *faults.Request, body *kmsg.OffsetCommitRequest) {
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			ev.commit(judge.Event{Kind: judge.Committed, Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition, Offset: p.Offset})
		}
	}
}

// commit adds a commit, unless it repeats the last one.
func (ev *Events) commit(e judge.Event) {
	at := accident.Target{Topic: e.Topic, Partition: e.Partition}
	if last, known := ev.committed[at]; !known || last != e.Offset {
		ev.committed[at] = e.Offset
		ev.recordLocked(e)
	}
}

func (ev *Events) endTransaction(body *kmsg.EndTxnRequest) {
	commits := ev.pending[body.TransactionalID]
	delete(ev.pending, body.TransactionalID)
	if !body.Commit {
		ev.recordLocked(judge.Event{Kind: judge.Aborted})
		return
	}
	for _, e := range commits {
		ev.commit(e)
	}
}

func refused(result *kmsg.OffsetCommitResponse) bool {
	for _, t := range result.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				return true
			}
		}
	}
	return false
}

// LeftBehind returns the offset from which the current instance has gone on reading a partition: its position if it still
// fetches, or else the beginning of its latest delivery.
func (ev *Events) LeftBehind(at accident.Target, position int64) int64 {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	if ev.lastFetch.Sub(ev.lastWork) >= stillReadsAfter {
		return max(position, ev.deliveredFrom[at])
	}
	return ev.deliveredFrom[at]
}

// All returns the events so far.
func (ev *Events) All() []judge.Event {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	return ev.list[:len(ev.list):len(ev.list)]
}

// EndOf returns the offset after the last whole batch, or 0.
func EndOf(batches []byte) (end int64) {
	for b := range fetched.Batches(batches) {
		end = fetched.NextOffset(&b)
	}
	return end
}
