package auditor

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
)

// This file is about topics that do not exist: not yet, not any more, or never.

// nameless begins the name of a topic of which only the id is known.
const nameless = "topic id "

const groupsTopic = "__consumer_offsets"

var internalTopics = []string{groupsTopic, "__transaction_state", "__share_group_state"}

// partition returns a partition that exists, for a caller that changes it.
func (l *Ledger) partition(topic string, id log.PartitionID) *partitionLedger {
	p := l.edit(id)
	if p != nil && !p.unknown {
		return p
	}
	if p == nil {
		p = l.addPartition(topic, id)
	} else {
		p.topic = topic
		p.unknown = false
		l.unknown--
	}
	if !p.deleted {
		former, known := l.topics[topic]
		l.topics[topic] = id.Topic
		if known && former != id.Topic {
			l.inherit(former, id.Topic)
			if former == inventedID(topic) {
				l.deleteTopic(former)
			}
		}
	}
	return p
}

func (l *Ledger) addPartition(topic string, id log.PartitionID) *partitionLedger {
	p := &partitionLedger{
		topic: topic, id: id, leader: Leadership{Broker: -1, Epoch: -1}, shared: l.Outside,
		epochEnds: map[int32]int64{}, ackedAgain: map[position]int{}, numberings: map[producerEpoch]*numbering{},
		groups: map[string]*groupOffset{},
	}
	if siblings := l.byTopic[id.Topic]; len(siblings) > 0 {
		p.deleted = siblings[0].deleted
	}
	l.partitions[id] = p
	l.touch(p)
	l.byTopic[id.Topic] = append(l.byTopic[id.Topic], p)
	return p
}

// addressee returns the partition for which records without offsets were meant, even if it does not exist. The request names
// the topic or its id. The id of a deleted topic stands for its successor, because that is where a retry can succeed.
// The result is nil for internal topics.
func (l *Ledger) addressee(topic string, id log.TopicID, number int32) *partitionLedger {
	if p := l.edit(log.PartitionID{Topic: id, Partition: number}); p != nil && !p.deleted && id != (log.TopicID{}) {
		return p
	}
	if siblings := l.byTopic[id]; topic == "" && len(siblings) > 0 {
		topic = siblings[0].topic
	}
	_, hadLeader := l.inherited[log.PartitionID{Topic: id, Partition: number}]
	switch newest, known := l.topics[topic]; {
	case known:
		id = newest
	case hadLeader || slices.Contains(internalTopics, topic):
		return nil
	case topic == "":
		topic = nameless + base64.RawURLEncoding.EncodeToString(id[:])
	case id == log.TopicID{}:
		id = inventedID(topic)
	}
	if p := l.edit(log.PartitionID{Topic: id, Partition: number}); p != nil {
		return p
	}
	if l.unknown >= unknownKept {
		l.settled.omit(basis.AnyTopic, needAttempts, "some records for unknown partitions",
			"clients have named too many partitions that do not exist")
		return nil
	}
	l.topics[topic] = id
	return l.addUnknown(topic, log.PartitionID{Topic: id, Partition: number})
}

// inventedID stands for the id of a topic that does not exist.
func inventedID(topic string) log.TopicID {
	sum := sha256.Sum256([]byte(topic))
	return log.TopicID(sum[:])
}

func (l *Ledger) addUnknown(topic string, id log.PartitionID) *partitionLedger {
	p := l.addPartition(topic, id)
	p.unknown = true
	l.unknown++
	return p
}

// missedTopic reports whether an attempt was refused because the broker did not know its partition.
func (a *attempt) missedTopic() bool { return isUnknownTopic(a.errorCode) }

func isUnknownTopic(errorCode int16) bool {
	return errorCode == kerr.UnknownTopicOrPartition.Code || errorCode == kerr.UnknownTopicID.Code
}

// recreatedTopicBehind returns the topic whose deletion and new creation have made a batch with acks=0 fail, or "". The first
// request that fails shows that topic, and the others fail because the broker has closed the connection.
func (l *Ledger) recreatedTopicBehind(a *attempt) string {
	if a.producer.Acks == 0 && a.staleTopicID && !a.partition.unknown && !a.partition.deleted {
		return a.partition.topic
	}
	s := a.setback
	if s == nil || s.ErrorCode != kerr.NotLeaderForPartition.Code || a.injected {
		return ""
	}
	if s.recreatedTopic == "" && l.hasLedOnlyDeleted(a.conn.broker, a.partition) {
		s.recreatedTopic = a.partition.topic
	}
	return s.recreatedTopic
}

// hasLedOnlyDeleted reports whether a broker has led a partition only in an earlier topic of the same name. A client that
// sends no topic ids shows in no other way that it has meant that topic.
func (l *Ledger) hasLedOnlyDeleted(broker int32, p *partitionLedger) bool {
	hasLed := func(id log.TopicID) bool {
		old := l.partitions[log.PartitionID{Topic: id, Partition: p.id.Partition}]
		return old != nil && old.topic == p.topic && old.leader.Broker == broker
	}
	return !slices.Contains(p.ledBy, broker) && slices.ContainsFunc(l.deleted, hasLed)
}

// inherit gives a new topic the attempts of the clients that have been waiting for it, so that their retries are recognized.
func (l *Ledger) inherit(former, created log.TopicID) {
	waiting := map[*client]bool{} // by their latest attempts
	served := map[*route]bool{}
	isOfFormer := func(a *attempt) bool { return a.partition.id.Topic == former }
	for a := range l.editing(l.journal.all(), isOfFormer) {
		p := a.partition
		r := a.client.routes[p]
		if _, known := waiting[a.client]; !known {
			waiting[a.client] = a.noTopic || a.missedTopic()
		}
		served[r] = served[r] || a.first >= 0
		if waiting[a.client] && !served[r] {
			id := log.PartitionID{Topic: created, Partition: p.id.Partition}
			if l.partitions[id] == nil {
				l.addUnknown(p.topic, id)
			}
			a.partition = l.edit(id)
			a.logEnd = 0
			a.staleTopicID = a.errorCode == kerr.UnknownTopicID.Code
		}
	}
}

// ForgetTopic records that a topic was deleted. Its findings stay. It is for minikafka's own packages.
func (l *Ledger) ForgetTopic(id log.TopicID) {
	l.update(func(l *Ledger) { l.deleteTopic(id) })
}

// topicsDeleted records that a client of a proxy has deleted topics. Brokers call [Ledger.ForgetTopic] instead.
func (l *Ledger) topicsDeleted(x *Exchange) {
	resp, _ := x.Response.(*kmsg.DeleteTopicsResponse)
	if resp == nil || x.Forged || !l.Outside {
		return
	}
	for _, t := range resp.Topics {
		if t.ErrorCode == 0 && t.Topic != nil {
			l.deleteTopic(cmp.Or(log.TopicID(t.TopicID), l.topics[*t.Topic]))
		}
	}
}

// deleteTopic keeps a topic for a while, because requests and expectations may still refer to it.
func (l *Ledger) deleteTopic(id log.TopicID) {
	partitions := l.byTopic[id]
	if len(partitions) == 0 || partitions[0].deleted {
		return
	}
	for _, p := range partitions {
		l.edit(p.id).deleted = true
	}
	delete(l.streams, partitions[0].topic)
	n := 0
	for i, older := range slices.Backward(l.deleted) {
		n += len(l.byTopic[older])
		if n > l.bounds.deleted {
			for _, oldest := range l.deleted[:i+1] {
				l.closeTopic(oldest)
			}
			l.deleted = l.deleted[i+1:]
			break
		}
	}
	l.deleted = append(l.deleted, id)
}

// closeTopic judges a deleted topic for the last time, and frees all but its findings.
func (l *Ledger) closeTopic(id log.TopicID) {
	partitions := l.byTopic[id]
	e := l.newEvidence(partitions[0].topic, nil, l.settled)
	if next := inventedID(e.name); l.topics[e.name] == id {
		l.inherit(id, next) // Clients may still be waiting for the topic to return.
		if len(l.byTopic[next]) > 0 {
			l.topics[e.name] = next
		}
	}
	for _, p := range partitions {
		e.addPartition(l, p)
	}
	l.journal.attempts = slices.DeleteFunc(l.journal.attempts, func(a *attempt) bool {
		if a.partition.id.Topic != id {
			return false
		}
		e.add(a)
		if a.txn.uncommitted() && l.transactions[a.txn.producer] == a.txn {
			e.omitAborted() // Its commit may still fail.
		}
		a.partition.forgotAt = later(a.partition.forgotAt, a.respondedAt)
		l.journal.recentBytes -= a.recentSize()
		return true
	})
	e.judge(l.disk)
	for _, p := range partitions {
		l.free(p)
	}
	delete(l.byTopic, id)
	if len(l.closedIDs) >= closedKept {
		clear(l.closedIDs)
	}
	l.closedIDs[id] = e.name
	if l.topics[e.name] == id {
		delete(l.topics, e.name)
		delete(l.streams, e.name)
	}
}

// free removes all references to a partition.
func (l *Ledger) free(p *partitionLedger) {
	if p.end > 0 {
		if len(l.closedTopics) >= closedKept {
			clear(l.closedTopics)
		}
		l.closedTopics[p.topic] = later(l.closedTopics[p.topic], p.forgotAt)
	}
	if p.unknown {
		l.unknown--
	}
	delete(l.partitions, p.id)
	delete(l.inherited, p.id)
	l.index.forget(p)
	l.ends.noted = l.ends.noted.Without(endKey(p.id))
	l.ends.setMoved(p.id, false)
	for _, c := range l.clients {
		delete(c.routes, p)
		delete(c.failing, p)
	}
	for _, c := range l.conns {
		delete(c.failed, p)
		delete(c.readers, p)
		delete(c.timestamps, p)
	}
}
