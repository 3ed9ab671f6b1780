package reportcard

import (
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/faults"
)

// shownErrors is how many different errors of the brokers a result names.
const shownErrors = 5

// observer sees the requests of the adapters, and the brokers' responses. Adapters use only one topic and one group, so
// it needs only the numbers of partitions.
type observer struct {
	mu sync.Mutex // guards all fields
	// fetches has an entry for each value that a broker has sent to a consumer.
	fetches map[string]fetches
	groups  map[int32]*progress // by partition
	// readsCommitted is set if a consumer has fetched with isolation.level=read_committed.
	readsCommitted bool
	errors         []brokerError // the latest one last
	// heartbeats has the time of the last successful heartbeat, by member id.
	heartbeats map[string]time.Time
	// lastMetadata is the time of the last Metadata request.
	lastMetadata time.Time

	// refused has the batches of idempotent producers that are refused, and not stored since. The value is true if
	// a later batch has become the first one of the partition.
	refused map[batchID]bool
	// overtaken is set if such a batch has got OUT_OF_ORDER_SEQUENCE_NUMBER. That is Kafka's defect KAFKA-15591.
	overtaken bool
}

// fetches says how often brokers have sent a value to consumers.
type fetches struct {
	offsets []int64 // of its copies in the log
	times   int
	// explained counts the first time for each copy, and each later time that the group's offsets explain.
	explained int
}

// progress is how far the group is in a partition.
type progress struct {
	fetched   bool // a broker has sent records
	committed int64
	// resumed is the lowest offset at which a consumer was told to begin again, after a rebalance or OFFSET_OUT_OF_RANGE.
	resumed int64
}

// batchID names a batch of an idempotent producer.
type batchID struct {
	partition  int32
	producerID int64
	epoch      int16
	sequence   int32
}

// brokerError is an error that responses to one type of request have had.
type brokerError struct {
	request    kmsg.Key
	code       int16
	times      int
	lastBroker int32
}

func (e brokerError) String() string {
	times := "once"
	if e.times > 1 {
		times = fmt.Sprintf("%d times, last", e.times)
	}
	return fmt.Sprintf("%s: %s, %s from broker %d", e.request.Name(), errorcode.Name(e.code), times, e.lastBroker)
}

func newObserver() *observer {
	return &observer{
		fetches: map[string]fetches{}, groups: map[int32]*progress{}, heartbeats: map[string]time.Time{}, refused: map[batchID]bool{},
	}
}

// handle is a [faults.Fault.Handle] that changes nothing.
func (o *observer) handle(q *faults.Request) (kmsg.Response, error) {
	response, err := q.Work()
	if err != nil || response == nil {
		return response, err
	}
	// The handlers of a broker that is crashing return errors, which no client gets.
	isUnsentError := len(errorCodes(reflect.ValueOf(response).Elem())) > 0 && q.Context.Err() != nil
	if !isUnsentError {
		o.observe(q.Broker, q.Body, response)
	}
	return response, nil
}

func (o *observer) observe(broker int32, request kmsg.Request, response kmsg.Response) {
	o.mu.Lock()
	defer o.mu.Unlock()
	codes := errorCodes(reflect.ValueOf(response).Elem())
	slices.Sort(codes)
	for _, code := range slices.Compact(codes) {
		o.addError(brokerError{kmsg.Key(request.Key()), code, 1, broker})
	}
	switch q := request.(type) {
	case *kmsg.ProduceRequest:
		o.produced(q, response.(*kmsg.ProduceResponse))
	case *kmsg.FetchRequest:
		o.readsCommitted = o.readsCommitted || q.IsolationLevel == 1
		o.fetched(response.(*kmsg.FetchResponse))
	case *kmsg.MetadataRequest:
		o.lastMetadata = time.Now()
	}
	if len(codes) == 0 {
		o.observeGroup(request, response)
	}
}

// observeGroup takes a request that has succeeded.
func (o *observer) observeGroup(request kmsg.Request, response kmsg.Response) {
	switch q := request.(type) {
	case *kmsg.OffsetCommitRequest:
		o.committed(q)
	case *kmsg.OffsetFetchRequest:
		o.toldOffsets(response.(*kmsg.OffsetFetchResponse))
	case *kmsg.HeartbeatRequest:
		o.heartbeats[q.MemberID] = time.Now()
	case *kmsg.ConsumerGroupHeartbeatRequest:
		o.heartbeats[q.MemberID] = time.Now()
	}
}

// lastHeartbeat returns the zero time for a member that has had no successful heartbeat.
func (o *observer) lastHeartbeat(member string) time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.heartbeats[member]
}

// errorCodes returns the errors at all levels of a response.
func errorCodes(entry reflect.Value) (codes []int16) {
	if code := entry.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
		codes = append(codes, int16(code.Int()))
	}
	for i := range entry.NumField() {
		list := entry.Field(i)
		if list.Kind() != reflect.Slice || list.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for j := range list.Len() {
			codes = append(codes, errorCodes(list.Index(j))...)
		}
	}
	return codes
}

// addError leaves out the errors with which each client begins.
func (o *observer) addError(e brokerError) {
	if e.request == kmsg.ApiVersions || e.code == kerr.MemberIDRequired.Code {
		return
	}
	if i := slices.IndexFunc(o.errors, func(old brokerError) bool { return old.request == e.request && old.code == e.code }); i >= 0 {
		e.times += o.errors[i].times
		o.errors = slices.Delete(o.errors, i, i+1)
	}
	o.errors = append(o.errors, e)
}

func (o *observer) produced(q *kmsg.ProduceRequest, response *kmsg.ProduceResponse) {
	sent := map[int32]batchID{}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			if b, err := log.SplitProduced(p.Records); err == nil && b.ProducerID >= 0 {
				sent[p.Partition] = batchID{p.Partition, b.ProducerID, b.ProducerEpoch, b.BaseSequence}
			}
		}
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			batch, idempotent := sent[p.Partition]
			switch {
			case !idempotent:
			case p.ErrorCode == 0:
				o.stored(batch, p.BaseOffset)
			case o.refused[batch]:
				o.overtaken = o.overtaken || p.ErrorCode == kerr.OutOfOrderSequenceNumber.Code
			default:
				o.refused[batch] = false
			}
		}
	}
}

func (o *observer) stored(batch batchID, offset int64) {
	delete(o.refused, batch)
	if offset != 0 {
		return
	}
	for other := range o.refused {
		sameProducer := other.producerID == batch.producerID && other.epoch == batch.epoch
		if sameProducer && other.partition == batch.partition && other.sequence < batch.sequence {
			o.refused[other] = true
		}
	}
}

func (o *observer) progress(partition int32) *progress {
	if o.groups[partition] == nil {
		o.groups[partition] = &progress{resumed: math.MaxInt64}
	}
	return o.groups[partition]
}

func (o *observer) fetched(response *kmsg.FetchResponse) {
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			group := o.progress(p.Partition)
			if p.ErrorCode == kerr.OffsetOutOfRange.Code {
				group.resumeAt(0)
			}
			for batch := range fetched.Batches(p.RecordBatches) {
				if !batch.Control() {
					o.addFetch(&batch, group)
				}
			}
		}
	}
}

func (o *observer) addFetch(batch *log.Batch, group *progress) {
	group.fetched = true
	records, _ := engine.Decode(batch, 0, 0) // The row fails if the log cannot be read.
	for _, r := range records {
		f := o.fetches[string(r.Value)]
		f.times++
		isNew := !slices.Contains(f.offsets, r.Offset)
		if isNew {
			f.offsets = append(f.offsets, r.Offset)
		}
		if isNew || r.Offset >= min(group.committed, group.resumed) {
			f.explained++
		}
		o.fetches[string(r.Value)] = f
	}
}

// resumeAt ignores where the first consumer begins.
func (p *progress) resumeAt(offset int64) {
	if p.fetched {
		p.resumed = min(p.resumed, offset)
	}
}

func (o *observer) committed(q *kmsg.OffsetCommitRequest) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			o.progress(p.Partition).committed = p.Offset
		}
	}
}

// toldOffsets reads both layouts of the response. Version 8 has changed it.
func (o *observer) toldOffsets(response *kmsg.OffsetFetchResponse) {
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			o.progress(p.Partition).resumeAt(p.Offset)
		}
	}
	for _, g := range response.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				o.progress(p.Partition).resumeAt(p.Offset)
			}
		}
	}
}

// observation is what the brokers have seen so far. [observer] describes the fields.
type observation struct {
	fetches                   map[string]fetches
	readsCommitted, overtaken bool
	lastErrors                []string
	lastMetadata              time.Time
}

func (o *observer) observation() observation {
	o.mu.Lock()
	defer o.mu.Unlock()
	last := o.errors[max(0, len(o.errors)-shownErrors):]
	return observation{maps.Clone(o.fetches), o.readsCommitted, o.overtaken, lists.Map(last, brokerError.String), o.lastMetadata}
}
