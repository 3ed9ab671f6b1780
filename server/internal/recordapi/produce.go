package recordapi

import (
	"errors"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/txnapi"
)

// producing is one Produce request in progress.
type producing struct {
	r       *broker.Request
	q       *kmsg.ProduceRequest
	image   *election.Image
	parts   []producePart
	arrived time.Time
}

// producePart is one partition of a Produce request.
type producePart struct {
	topic     string
	topicID   log.TopicID
	partition int32
	id        log.PartitionID
	settings  *broker.TopicSettings
	replica   *replication.Replica

	batch   log.Batch
	framing error     // why the records are not one batch
	sent    log.Batch // as the client has sent it; batch may be recompressed
	// verified is set for transactional batches. Then verification is nil if the transaction
	// has records in the partition already.
	verified     bool
	verification *log.Verification
	pending      *replication.Pending
	// superseded is set when the request names the partition again: the last entry counts.
	superseded bool

	err      error
	message  *string
	appended replication.Appended
}

// Produce serves Produce (0), versions 3-13; 0-2 are offered but not served, as by Kafka.
//
// v7 allows zstd; v8 has an error for each record; v10 returns the current leader with
// NOT_LEADER_OR_FOLLOWER; v12 adds partitions to transactions; v13 has topic ids. The order of
// checks is that of KafkaApis.handleProduceRequest and ReplicaManager.handleProduceAppend.
func Produce(r *broker.Request, q *kmsg.ProduceRequest) (kmsg.Response, error) {
	p := &producing{r: r, q: q, image: r.Broker.Image(), arrived: time.Now()}
	p.open()
	if err := p.check(); err != nil {
		p.refuse(err)
	} else {
		stopWatching := r.Broker.WatchDelay(p.partitions(), q.Acks)
		p.append()
		err := p.wait()
		stopWatching()
		if err != nil {
			p.note()
			return nil, err
		}
	}
	p.note()
	p.warn()
	p.live(p.warnIfUnreadable)
	if count := r.Broker.Config.Batches; count != nil {
		count(r.ClientID, p.arrived, r.Appends)
	}
	if q.Acks == 0 {
		// There is no answer that could carry an error, so the connection is closed.
		return nil, p.firstError()
	}
	return p.respond(), nil
}

// open splits the request into partitions.
func (p *producing) open() {
	n := 0
	for i := range p.q.Topics {
		n += len(p.q.Topics[i].Partitions)
	}
	p.parts = make([]producePart, 0, n)
	var seen map[topicPartition]int
	if n > 1 {
		seen = make(map[topicPartition]int, n)
	}
	for i := range p.q.Topics {
		t := &p.q.Topics[i]
		for j := range t.Partitions {
			part := producePart{topic: t.Topic, topicID: t.TopicID, partition: t.Partitions[j].Partition}
			part.appended = replication.Appended{Base: -1, Last: -1, LogStartOffset: -1}
			part.batch, part.framing = log.SplitProduced(t.Partitions[j].Records)
			part.sent = part.batch
			if seen != nil {
				key := topicPartition{t.Topic, t.TopicID, part.partition}
				if before, twice := seen[key]; twice {
					p.parts[before].superseded = true
				}
				seen[key] = len(p.parts)
			}
			p.parts = append(p.parts, part)
		}
	}
}

// live calls f for each partition that has no error yet.
func (p *producing) live(f func(*producePart)) {
	for i := range p.parts {
		if part := &p.parts[i]; part.err == nil && !part.superseded {
			f(part)
		}
	}
}

// partitions returns the partitions that have no error yet.
func (p *producing) partitions() []log.PartitionID {
	ids := make([]log.PartitionID, 0, len(p.parts))
	p.live(func(part *producePart) { ids = append(ids, part.id) })
	return ids
}

// check makes the checks that come before all appends. An error refuses the whole request.
func (p *producing) check() error {
	transactional := false
	for i := range p.parts {
		part := &p.parts[i]
		if errors.Is(part.framing, log.ErrWholeRequestCorrupt) {
			return part.framing
		}
		if part.batch.Transactional() {
			transactional = true
			break
		}
	}
	if transactional && p.q.TransactionID == nil {
		return kerr.TransactionalIDAuthorizationFailed
	}
	p.live(func(part *producePart) { part.err = p.admit(part) })
	if err := p.checkOneProducer(); err != nil {
		return err
	}
	if transactional {
		p.verifyTransactions()
	}
	if p.q.Acks < broker.AcksAll || p.q.Acks > 1 {
		p.live(func(part *producePart) { part.err = kerr.InvalidRequiredAcks })
	}
	return nil
}

// admit makes the checks of KafkaApis for one partition.
func (p *producing) admit(part *producePart) error {
	t, err := topicPartition{part.topic, part.topicID, part.partition}.topicIn(p.image, p.q.Version >= 13)
	if err != nil {
		return err
	}
	part.topic = t.Name
	part.id = log.PartitionID{Topic: t.ID, Partition: part.partition}
	part.settings = p.r.Broker.TopicSettings(p.image, t)
	if p.q.Version < 7 && part.batch.Codec() == log.CodecZstd {
		return kerr.UnsupportedCompressionType
	}
	return part.framing
}

// checkOneProducer refuses transactional batches of several producers in one
// request (ReplicaManager.handleProduceAppend).
func (p *producing) checkOneProducer() (err error) {
	var first *log.Batch
	p.live(func(part *producePart) {
		b := &part.batch
		switch {
		case !b.Transactional():
		case first == nil:
			first = b
		case first.ProducerID != b.ProducerID || first.ProducerEpoch != b.ProducerEpoch:
			err = &election.Error{Err: kerr.InvalidProducerIDMapping, Message: "Transactional records contained more than one producer ID"}
		}
	})
	return err
}

// refuse answers every partition with the same error.
func (p *producing) refuse(err error) {
	message := broker.ErrorMessage(err)
	if errors.Is(err, log.ErrWholeRequestCorrupt) {
		message = new(err.Error())
	}
	for i := range p.parts {
		p.parts[i].err, p.parts[i].message = err, message
	}
}

// append appends to every partition without an error, and does not wait.
func (p *producing) append() {
	now := p.arrived.UnixMilli()
	p.live(func(part *producePart) {
		part.err = p.appendTo(part, now)
		if part.err != nil && part.replica != nil && returnsLogStart(broker.ErrorCode(part.err)) {
			part.appended.LogStartOffset = part.replica.Log().LogStartOffset()
		}
	})
}

// returnsLogStart reports whether the answer has the log start offset beside an error
// (ReplicaManager.appendToLocalLog).
func returnsLogStart(code int16) bool {
	switch code {
	case kerr.UnknownTopicOrPartition.Code, kerr.NotLeaderForPartition.Code, kerr.MessageTooLarge.Code,
		kerr.RecordListTooLarge.Code, kerr.CorruptMessage.Code, kerr.KafkaStorageError.Code:
		return false
	}
	return true
}

// appendTo appends to one partition (ReplicaManager.appendToLocalLog,
// Partition.appendRecordsToLeader, UnifiedLog.append).
func (p *producing) appendTo(part *producePart, nowMs int64) error {
	if broker.InternalTopic(part.topic) && p.r.ClientID != broker.AdminClientID {
		return kerr.InvalidTopicException
	}
	r := p.r.Broker.Replicas.Replica(part.id)
	if r == nil {
		return replication.ErrNotHosted
	}
	part.replica = r
	if err := r.CheckAppend(p.q.Acks); err != nil {
		return err
	}
	rules := part.settings.Rules
	rules.NowMs = nowMs
	rules.TopicPartition = part.topic + "-" + strconv.Itoa(int(part.partition))
	batch, err := log.Validate(part.batch, rules)
	if err != nil {
		return err
	}
	part.batch = batch
	if part.verified {
		part.pending, err = r.AppendVerified(batch, p.q.Acks, part.verification)
	} else {
		part.pending, err = r.Append(batch, p.q.Acks)
	}
	if err != nil {
		producer := log.ProducerBatch{ProducerID: batch.ProducerID, ProducerEpoch: batch.ProducerEpoch, Transactional: batch.Transactional()}
		txnapi.LogRefusal(p.r, r, producer, err)
	}
	return err
}

// wait waits for the appends as acks and the timeout say (DelayedProduce). It returns an error
// when the broker stops.
func (p *producing) wait() error {
	if err := p.await((*replication.Pending).Stored, nil); err != nil {
		return err
	}
	if p.q.Acks == broker.AcksAll {
		timer := time.NewTimer(durations.Millis(max(p.q.TimeoutMillis, 0)))
		defer timer.Stop()
		if err := p.await((*replication.Pending).Committed, timer.C); err != nil {
			return err
		}
	}
	for i := range p.parts {
		part := &p.parts[i]
		if part.pending != nil {
			part.appended, part.err = part.pending.Result()
		}
		if errors.Is(part.err, replication.ErrStopped) {
			return part.err
		}
	}
	return nil
}

// await waits until all appends have reached a state, or until the timeout.
func (p *producing) await(reached func(*replication.Pending) <-chan struct{}, timeout <-chan time.Time) error {
	for i := range p.parts {
		if p.parts[i].pending == nil {
			continue
		}
		select {
		case <-reached(p.parts[i].pending):
		case <-timeout:
			return nil
		case <-p.r.Broker.Ctx.Done():
			return replication.ErrStopped
		}
	}
	return nil
}

func (p *producing) firstError() (err error) {
	for i := range p.parts {
		if part := &p.parts[i]; part.err != nil && !part.superseded {
			return part.err
		}
	}
	return nil
}

// note sets the request's Appends, except for records that are no batch and unknown
// partitions.
func (p *producing) note() {
	config := &p.r.Broker.Config
	if config.Audit == nil && config.Batches == nil {
		return
	}
	p.r.Appends = make([]auditor.Append, 0, len(p.parts))
	for i := range p.parts {
		part := &p.parts[i]
		if part.framing != nil || part.settings == nil || part.superseded {
			continue
		}
		if part.pending != nil && part.err == nil {
			part.appended, _ = part.pending.Result() // also if the broker has stopped meanwhile
		}
		a := auditor.Append{
			Topic: part.topic, ID: part.id, Batch: part.sent, Refused: part.err != nil && !errors.Is(part.err, replication.ErrStopped),
			First: part.appended.Base, Last: part.appended.Last, Epoch: part.appended.LeaderEpoch, Duplicate: part.appended.Duplicate,
		}
		if a.Duplicate {
			a.Epoch = part.replica.Log().EpochAt(a.First)
		}
		p.r.Appends = append(p.r.Appends, a)
	}
}
