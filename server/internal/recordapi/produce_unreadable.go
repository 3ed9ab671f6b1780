package recordapi

import (
	"errors"
	"fmt"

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
	// A reassignment can raise the minimum before its new replicas have caught up, which they normally do by themselves.
	isReassigning := len(p.image.Topics[part.topic].Partitions[part.partition].Adding) > 0
	if isReadable || isReassigning {
		return
	}
	p.r.Broker.Config.Advise.Warn(fmt.Sprintf("unreadable records\x00%x", part.id.Topic),
		"a record is stored, but consumers cannot read it while its partition has fewer in-sync replicas than min.insync.replicas, "+
			"as in Kafka since 3.7: bring the missing replicas back into the ISR; with acks=all, the send would get NOT_ENOUGH_REPLICAS",
		"clientID", clientlog.Text(p.r.ClientID), "topic", part.topic, "partition", part.partition,
		"acks", p.q.Acks, "replicas", state.Replicas, "isr", state.ISR)
}
