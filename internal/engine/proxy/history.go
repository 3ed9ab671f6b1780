package proxy

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
)

// claim is a broker's leadership that the ledger does not know of yet.
type claim struct {
	id     log.PartitionID
	topic  string
	epoch  int32
	starts int64           // -1 until it is known
	ends   map[int32]int64 // of the epochs in its log
	err    error           // of a response, for example because the broker does not lead yet
}

// claims returns the newest leaderships, by leader.
func (l *leaders) claims() map[int32][]*claim {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[int32][]*claim{}
	for id, f := range l.partitions {
		newest := slices.Max(slices.Collect(maps.Keys(f.reigns)))
		deleted := l.counts[id.Topic] == 0 // Its name may now be that of another topic.
		if leader := f.reigns[newest].leader; leader >= 0 && newest > f.epoch && !l.down[leader] && !deleted {
			all[leader] = append(all[leader], &claim{id: id, topic: f.topic, epoch: newest, starts: -1, ends: map[int32]int64{}})
		}
	}
	return all
}

// claim asks a new leader, or with [AnyBroker] all of them, for their logs, and tells the ledger.
// Those that do not lead yet are asked again later.
func (l *leaders) claim(ctx context.Context, broker int32) {
	for leader, claims := range l.claims() {
		if broker != AnyBroker && broker != leader {
			continue
		}
		// Where the log begins matters last: what is below was deleted.
		err := l.proxy.askEpochs(ctx, leader, claims)
		if err == nil {
			err = l.proxy.askStarts(ctx, leader, claims)
		}
		for _, c := range claims {
			if failed := cmp.Or(err, c.err); failed != nil {
				l.refuse(failed, c.topic)
			} else if h, end := c.history(); end >= 0 {
				l.lead(c.id, c.epoch, h, end)
			}
		}
	}
}

// epochsAsked is how many epochs of a log are asked for. Records of earlier ones count as present.
const epochsAsked = 100

// askEpochs asks a leader where the epochs in its logs end.
func (p *Proxy) askEpochs(ctx context.Context, leader int32, claims []*claim) error {
	q := &kmsg.OffsetForLeaderEpochRequest{ReplicaID: fetched.Consumer}
	byTopic(claims, func(topic string, claims []*claim) {
		t := kmsg.OffsetForLeaderEpochRequestTopic{Topic: topic}
		for _, c := range claims {
			for e := c.epoch; e >= 0 && e > c.epoch-epochsAsked; e-- {
				of := kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: c.id.Partition, CurrentLeaderEpoch: c.epoch, LeaderEpoch: e}
				t.Partitions = append(t.Partitions, of)
			}
		}
		q.Topics = append(q.Topics, t)
	})
	resp, err := p.Ask(ctx, leader, q)
	if err != nil {
		return err
	}
	for _, t := range resp.(*kmsg.OffsetForLeaderEpochResponse).Topics {
		for _, a := range t.Partitions {
			c := find(claims, t.Topic, a.Partition)
			if c == nil {
				continue
			}
			c.err = cmp.Or(c.err, errorcode.Err(a.ErrorCode))
			if a.LeaderEpoch >= 0 {
				c.ends[a.LeaderEpoch] = a.EndOffset
			}
		}
	}
	return nil
}

// askStarts asks a leader where its logs start.
func (p *Proxy) askStarts(ctx context.Context, leader int32, claims []*claim) error {
	q := kmsg.NewPtrListOffsetsRequest()
	byTopic(claims, func(topic string, claims []*claim) {
		for _, c := range claims {
			fetched.AddPartition(q, topic, c.id.Partition, fetched.Earliest).CurrentLeaderEpoch = c.epoch
		}
	})
	resp, err := p.Ask(ctx, leader, q)
	if err != nil {
		return err
	}
	for _, t := range resp.(*kmsg.ListOffsetsResponse).Topics {
		for _, a := range t.Partitions {
			if c := find(claims, t.Topic, a.Partition); c != nil {
				c.starts = a.Offset
				c.err = cmp.Or(c.err, errorcode.Err(a.ErrorCode))
			}
		}
	}
	return nil
}

// byTopic sorts claims by topic, and calls fn for each of them.
func byTopic(claims []*claim, fn func(topic string, claims []*claim)) {
	all := map[string][]*claim{}
	for _, c := range claims {
		all[c.topic] = append(all[c.topic], c)
	}
	for _, topic := range slices.Sorted(maps.Keys(all)) {
		fn(topic, all[topic])
	}
}

func find(claims []*claim, topic string, partition int32) *claim {
	for _, c := range claims {
		if c.topic == topic && c.id.Partition == partition {
			return c
		}
	}
	return nil
}

// history returns what the log held when the leader began, and where it ends now, -1 if the broker
// did not lead in this epoch.
func (c *claim) history() (h auditor.History, end int64) {
	end, leads := c.ends[c.epoch]
	if !leads || c.starts < 0 {
		return h, -1
	}
	h.Start, h.End = c.starts, c.starts
	for _, e := range slices.Sorted(maps.Keys(c.ends)) {
		h.Epochs = append(h.Epochs, log.EpochStart{Epoch: e, Offset: h.End})
		if e < c.epoch {
			h.End = max(h.End, c.ends[e])
		}
	}
	if len(h.Epochs) > 1 {
		h.Epochs[0].Offset = h.Epochs[1].Offset // what is older counts as present
	}
	return h, end
}
