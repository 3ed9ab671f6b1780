package auditor

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// simulatedGroup is a consumer group of a [history]. Its one member reads one partition with read_uncommitted.
type simulatedGroup struct {
	history             *history
	log                 *simulatedLog
	address             int64
	position, committed int64
	highWatermark       int64 // of its last fetch
}

func (g *simulatedGroup) step() {
	switch h := g.history; {
	case h.fault():
		g.position = g.log.Log.End
	case h.fault():
		g.join()
	case h.IntN(3) == 0:
		g.commit()
	default:
		g.fetch()
	}
}

func (g *simulatedGroup) answer(q kmsg.Request, response kmsg.Response) {
	g.history.ledger.Answer(&Exchange{Broker: g.log.Broker, ClientID: "consumer", Address: fmt.Sprint(g.address), Request: q, Response: response})
}

// join replaces the member by one that begins at the committed offset.
func (g *simulatedGroup) join() {
	g.address = g.history.next()
	g.position = g.committed
	g.answer(&kmsg.OffsetFetchRequest{Group: "group"}, &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{
		{Topic: g.log.Topic, Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: g.committed}}},
	}})
	g.fetch()
}

// followLeader continues with a new leader, at the latest from the end of its log.
func (g *simulatedGroup) followLeader() {
	g.committed = min(g.committed, g.log.Log.End)
	g.join()
}

func (g *simulatedGroup) commit() {
	g.committed = g.position
	g.answer(&kmsg.OffsetCommitRequest{Group: "group", Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: g.log.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: g.committed}}},
	}}, &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{
		{Topic: g.log.Topic, Partitions: []kmsg.OffsetCommitResponseTopicPartition{{}}},
	}})
}

func (g *simulatedGroup) fetch() {
	const maxBytes = 300
	l := g.log
	g.position = max(g.position, l.Log.Start)
	g.highWatermark = l.Log.End
	q := kmsg.FetchRequestTopicPartition{FetchOffset: g.position}
	response := kmsg.FetchResponseTopicPartition{HighWatermark: l.Log.End, LogStartOffset: l.Log.Start}
	for _, b := range l.batches {
		if b.end() <= g.position || len(response.RecordBatches) >= maxBytes {
			continue
		}
		response.RecordBatches = append(response.RecordBatches, b.Raw...)
		for ; g.position < b.end(); g.position++ {
			b.fetches[g.position-b.BaseOffset]++
		}
	}
	g.answer(
		&kmsg.FetchRequest{ReplicaID: -1, Topics: []kmsg.FetchRequestTopic{{Topic: l.Topic, Partitions: []kmsg.FetchRequestTopicPartition{q}}}},
		&kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: l.Topic, Partitions: []kmsg.FetchResponseTopicPartition{response}}}},
	)
}
