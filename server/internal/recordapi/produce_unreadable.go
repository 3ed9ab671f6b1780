package recordapi

import (
	"errors"
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/clientlog"
)

// warnIfUnreadable explains a stored batch that stays above the high watermark, because too few replicas are in sync.
func (p *producing) warnIfUnreadable(part *producePart) {
	if p.q.Acks == broker.AcksAll || !errors.Is(part.replica.CheckAppend(broker.AcksAll), replication.ErrNotEnoughReplicas) {
		return
	}
	state := part.replica.State()
	// Old releases refuse acks=all if min.insync.replicas exceeds the replicas, but the high watermark moves if all are in sync.
	isReadable := len(state.ISR) >= len(state.Replicas) || state.HighWatermark > part.appended.Last
	topic := p.image.Topics.Get(part.topic)
	if isReadable || isReassigning(topic.Partitions[part.partition], state) {
		return
	}
	p.r.Broker.Config.Advise.Warn(fmt.Sprintf("unreadable records of %x\x00%d", part.id.Topic, outage(topic, state)),
		"a record is stored, but consumers cannot read it while its partition has fewer in-sync replicas than min.insync.replicas, "+
			"as in Kafka since 3.7: bring the missing replicas back into the ISR; with acks=all, the send would get NOT_ENOUGH_REPLICAS",
		"clientID", clientlog.Text(p.r.ClientID), "topic", part.topic, "partition", part.partition,
		"acks", p.q.Acks, "replicas", state.Replicas, "isr", state.ISR)
}

// isReassigning reports whether a partition is getting new replicas. They can raise the minimum before they have caught up,
// which they normally do by themselves. The replica may know of them before the request's image does.
func isReassigning(p *election.Partition, replica replication.State) bool {
	return len(p.Adding) > 0 || !slices.Equal(p.Replicas, replica.Replicas)
}

// outage returns a number that is the same for all partitions of a topic, and rises when one of their ISRs changes.
func outage(t *election.Topic, replica replication.State) (epochs int64) {
	for i, p := range t.Partitions {
		if int32(i) == replica.ID.Partition {
			epochs += int64(replica.PartitionEpoch)
		} else {
			epochs += int64(p.PartitionEpoch)
		}
	}
	return epochs
}
