package audit_test

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// This file decides whether a difference between the audit and the books is one of those in docs/reference/AUDIT.md. The evidence
// is what the brokers have read and answered, and what the client has logged. The audit's own word is never enough.

// recordHistory is what brokers have seen of a record. It is zero if no broker has read the record.
type recordHistory struct {
	arrival int // numbers the records in the order in which brokers first read them, from 1
	// acknowledged is how often a broker had a success for it, and had not noticed an end of the connection.
	acknowledged int
	writers      []writer // of each attempt, if its producer is idempotent
}

// writer is an epoch of an idempotent producer on one partition.
type writer struct {
	id        int64
	epoch     int16
	partition int32
}

// requests watches the Produce requests of a run.
type requests struct {
	mu      sync.Mutex // guards the maps
	byValue map[string]recordHistory
	latest  map[writer]int // the arrival of the latest record that was acknowledged
}

func newRequests() *requests {
	return &requests{byValue: map[string]recordHistory{}, latest: map[writer]int{}}
}

// handle carries out a request, and notes its records and their answers. The programs write to one topic.
func (r *requests) handle(q *faults.Request) (kmsg.Response, error) {
	produce := q.Body.(*kmsg.ProduceRequest)
	records := map[int32][]*kgo.Record{}
	for _, t := range produce.Topics {
		for _, p := range t.Partitions {
			records[p.Partition] = decode(p)
			r.arrive(records[p.Partition])
		}
	}
	answer, err := q.Work()
	resp, answered := answer.(*kmsg.ProduceResponse)
	if !answered || err != nil || q.Context.Err() != nil {
		return answer, err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				r.acknowledge(records[p.Partition])
			}
		}
	}
	return answer, nil
}

func decode(p kmsg.ProduceRequestTopicPartition) []*kgo.Record {
	options := kgo.ProcessFetchPartitionOpts{Partition: p.Partition}
	fetched := &kmsg.FetchResponseTopicPartition{Partition: p.Partition, RecordBatches: p.Records}
	decoded, _ := kgo.ProcessFetchPartition(options, fetched, kgo.DefaultDecompressor(), nil)
	return decoded.Records
}

func writerOf(r *kgo.Record) writer { return writer{r.ProducerID, r.ProducerEpoch, r.Partition} }

func (r *requests) arrive(records []*kgo.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, record := range records {
		s := r.byValue[string(record.Value)]
		s.arrival = cmp.Or(s.arrival, len(r.byValue)+1)
		if record.ProducerID >= 0 {
			s.writers = append(s.writers, writerOf(record))
		}
		r.byValue[string(record.Value)] = s
	}
}

func (r *requests) acknowledge(records []*kgo.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, record := range records {
		s := r.byValue[string(record.Value)]
		s.acknowledged++
		r.byValue[string(record.Value)] = s
		r.latest[writerOf(record)] = max(r.latest[writerOf(record)], s.arrival)
	}
}

func (r *requests) of(value string) recordHistory {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byValue[value]
}

// confirmed reports whether a later record of the same idempotent producer was acknowledged.
func (r *requests) confirmed(s recordHistory) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(s.writers, func(w writer) bool { return r.latest[w] > s.arrival })
}

// clientLog is what the programs of a run have written to their standard error.
type clientLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *clientLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *clientLog) contains(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), text)
}

// excuse says why the audit cannot know what has happened to a record. It is empty if it can.
type excuse string

const (
	neverArrived     excuse = "no broker has read the record"
	answerIgnored    excuse = "the client has not reported an acknowledgement"
	answerInvented   excuse = "the client has reported a delivery without an acknowledgement"
	laterConfirmed   excuse = "a later sequence number was acknowledged"
	arrivedLate      excuse = "the order has changed before any broker has read the record"
	timedOutUnseen   excuse = "kafka-go has sent a record again although it was acknowledged"
	onlyPossibly     excuse = "every copy was acknowledged, and the audit only notes that records are possibly duplicated"
	lostTwice        excuse = "a proxy has seen no reason for a retry, and counts a lost record once more"
	proxyWithoutAcks excuse = "a proxy does not judge acks=0"
)

// difference is a record that only the audit or only the books have for a kind.
type difference struct {
	kind   audit.Kind
	value  string
	excuse excuse
}

func (d difference) String() string { return d.value }

func (d difference) excused() bool { return d.excuse != "" }

// whyMissed returns the excuse for a record that only the books have. Missing and extra records have none.
func (b *books) whyMissed(kind audit.Kind, value string) excuse {
	s := b.seen.of(value)
	switch {
	case kind == audit.Missing || kind == audit.Extra:
		return ""
	case b.proxied && b.noAcks:
		return proxyWithoutAcks
	case kind == audit.Abandoned && s.arrival == 0:
		return neverArrived
	case kind == audit.Lost && s.arrival == 0 && (b.noAcks || b.claimed(value)):
		return neverArrived
	case kind == audit.Reordered && b.arrivedLate(value):
		return arrivedLate
	case kind == audit.Duplicated:
		return b.whyDuplicateMissed(value)
	case kind == audit.UnknownStored && b.told(value):
		return answerIgnored
	case kind == audit.UnknownStored && b.seen.confirmed(s):
		return laterConfirmed
	case kind == audit.Abandoned && b.told(value) && slices.Contains(b.named(audit.Lost), value):
		return answerIgnored
	case kind == audit.Lost && b.claimed(value) && slices.Contains(b.named(audit.Abandoned), value):
		return answerInvented
	}
	return ""
}

// whyInvented returns the excuse for a record that only the audit has.
func (b *books) whyInvented(kind audit.Kind, value string) excuse {
	switch {
	case kind == audit.Lost && b.has(audit.Abandoned, value) && b.told(value):
		return answerIgnored
	case kind == audit.Lost && b.has(audit.Lost, value) && b.proxied && b.seen.of(value).acknowledged > 1:
		return lostTwice
	case kind == audit.Abandoned && b.has(audit.Lost, value) && b.claimed(value):
		return answerInvented
	case kind == audit.UnknownStored && !b.has(audit.Missing, value) && b.claimed(value):
		return answerInvented
	}
	return ""
}

// told reports whether the producer had reason to count the record as delivered. With acks=0, writing it to
// a socket is one, even if the broker crashes before it reads the record.
func (b *books) told(value string) bool { return b.noAcks || b.seen.of(value).acknowledged > 0 }

// claimed reports whether kafkajs has reported the record as delivered without a reason: see KafkajsLosesRecords in
// integration/defects. No other client is known to do that. The requests cannot show it, because a
// connection can end between a broker's success and its response.
func (b *books) claimed(value string) bool {
	return b.log.contains("without a response for record " + value + ".")
}

// whyDuplicateMissed excuses a duplicate only if brokers have acknowledged every copy. On a busy machine, a client's timeout
// can fire without a fault, and the audit must then have a note. kafka-go is the exception: its timeout can fire after
// it has read the response. It keeps the connection, and gives the retry a new timestamp. The application
// then seems to repeat that record, so the audit must say that it has not judged any further copies.
func (b *books) whyDuplicateMissed(value string) excuse {
	copies := 0
	for _, record := range b.stored {
		if string(record.Value) == value {
			copies++
		}
	}
	acknowledged := b.seen.of(value).acknowledged
	switch {
	case b.client == "kafka-go" && acknowledged > 1 && slices.Contains(b.plain.Unjudged, "equal records in "+topic):
		return timedOutUnseen
	case b.noAcks || acknowledged < copies:
		return ""
	case b.client == "kafka-go":
		return timedOutUnseen
	case strings.Contains(strings.Join(b.plain.Limits, " "), "possibly duplicated"):
		return onlyPossibly
	}
	return ""
}

func (b *books) has(kind audit.Kind, value string) bool { return slices.Contains(b.truth[kind], value) }

// arrivedLate reports whether the brokers had read all records that have overtaken this one before they first read it.
func (b *books) arrivedLate(value string) bool {
	number, _ := strconv.Atoi(value)
	for _, record := range b.stored {
		ahead := string(record.Value)
		if ahead == value {
			break
		}
		n, _ := strconv.Atoi(ahead)
		overtook := n > number && n%partitions == number%partitions
		if overtook && b.seen.of(ahead).arrival > b.seen.of(value).arrival {
			return false
		}
	}
	return true
}
