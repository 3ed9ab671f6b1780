package auditor

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/reads"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
)

// fetched records what a consumer is sent.
func (l *Ledger) fetched(x *Exchange, q *kmsg.FetchRequest) {
	resp, _ := x.Response.(*kmsg.FetchResponse)
	if resp == nil {
		return
	}
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			a := &t.Partitions[j]
			if p := l.find(t.Topic, t.TopicID, a.Partition); p != nil && a.ErrorCode == 0 {
				p.reads.NoteStart(a.LogStartOffset)
				p.reads.NoteEnd(a.HighWatermark)
				w := watch{ledger: l, partition: p, response: a, committed: q.IsolationLevel == 1}
				w.off = x.Forged || fromReplica(q)
				if from := wanted(q, t, a.Partition); from >= 0 || len(a.RecordBatches) > 0 {
					p.reader(l.connection(x), x.ClientID, from).Read(from, w.batches)
				}
			}
		}
	}
}

// fromReplica reports whether a request is that of a replica. It may read beyond the high watermark.
func fromReplica(q *kmsg.FetchRequest) bool {
	isReplica := func(id int32) bool { return id >= 0 || id == fetched.Moving }
	return isReplica(q.ReplicaID) || (q.Version >= 15 && isReplica(q.ReplicaState.ID))
}

// find is [Ledger.edit] for a partition that has had a leader, by the topic's name or its id.
func (l *Ledger) find(topic string, id log.TopicID, partition int32) *partitionLedger {
	if topic != "" {
		id = l.topics[topic]
	}
	return l.edit(log.PartitionID{Topic: id, Partition: partition})
}

// wanted is the offset from which on a partition was asked for. It is -1 if an earlier request
// of the session has said it.
func wanted(q *kmsg.FetchRequest, t *kmsg.FetchResponseTopic, partition int32) int64 {
	for i := range q.Topics {
		if q.Topics[i].Topic != t.Topic || q.Topics[i].TopicID != t.TopicID {
			continue
		}
		for j := range q.Topics[i].Partitions {
			if w := &q.Topics[i].Partitions[j]; w.Partition == partition {
				return w.FetchOffset
			}
		}
	}
	return -1
}

// committed records the offsets that a group has committed.
func (l *Ledger) committed(x *Exchange, q *kmsg.OffsetCommitRequest) {
	acknowledged := map[*partitionLedger]bool{}
	if resp, _ := x.Response.(*kmsg.OffsetCommitResponse); resp != nil {
		for _, t := range resp.Topics {
			for _, a := range t.Partitions {
				acknowledged[l.find(t.Topic, t.TopicID, a.Partition)] = a.ErrorCode == 0 && !x.Forged
			}
		}
	}
	for _, t := range q.Topics {
		for _, c := range t.Partitions {
			p := l.find(t.Topic, t.TopicID, c.Partition)
			l.commit(x, q.Group, p, c.Offset, acknowledged[p])
		}
	}
}

// committedInTransaction does the same for a transaction. It does not wait for the end of the
// transaction: an aborted one is followed by another that commits at least as much.
func (l *Ledger) committedInTransaction(x *Exchange, q *kmsg.TxnOffsetCommitRequest) {
	acknowledged := map[*partitionLedger]bool{}
	if resp, _ := x.Response.(*kmsg.TxnOffsetCommitResponse); resp != nil {
		for _, t := range resp.Topics {
			for _, a := range t.Partitions {
				acknowledged[l.find(t.Topic, t.TopicID, a.Partition)] = a.ErrorCode == 0
			}
		}
	}
	for _, t := range q.Topics {
		for _, c := range t.Partitions {
			p := l.find(t.Topic, t.TopicID, c.Partition)
			l.commit(x, q.Group, p, c.Offset, acknowledged[p])
		}
	}
}

// commit records one offset of such a request. p is nil if its partition is unknown.
func (l *Ledger) commit(x *Exchange, group string, p *partitionLedger, offset int64, acknowledged bool) {
	if p == nil {
		return
	}
	_, mayBeAborted := x.Request.(*kmsg.TxnOffsetCommitRequest)
	l.useGroup(p, group).promise(x.Address, offset, acknowledged && !mayBeAborted)
	if acknowledged {
		if len(l.committers) == committersKept {
			clear(l.committers) // The active ones return with their next commit.
		}
		l.committers[group] = true
		p.reads.Commit(x.ClientID, group, offset, l.now, p.epochEnd)
	}
}

// reader returns the reader of a connection that asks for an offset, or with -1 for the same as before.
func (p *partitionLedger) reader(k *connection, clientID string, offset int64) *reads.Reader {
	k.readers[p] = p.reads.Ask(k.readers[p], clientID, offset)
	return k.readers[p]
}

// batches checks the batches of a response, and yields their offsets.
func (w *watch) batches(yield func(reads.Span) bool) {
	for b := range fetched.Batches(w.response.RecordBatches) {
		w.see(&b)
		if !yield(reads.Span{Epoch: b.LeaderEpoch, From: b.BaseOffset, To: fetched.NextOffset(&b)}) {
			return
		}
	}
}

// HasRead reports whether a consumer has got records of one of some topics, or of any topic if none is named.
func (l *Ledger) HasRead(topics ...string) bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.partitions {
		if (len(topics) == 0 || slices.Contains(topics, p.topic)) && len(p.reads.Spans()) > 0 {
			return true
		}
	}
	return false
}
