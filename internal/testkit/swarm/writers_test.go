package swarm

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// plainRecord returns a record without a producer, which may be a tombstone.
func (r *run) plainRecord() (record, cluster.Record) {
	one := r.model.newRecord(r.rng, 0)
	if r.on[compaction] && oneIn(r.rng, 10) {
		one.id = 0
		r.tombstoned[one.key] = true
	}
	padding := 0
	if r.on[large] {
		padding = 20_000
	}
	encoded := cluster.Record{Key: []byte(one.key), Value: one.value(padding), Timestamp: time.UnixMilli(one.ms)}
	if one.id == 0 { // The audit may take equal records for resends of one.
		encoded.Headers = []cluster.Header{{Key: fmt.Sprint(r.model.serial.Add(1))}}
	}
	return one, encoded
}

// fill gives a round its first records.
func (r *run) fill() {
	n := 5
	if r.on[bursts] {
		n = 300
	}
	r.burst(data[0], n)
	r.burst(data[1], 3)
	sleep(pick(r.rng, 10, 300))
}

// burst writes n batches at once with acks=all, and does not wait for them.
func (r *run) burst(p partition, n int) {
	if p.topic != topic || n == 0 {
		return
	}
	r.tell(p, "write %d batches", n)
	for range n {
		one, encoded := r.plainRecord()
		r.write(p, one, encoded)
	}
}

// write sends a record with acks=all, and does not wait for it.
func (r *run) write(p partition, one record, encoded cluster.Record) {
	c := r.cluster()
	r.working.Go(func() {
		if offset, err := c.Produce(p.topic, p.number, encoded); err == nil {
			r.model.acknowledge(p, offset, one, true)
		}
	})
}

// writeUnsafely writes up to three segments with acks=1, which promises nothing.
func (r *run) writeUnsafely(p partition, broker int32) {
	for range pick(r.rng, 1, 3) {
		for range pick(r.rng, 1, 3, 6) {
			one, encoded := r.plainRecord()
			if p.topic != topic {
				continue
			}
			if offset, err := r.broker(broker).Produce(p.topic, p.number, encoded); err == nil {
				r.model.acknowledge(p, offset, one, false)
			}
		}
		sleep(pick(r.rng, 1, 105, 105))
	}
}

// A session is a producer id and epoch, with its next sequence numbers.
type session struct {
	id        int64
	epoch     int16
	sequences [2]int32
}

// batchOf returns the records as the session's next batch for a partition.
func (s *session) batchOf(p partition, records ...record) rawclient.Batch {
	b := rawclient.NewBatch().From(s.id, s.epoch, s.sequences[p.number])
	for _, r := range records {
		b.Records = append(b.Records, rawclient.Record{Key: []byte(r.key), Value: r.value(0), Timestamp: r.ms})
	}
	return b
}

func produceRequest(version int16, p partition, b rawclient.Batch) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Version: version, Acks: -1, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: p.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.number, Records: b.Bytes()}},
	}}}
}

// produce sends the session's next batch, which holds the records.
func (c *client) produce(s *session, p partition, q *kmsg.ProduceRequest, records ...record) error {
	a, err := c.insist(p, q)
	if err != nil {
		return err
	}
	base := a.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset
	for i, r := range records {
		c.run.model.acknowledge(p, base+int64(i), r, true)
	}
	s.sequences[p.number] += int32(len(records))
	return nil
}

// An idempotentProducer repeats each batch until it is acknowledged.
type idempotentProducer struct {
	*client
	session *session
	batch   []record
}

func (r *run) hireIdempotentProducer() {
	p := &idempotentProducer{client: r.newClient("idempotent", r.newRand())}
	r.expectProgress(p.id)
	r.hire(p.step, 5, 100, 600)
}

func (p *idempotentProducer) step() {
	if p.session == nil {
		p.session = p.newSession()
		return
	}
	if p.batch == nil {
		p.batch = []record{p.run.model.newRecord(p.rng, 0), p.run.model.newRecord(p.rng, 0)}
	}
	err := p.produce(p.session, data[0], produceRequest(9, data[0], p.session.batchOf(data[0], p.batch...)), p.batch...)
	switch {
	case err == nil:
		p.batch = nil
		p.run.progressed(p.id)
	case isAny(err, kerr.OutOfOrderSequenceNumber) && (p.run.on.removesRecords() || p.run.on[unclean]):
		p.session = nil
		p.batch = nil
	default:
		p.expect("Produce", err)
	}
}

// newSession asks for a producer id, and returns nil if it gets none.
func (c *client) newSession() *session {
	a, err := c.ask(data[0], kmsg.NewPtrInitProducerIDRequest())
	if err != nil {
		c.expect("InitProducerId", err)
		return nil
	}
	return &session{id: a.(*kmsg.InitProducerIDResponse).ProducerID}
}
