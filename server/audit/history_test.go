package audit

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/advice"
	"github.com/minikafka/minikafka/log"
)

// history generates producers, faults and logs, and tells a ledger what happens. It needs virtual time.
type history struct {
	noLogs
	*rand.Rand
	ledger *Ledger
	logs   map[log.PartitionID]*simulatedLog
	// faults is the chance of each kind of fault, in percent.
	faults    int
	retention bool
	serial    int64 // for values, addresses and producer ids
	dropped   int64 // records with acks=0 that were not stored
	// late are the requests that paused brokers have not read yet.
	late []func()
}

type simulatedLog struct {
	Leadership
	batches []*simulatedBatch
	gone    []*simulatedBatch
}

type simulatedBatch struct {
	log.Batch
	acknowledged bool
	txn          *simulatedTransaction
}

type simulatedTransaction struct {
	committed, aborted bool
	values             [][]byte
}

type simulatedProducer struct {
	clientID string
	topic    byte
	acks     int16
	library  advice.Library
	// equal producers give all records one value.
	equal, idempotent, transactional bool

	id, address int64
	sequences   [2]int32
	txn         *simulatedTransaction
	retries     []*pendingBatch
	redo        [][]byte // the values of a fenced transaction
}

type pendingBatch struct {
	records             []log.Record
	partition, sequence int32
}

func (h *history) Whole(id log.PartitionID) int64         { return h.logs[id].Log.Start }
func (h *history) Copies(log.PartitionID) ([]Copy, error) { return nil, nil }

func (h *history) Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) error {
	reached := false
	for _, b := range h.logs[id].batches {
		reached = reached || (b.BaseOffset >= h.Whole(id) && b.MaxTimestamp >= since.UnixMilli())
		if !reached || (b.txn != nil && b.txn.aborted) {
			continue
		}
		if err := fn(&b.Batch); err != nil {
			return err
		}
	}
	return nil
}

func partitionOf(topic byte, n int32) log.PartitionID {
	return log.PartitionID{Topic: log.TopicID{1, topic}, Partition: n}
}

// runHistory lets the history of a seed happen.
func runHistory(seed uint64, limits bounds) *history {
	h := &history{Rand: rand.New(rand.NewPCG(seed, 0)), ledger: NewLedger(), logs: map[log.PartitionID]*simulatedLog{}}
	h.ledger.bounds = limits
	h.ledger.Outside = h.IntN(4) == 0
	h.faults = pick(h.Rand, 1, 2, 8)
	h.retention = h.IntN(3) == 0
	for i := range 4 {
		l := &simulatedLog{Leadership: Leadership{Topic: fmt.Sprint("topic-", i/2), ID: partitionOf(byte(i/2), int32(i%2)), Broker: int32(i % 2)}}
		l.Log.Epochs = []log.EpochStart{{}}
		h.logs[l.ID] = l
		h.ledger.Lead(l.Leadership)
	}
	var producers []*simulatedProducer
	for i := range 1 + h.IntN(3) {
		producers = append(producers, h.newProducer(fmt.Sprint("client-", i)))
	}
	for range pick(h.Rand, 30, 100, 300) {
		time.Sleep(pick[time.Duration](h.Rand, 1, 1, 1, 5, 100) * time.Millisecond)
		h.step(pick(h.Rand, producers...))
		h.disturb(h.logs[partitionOf(byte(h.IntN(2)), h.Int32N(2))])
	}
	return h
}

func (h *history) fault() bool { return h.IntN(100) < h.faults }

func (h *history) next() int64 {
	h.serial++
	return h.serial
}

func (h *history) newProducer(clientID string) *simulatedProducer {
	p := &simulatedProducer{clientID: clientID, topic: byte(h.IntN(2)), acks: -1, equal: h.IntN(4) == 0, idempotent: h.IntN(2) == 0}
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
	p.sequences = [2]int32{}
	p.id = -1
	if p.idempotent {
		p.id = h.next()
	}
	if p.transactional {
		p.txn = &simulatedTransaction{}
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
	case p.transactional && len(p.retries) == 0 && h.IntN(12) == 0:
		h.commit(p)
	case !p.transactional && h.fault():
		h.restart(p)
	case len(p.retries) > 0 && (p.idempotent || h.IntN(3) == 0):
		b := p.retries[0]
		p.retries = p.retries[1:]
		for i := range b.records {
			if !p.library.KeepsTimestamps {
				b.records[i].Timestamp = time.Now().UnixMilli()
			}
		}
		h.send(p, b)
	default:
		h.send(p, h.newBatch(p))
	}
}

func (h *history) newBatch(p *simulatedProducer) *pendingBatch {
	b := &pendingBatch{partition: h.Int32N(2)}
	for i := range 2 + h.Int64N(3) {
		value := fmt.Append(nil, h.next())
		if len(p.redo) > 0 {
			value, p.redo = p.redo[0], p.redo[1:]
		}
		if p.equal {
			value = []byte("equal")
		}
		if p.transactional {
			p.txn.values = append(p.txn.values, value)
		}
		b.records = append(b.records, log.Record{Offset: i, Timestamp: time.Now().UnixMilli(), Value: value})
	}
	b.sequence = p.sequences[b.partition]
	p.sequences[b.partition] += int32(len(b.records))
	return b
}

// commit ends a transaction. Its producer may turn out to be fenced, and its successor may then repeat it.
func (h *history) commit(p *simulatedProducer) {
	response := &kmsg.EndTxnResponse{}
	p.txn.committed = h.IntN(3) > 0
	if !p.txn.committed {
		p.txn.aborted = true
		response.ErrorCode = kerr.ProducerFenced.Code
		p.redo = append(p.redo, pick(h.Rand, p.txn.values, nil)...)
	}
	h.ledger.Answer(&Exchange{Request: &kmsg.EndTxnRequest{ProducerID: p.id, Commit: true}, Response: response})
	h.restart(p)
}

// exchange returns a successful exchange in which nothing is stored yet.
func (p *simulatedProducer) exchange(l *simulatedLog, b *pendingBatch) *Exchange {
	raw, _ := log.BuildBatch(b.records, log.BatchOptions{ProducerID: p.id, BaseSequence: b.sequence, Transactional: p.transactional})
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
		if x.Response = nil; h.fault() {
			h.dropped += int64(len(b.records))
		} else {
			l.store(&x.Appends[0], nil).acknowledged = true
		}
		h.ledger.Answer(x)
		return
	case h.fault():
		x.Response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode = kerr.NotEnoughReplicas.Code
		h.ledger.Answer(x)
	case h.fault(): // The response is lost.
		l.store(&x.Appends[0], p.txn)
		x.Response = nil
		if h.ledger.Outside {
			x.Appends[0].First = -1
		}
		h.ledger.Answer(x)
		h.reconnect(p, false)
	case h.fault(): // The response cannot be written.
		l.store(&x.Appends[0], p.txn)
		h.ledger.Answer(x)
		h.ledger.Unsent(x)
		h.reconnect(p, false)
	case h.fault() && h.IntN(3) == 0: // A paused broker reads the request much later.
		x.Response = nil
		x.Arrived = time.Time{}
		h.late = append(h.late, func() { h.ledger.Answer(x) })
		p.address = h.next()
	default:
		l.store(&x.Appends[0], p.txn).acknowledged = true
		h.ledger.Answer(x)
		// No audit can recognize the resend of an acknowledged batch that only has a new timestamp.
		recognizable := p.idempotent || p.library.KeepsTimestamps || p.library.ResendsCalls
		if !recognizable || !h.fault() {
			return
		}
		h.reconnect(p, false) // before the client has read the response
	}
	p.retries = append(p.retries, b)
}

// store appends a batch, unless the log has its sequence number.
func (l *simulatedLog) store(a *Append, txn *simulatedTransaction) *simulatedBatch {
	i := slices.IndexFunc(l.batches, func(b *simulatedBatch) bool {
		return b.ProducerID >= 0 && b.ProducerID == a.Batch.ProducerID && b.BaseSequence == a.Batch.BaseSequence
	})
	a.Duplicate = i >= 0
	if i < 0 {
		i = len(l.batches)
		l.batches = append(l.batches, &simulatedBatch{Batch: a.Batch, txn: txn})
		l.batches[i].BaseOffset = l.Log.End
		l.batches[i].LeaderEpoch = l.Epoch
		l.Log.End += int64(a.Batch.NumRecords)
	}
	a.Refused = false
	a.Epoch = l.batches[i].LeaderEpoch
	a.First = l.batches[i].BaseOffset
	return l.batches[i]
}

func (h *history) disturb(l *simulatedLog) {
	switch {
	case len(h.late) > 0 && h.IntN(20) == 0:
		h.late[0]()
		h.late = h.late[1:]
	case h.retention && h.IntN(20) == 0:
		l.Log.Start = l.Log.End
	case h.fault():
		l.elect(pick(h.Rand, 0, 1, 3, 50))
		h.ledger.Lead(l.Leadership)
	}
}

// elect chooses a leader that lacks some batches.
func (l *simulatedLog) elect(lacks int) {
	for ; lacks > 0 && l.Log.End > l.Log.Start; lacks-- {
		last := l.batches[len(l.batches)-1]
		l.batches = l.batches[:len(l.batches)-1]
		l.gone = append(l.gone, last)
		l.Log.End = last.BaseOffset
	}
	l.Epoch++
	l.Broker = 1 - l.Broker
	l.Unclean = true
	earlier := slices.DeleteFunc(slices.Clone(l.Log.Epochs), func(e log.EpochStart) bool { return e.Offset >= l.Log.End })
	l.Log.Epochs = slices.Concat(earlier, []log.EpochStart{{Epoch: l.Epoch, Offset: l.Log.End}})
}

// goneOffsets counts the acknowledged offsets that elections have removed.
func (h *history) goneOffsets() (n int64) {
	for _, l := range h.logs {
		for _, b := range l.gone {
			if b.acknowledged && (b.txn == nil || b.txn.committed) {
				n += int64(b.NumRecords)
			}
		}
	}
	return n
}
