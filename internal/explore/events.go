package explore

import (
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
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

// sequence is the events of a run, from which the judge tells the history of a record.
type sequence struct {
	mu       sync.Mutex // guards the following
	begun    time.Time
	events   []judge.Event
	restarts int
	// kept and keptBytes count towards the limits. noted is set when the accident has begun.
	kept, keptBytes int
	noted           bool

	committed offsets
	// pending has the offsets of each open transaction.
	pending map[string][]judge.Event
	// deliveredFrom has the first offset of the current instance's latest delivery in each partition.
	deliveredFrom       offsets
	lastWork, lastFetch time.Time
}

func (s *sequence) begin() {
	s.begun = time.Now()
	s.committed = offsets{}
	s.pending = map[string][]judge.Event{}
	s.deliveredFrom = offsets{}
}

func (s *sequence) record(e judge.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recordLocked(e)
}

func (s *sequence) recordLocked(e judge.Event) {
	if e.Kind == judge.Noted && !s.noted {
		s.noted = true
		s.kept = 0
		s.keptBytes = 0
	}
	if s.kept < eventsKept || e.Kind == judge.Noted {
		e.At = time.Since(s.begun)
		e.Instance = s.restarts + 1
		s.events = append(s.events, e)
		s.kept++
	}
}

// add notes something that the accident does.
func (s *sequence) add(text string) { s.record(judge.Event{Kind: judge.Noted, Text: text}) }

// hold notes that the request at a point gets no response for now.
func (s *sequence) hold(p point) { s.add(p.inWords() + " was held back") }

// call adds the end of an attempt at a call.
func (s *sequence) call(number int, accepted bool) {
	kind := judge.CallFailed
	if accepted {
		kind = judge.CallAccepted
	}
	s.record(judge.Event{Kind: kind, Call: number})
}

// resume adds where the program begins to read after a restart or a reset. how is "" or ends with a space.
func (s *sequence) resume(at accident.Target, offset int64, how string) {
	s.record(judge.Event{Kind: judge.Began, Topic: at.Topic, Partition: at.Partition, Offset: offset, Text: how})
}

func (s *sequence) restart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.restarts++
	clear(s.deliveredFrom)
}

// send adds the records of a Produce request, and returns the function that adds what has become of them.
func (s *sequence) send(q *faults.Request) (ended func(kmsg.Response, error)) {
	body, is := q.Body.(*kmsg.ProduceRequest)
	if !is {
		return func(kmsg.Response, error) {}
	}
	var sent []judge.Event
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			if records := s.decode(p.Records); records.Len() > 0 {
				e := judge.Event{Kind: judge.Sent, Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition, Records: records}
				s.record(e)
				sent = append(sent, e)
			}
		}
	}
	return func(response kmsg.Response, err error) {
		result, _ := response.(*kmsg.ProduceResponse)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.lastWork = time.Now()
		for _, e := range sent {
			e.Kind = judge.Interrupted
			if err == nil && result != nil {
				e.Kind, e.Text = outcomeOfSend(q, result, e)
			}
			s.recordLocked(e)
		}
	}
}

// decode returns the records of a batch, unless too many have been kept.
func (s *sequence) decode(data []byte) match.Records {
	s.mu.Lock()
	room := sentBytesKept - s.keptBytes
	s.mu.Unlock()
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
			writeHeader(&headers, h.Key, h.Value)
		}
		all.Add(match.Record{Key: string(r.Key), Value: string(r.Value), Headers: headers.String()})
		size += len(r.Key) + len(r.Value)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keptBytes += size
	return all.Records()
}

func writeHeader(to *strings.Builder, name string, value []byte) {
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
				return judge.Interrupted, failure.Message
			}
			return judge.Refused, failure.Message
		}
	}
	return judge.Interrupted, ""
}

// served adds the deliveries and commits of a request that a broker has carried out.
func (s *sequence) served(q *faults.Request, response kmsg.Response) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch body := q.Body.(type) {
	case *kmsg.FetchRequest:
		s.lastFetch = time.Now()
		if result, _ := response.(*kmsg.FetchResponse); result != nil {
			s.fetch(q, body, result)
		}
	case *kmsg.OffsetCommitRequest:
		if result, _ := response.(*kmsg.OffsetCommitResponse); result != nil && !refused(result) {
			s.commitOffsets(q, body)
		}
	case *kmsg.TxnOffsetCommitRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				e := judge.Event{Kind: judge.Committed, Topic: t.Topic, Partition: p.Partition, Offset: p.Offset}
				s.pending[body.TransactionalID] = append(s.pending[body.TransactionalID], e)
			}
		}
	case *kmsg.EndTxnRequest:
		if result, _ := response.(*kmsg.EndTxnResponse); result != nil && result.ErrorCode == 0 {
			s.endTransaction(body)
		}
	}
}

func (s *sequence) fetch(q *faults.Request, body *kmsg.FetchRequest, response *kmsg.FetchResponse) {
	asked := offsets{} // a batch may begin before the offset that was asked for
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
			s.deliveredFrom[at] = from
			s.lastWork = time.Now()
			s.recordLocked(judge.Event{Kind: judge.Fetched, Topic: at.Topic, Partition: at.Partition, Offset: from, End: endOf(p.RecordBatches)})
		}
	}
}

func (s *sequence) commitOffsets(q *faults.Request, body *kmsg.OffsetCommitRequest) {
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			s.commit(judge.Event{Kind: judge.Committed, Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition, Offset: p.Offset})
		}
	}
}

// commit adds a commit, unless it repeats the last one.
func (s *sequence) commit(e judge.Event) {
	at := accident.Target{Topic: e.Topic, Partition: e.Partition}
	if last, known := s.committed[at]; !known || last != e.Offset {
		s.committed[at] = e.Offset
		s.recordLocked(e)
	}
}

func (s *sequence) endTransaction(body *kmsg.EndTxnRequest) {
	commits := s.pending[body.TransactionalID]
	delete(s.pending, body.TransactionalID)
	if !body.Commit {
		s.recordLocked(judge.Event{Kind: judge.Aborted})
		return
	}
	for _, e := range commits {
		s.commit(e)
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

// leftBehind returns the offset from which the current instance has gone on reading a partition: its position if it still
// fetches, or else the beginning of its latest delivery.
func (s *sequence) leftBehind(at accident.Target, position int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastFetch.Sub(s.lastWork) >= stillReadsAfter {
		return max(position, s.deliveredFrom[at])
	}
	return s.deliveredFrom[at]
}

// all returns the events so far.
func (s *sequence) all() []judge.Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.events[:len(s.events):len(s.events)]
}
