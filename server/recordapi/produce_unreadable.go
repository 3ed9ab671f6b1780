package recordapi

import (
	"errors"

	"github.com/minikafka/minikafka/internal/base/hidden"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/clientlog"
	"github.com/minikafka/minikafka/server/internal/inside"
)

// warnIfUnreadable explains a stored batch that stays above the high watermark, because too few replicas are in sync.
func (p *producing) warnIfUnreadable(part *producePart) {
	if p.q.Acks == broker.AcksAll || !errors.Is(part.replica.CheckAppend(broker.AcksAll), replication.ErrNotEnoughReplicas) {
		return
	}
	state := part.replica.State()
	// Old releases refuse acks=all if min.insync.replicas exceeds the replicas, but the high watermark moves if all are in sync.
	isReadable := len(state.ISR) >= len(state.Replicas) || state.HighWatermark > part.appended.Last
	// The new replicas of a reassignment catch up by themselves.
	isReassigning := len(p.image.Topics[part.topic].Partitions[part.partition].Adding) > 0
	if isReadable || isReassigning {
		return
	}
	hidden.Get[inside.Cluster](&p.r.Broker.Config).Warn("unreadable records\x00"+part.topic,
		"a record is stored, but consumers cannot read it while its partition has fewer in-sync replicas than min.insync.replicas, "+
			"as in Kafka since 3.7: bring the missing replicas back into the ISR; with acks=all, the send would get NOT_ENOUGH_REPLICAS",
		"clientID", clientlog.Text(p.r.ClientID), "topic", part.topic, "partition", part.partition,
		"acks", p.q.Acks, "replicas", state.Replicas, "isr", state.ISR)
}
