package auditor

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/log"
)

// history generates producers, consumers, faults and logs, and tells a ledger what happens. It needs virtual time.
type history struct {
	noLogs
	*rand.Rand
	ledger *Ledger
	logs   map[log.PartitionID]*simulatedLog
	// faults is the chance of each kind of fault, in percent.
	faults int
	// retention deletes records at any time, and compaction at the end.
	retention, compaction bool
	// byCount is set if the test expects numbers of records, and not their values.
	byCount bool
	serial  int64 // for values, addresses and producer ids
	records []*simulatedRecord
	dropped map[string]int64 // by topic, the records with acks=0 that were not stored
	// late are the requests that paused brokers have not read yet.
	late         []func()
	applications *applications
}

// A history has three topics with two partitions each. All records of the last topic are equal.
const (
	simulatedTopics = 3
	equalTopic      = 2
)

// simulatedRecord is a record that an application gave to its producer.
type simulatedRecord struct {
	fate
	circumstances
	key, value string
	producer   *simulatedProducer
	serial     int64           // the order of sending
	conns      []simulatedConn // those that have sent it
}

type simulatedTransaction struct {
	ending  ending
	records []*simulatedRecord
}

type simulatedProducer struct {
	clientID  string
	goroutine int64 // of its application
	topic     byte
	acks      int16
	library   advice.Library

	idempotent, transactional bool

	id, address int64
	epoch       int16
	sequences   [2]int32
	txn         *simulatedTransaction
	crashed     *simulatedLog // the last one whose leader has crashed during a request, or nil
	retries     []*pendingBatch
	redo        []*simulatedRecord // of a fenced transaction
}

type simulatedConn struct {
	broker  int32
	address int64
}

func (p *simulatedProducer) connTo(l *simulatedLog) simulatedConn {
	return simulatedConn{l.Broker, p.address}
}

type pendingBatch struct {
	records             []*simulatedRecord
	timestampMs         int64
	partition, sequence int32
}

func topicName(topic byte) string { return fmt.Sprint("topic-", topic) }

func partitionOf(topic byte, n int32) log.PartitionID {
	return log.PartitionID{Topic: log.TopicID{1, topic}, Partition: n}
}

// runHistory lets the history of a seed happen.
func runHistory(t *testing.T, seed uint64, limits bounds, afterEachStep ...func(*history)) *history {
	t.Helper()
	h := newHistory(seed, limits)
	var producers []*simulatedProducer
	for i := range 1 + h.IntN(3) {
		producers = append(producers, h.newProducer(fmt.Sprint("client-", i)))
		producers[i].goroutine = int64(i)
	}
	for range pick(h.Rand, 30, 100, 300) {
		time.Sleep(pick[time.Duration](h.Rand, 1, 1, 1, 5, 100) * time.Millisecond)
		h.step(pick(h.Rand, producers...))
		l := h.logs[partitionOf(pick(h.Rand, producers...).topic, h.Int32N(2))]
		if l.group != nil {
			l.group.step()
		}
		h.disturb(l)
		for _, look := range afterEachStep {
			look(h)
		}
	}
	h.finish(t)
	return h
}

// finish prepares the history for a report.
func (h *history) finish(t *testing.T) {
	t.Helper()
	for _, read := range h.late {
		read()
	}
	if h.compaction {
		h.compact(t)
	}
	h.expect(t)
	h.applications.finish(h.records)
}

func newHistory(seed uint64, limits bounds) *history {
	h := &history{Rand: rand.New(rand.NewPCG(seed, 0)), ledger: NewLedger(), logs: map[log.PartitionID]*simulatedLog{}, dropped: map[string]int64{}}
	h.ledger.bounds = limits
	h.ledger.Outside = h.IntN(4) == 0
	h.faults = pick(h.Rand, 1, 2, 8)
	h.retention = h.IntN(4) == 0
	h.compaction = !h.retention && !h.ledger.Outside && h.IntN(3) == 0
	h.byCount = h.IntN(2) == 0
	for i := range byte(2 * simulatedTopics) {
		l := h.addLog(i/2, int32(i%2))
		if l.ID.Partition == 0 {
			l.group = &simulatedGroup{history: h, log: l}
			l.group.join()
			l.group.commit()
		}
	}
	h.applications = newApplications(seed, h.ledger)
	return h
}

// expect tells the ledger what should arrive. A test that names the values leaves some out.
func (h *history) expect(t *testing.T) {
	t.Helper()
	for _, r := range h.records {
		x := Expectation{Topic: topicName(r.producer.topic)}
		switch {
		case r.producer.topic == equalTopic:
			continue
		case h.byCount:
			x.Count = 1
		case h.IntN(20) > 0:
			x.Lines = []byte(r.value + "\n")
		}
		r.expected = int(x.Total())
		if err := h.ledger.Expect(x); err != nil {
			t.Fatal(err)
		}
	}
}

func (h *history) fault() bool { return h.IntN(100) < h.faults }

func (h *history) next() int64 {
	h.serial++
	return h.serial
}

func (h *history) newProducer(clientID string) *simulatedProducer {
	p := &simulatedProducer{clientID: clientID, topic: pick[byte](h.Rand, 0, 0, 1, equalTopic), acks: -1, id: -1, idempotent: h.IntN(2) == 0}
	p.library = advice.Libraries[pick(h.Rand, "franz-go", "librdkafka", "sarama", "kafkajs")]
	p.transactional = p.idempotent && h.IntN(2) == 0
	if !p.idempotent {
		p.acks = pick[int16](h.Rand, -1, 1)
	}
	if p.acks == 1 && !h.ledger.Outside {
		p.acks = pick[int16](h.Rand, 1, 1, 0)
	}
	h.restart(p)
	return p
}

// restart replaces a producer by a new one with the same settings.
func (h *history) restart(p *simulatedProducer) {
	h.reconnect(p, true)
	p.retries = nil
	p.crashed = nil
	p.sequences = [2]int32{}
	if p.txn != nil {
		p.epoch++
	} else if p.idempotent {
		p.id = h.next()
	}
	if p.transactional {
		p.txn = &simulatedTransaction{ending: stillOpen}
	}
}

func (h *history) reconnect(p *simulatedProducer, orderly bool) {
	for broker := range int32(2) {
		h.ledger.Closed(broker, fmt.Sprint(p.address), orderly)
	}
	p.address = h.next()
	h.ledger.Greeted(p.clientID, &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: p.library.Signs[0]})
}

func (h *history) step(p *simulatedProducer) {
	switch {
	case p.transactional && len(p.retries) == 0 && h.fault() && h.IntN(4) == 0:
		h.loseCommit(p)
	case p.transactional && len(p.retries) == 0 && h.IntN(6) == 0:
		h.endTransaction(p, pick(h.Rand, commitSucceeded, commitSucceeded, commitRefused, abortRequested))
	case !p.transactional && h.fault():
		h.restart(p)
	case len(p.retries) > 0 && (p.idempotent || h.IntN(3) == 0):
		b := p.retries[0]
		p.retries = p.retries[1:]
		if !p.library.KeepsTimestamps {
			b.timestampMs = time.Now().UnixMilli()
		}
		h.send(p, b)
	default:
		h.send(p, h.newBatch(p, h.Int32N(2)))
	}
}

// newRecord returns the next record of an application. Some keys come again, so that compaction has work.
func (h *history) newRecord(p *simulatedProducer) *simulatedRecord {
	if len(p.redo) > 0 {
		r := p.redo[0]
		p.redo = p.redo[1:]
		return r
	}
	r := &simulatedRecord{producer: p, key: "equal", value: "equal"}
	if p.topic != equalTopic {
		r.value = fmt.Sprint(h.next())
		r.key = pick(h.Rand, r.value, r.value, "a", "b")
	}
	if p.transactional {
		r.ending = stillOpen
	}
	h.records = append(h.records, r)
	h.applications.begin(r)
	return r
}

func (h *history) newBatch(p *simulatedProducer, partition int32) *pendingBatch {
	b := &pendingBatch{partition: partition, timestampMs: time.Now().UnixMilli()}
	for range 2 + h.IntN(3) {
		r := h.newRecord(p)
		r.serial = h.next()
		if p.transactional {
			p.txn.records = append(p.txn.records, r)
		}
		b.records = append(b.records, r)
	}
	b.sequence = p.sequences[b.partition]
	p.sequences[b.partition] += int32(len(b.records))
	return b
}

// endTransaction commits or aborts. The producer may turn out to be fenced, and its successor may then repeat the records.
func (h *history) endTransaction(p *simulatedProducer, end ending) {
	p.txn.ending = end
	q := &kmsg.EndTxnRequest{ProducerID: p.id, ProducerEpoch: p.epoch, Commit: p.txn.ending != abortRequested}
	response := &kmsg.EndTxnResponse{}
	if p.txn.ending == commitRefused {
		response.ErrorCode = kerr.ProducerFenced.Code
		p.redo = append(p.redo, pick(h.Rand, p.txn.records, nil)...)
	}
	for _, r := range p.txn.records {
		r.ending = p.txn.ending
	}
	for partition, sent := range p.sequences {
		if sent > 0 {
			h.logs[partitionOf(p.topic, int32(partition))].mark(p, p.txn.ending == commitSucceeded)
		}
	}
	h.ledger.Answer(&Exchange{Request: q, Response: response})
	if l := p.crashed; l != nil && !h.retention && h.IntN(2) == 0 {
		h.elect(l, l.former) // It may have a first copy, but has no marker.
	}
	h.restart(p)
}

// loseCommit lets a request to commit get no further than a broker's connection. The transaction stays open, and the
// application continues with another transactional id.
func (h *history) loseCommit(p *simulatedProducer) {
	h.ledger.Answer(&Exchange{Request: &kmsg.EndTxnRequest{ProducerID: p.id, ProducerEpoch: p.epoch, Commit: true}})
	for _, r := range p.txn.records {
		r.commitLost = true
	}
	p.txn = nil
	h.restart(p)
}

// exchange returns a successful exchange in which nothing is stored yet.
func (p *simulatedProducer) exchange(l *simulatedLog, b *pendingBatch) *Exchange {
	var records []log.Record
	for _, r := range b.records {
		records = append(records, log.Record{Timestamp: b.timestampMs, Key: []byte(r.key), Value: []byte(r.value)})
		r.conns = append(r.conns, p.connTo(l))
	}
	raw, _ := log.BuildBatch(records, log.BatchOptions{ProducerID: p.id, ProducerEpoch: p.epoch, BaseSequence: b.sequence, Transactional: p.transactional})
	batch, _ := log.SplitProduced(raw)
	return &Exchange{
		Broker: l.Broker, ClientID: p.clientID, Address: fmt.Sprint(p.address), Arrived: time.Now().Add(-time.Microsecond),
		Request: &kmsg.ProduceRequest{Acks: p.acks, Topics: []kmsg.ProduceRequestTopic{
			{Topic: l.Topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: b.partition}}},
		}},
		Response: &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{
			{Topic: l.Topic, Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: b.partition}}},
		}},
		Appends: []Append{{Topic: l.Topic, ID: l.ID, Batch: batch, First: -1, Last: -1, Refused: true}},
	}
}

func (h *history) send(p *simulatedProducer, b *pendingBatch) {
	l := h.logs[partitionOf(p.topic, b.partition)]
	x := p.exchange(l, b)
	switch {
	case p.acks == 0:
		b.tell()
		if x.Response = nil; h.fault() {
			h.dropped[l.Topic] += int64(len(b.records))
		} else {
			l.store(&x.Appends[0], p, b.records).acknowledged = true
		}
		h.ledger.Answer(x)
		return
	case h.fault():
		x.Response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode = kerr.NotEnoughReplicas.Code
		h.ledger.Answer(x)
	case h.fault():
		h.loseResponse(p, b, x)
		if h.IntN(2) == 0 { // The leader has crashed.
			h.elect(l, l.without(1))
			p.crashed = l
		}
	case h.fault(): // The response cannot be written.
		l.store(&x.Appends[0], p, b.records).answered = true
		h.ledger.Answer(x)
		h.ledger.Unsent(x)
		h.reconnect(p, false)
	case h.fault() && h.IntN(3) == 0: // A paused broker reads the request much later.
		x.Response = nil
		x.Arrived = time.Time{}
		for _, r := range b.records {
			r.readLate = true
		}
		h.late = append(h.late, func() { h.ledger.Answer(x) })
		p.address = h.next()
	default:
		l.store(&x.Appends[0], p, b.records).acknowledged = true
		h.ledger.Answer(x)
		b.tell()
		// No audit can recognize the resend of an acknowledged batch that only has a new timestamp.
		recognizable := p.idempotent || p.library.KeepsTimestamps || p.library.ResendsCalls
		if !recognizable || !h.fault() {
			return
		}
		h.reconnect(p, false) // before the client has read the response
	}
	p.retries = append(p.retries, b)
}

// loseResponse stores a batch, and breaks its connection. A proxy does not learn the offsets.
func (h *history) loseResponse(p *simulatedProducer, b *pendingBatch, x *Exchange) {
	l := h.logs[x.Appends[0].ID]
	l.store(&x.Appends[0], p, b.records)
	x.Response = nil
	if h.ledger.Outside {
		x.Appends[0].First = -1
		x.Appends[0].Last = -1
	}
	h.ledger.Answer(x)
	h.reconnect(p, false)
}

func (b *pendingBatch) tell() {
	for _, r := range b.records {
		r.told = true
	}
}

func (h *history) disturb(l *simulatedLog) {
	switch {
	case len(h.late) > 0 && h.IntN(20) == 0:
		h.late[0]()
		h.late = h.late[1:]
	case h.retention && h.IntN(20) == 0:
		l.Log.Start = l.Log.End
	case !h.fault():
	case !h.retention && h.IntN(3) == 0: // The previous leader returns, and has copied nothing meanwhile.
		h.elect(l, l.former)
	default:
		h.elect(l, l.without(pick(h.Rand, 0, 1, 3, 50)))
	}
}
