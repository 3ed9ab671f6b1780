package txnapi

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
)

// WriteTxnMarkers serves WriteTxnMarkers (27), versions 1-2. It writes the markers that end
// transactions to partitions that this broker leads, and answers when they are replicated.
// Administrators send it to abort a hanging transaction; the brokers' own coordinators call
// writeMarker.
func WriteTxnMarkers(r *broker.Request, q *kmsg.WriteTxnMarkersRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.WriteTxnMarkersResponse)
	ctx, cancel := context.WithTimeout(r.Ctx, requestTimeout)
	defer cancel()
	for i := range q.Markers {
		m := &q.Markers[i]
		a := kmsg.WriteTxnMarkersResponseMarker{ProducerID: m.ProducerID}
		for _, t := range m.Topics {
			partitions := make([]kmsg.WriteTxnMarkersResponseMarkerTopicPartition, len(t.Partitions))
			broker.Together(len(partitions), func(i int) {
				partitions[i].Partition = t.Partitions[i]
				noteMarker(r.Broker, t.Topic, t.Partitions[i])
				partitions[i].ErrorCode = broker.ErrorCode(writeMarker(ctx, r.Broker, m, t.Topic, t.Partitions[i]))
			})
			a.Topics = append(a.Topics, kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: t.Topic, Partitions: partitions})
		}
		resp.Markers = append(resp.Markers, a)
	}
	return resp, broker.Ended(r.Ctx)
}

// noteMarker tells the audit that a partition may get a marker that no coordinator has decided on.
func noteMarker(b *broker.Broker, topic string, partition int32) {
	if _, replica, err := b.Partition(b.Image(), topic, partition); err == nil {
		b.Config.Audit.Interference().Add(interference.Marker, interference.Partition(replica.ID()))
	}
}

// writeMarker writes one marker to a partition that this broker leads
// (KafkaApis.handleWriteTxnMarkersRequest), and returns when it is replicated. As in Kafka, a
// repeated marker is written again: the first one may still be lost.
func writeMarker(ctx context.Context, b *broker.Broker, m *kmsg.WriteTxnMarkersRequestMarker, topic string, partition int32) error {
	_, replica, err := b.Partition(b.Image(), topic, partition)
	switch {
	case errors.Is(err, replication.ErrNotHosted):
		return kerr.UnknownTopicOrPartition // ReplicaManager.onlinePartition
	case err != nil:
		return err
	}
	if topic == broker.ConsumerOffsets {
		return writeOffsetsMarker(ctx, b, m, partition)
	}
	batch, err := markerBatch(m)
	if err != nil {
		return err
	}
	return b.AppendMarker(ctx, replica, batch, bumps(m))
}

// bumps reports whether a marker gives its producer a new epoch (KIP-890).
func bumps(m *kmsg.WriteTxnMarkersRequestMarker) bool { return m.TransactionVersion >= 2 }

// writeOffsetsMarker is writeMarker for a partition of __consumer_offsets, whose log is written by
// the coordinator of groups.
func writeOffsetsMarker(ctx context.Context, b *broker.Broker, m *kmsg.WriteTxnMarkersRequestMarker, partition int32) error {
	err := b.Groups.WriteMarker(ctx, partition, log.ProducerBatch{
		ProducerID: m.ProducerID, ProducerEpoch: m.ProducerEpoch, CoordinatorEpoch: m.CoordinatorEpoch,
		Commit: m.Committed, Bumping: bumps(m),
	})
	switch errorCode(err) {
	case kerr.NotCoordinator.Code, kerr.CoordinatorLoadInProgress.Code, kerr.CoordinatorNotAvailable.Code:
		return kerr.NotLeaderForPartition
	}
	return err
}

func markerBatch(m *kmsg.WriteTxnMarkersRequestMarker) (log.Batch, error) {
	record := log.MarkerRecord(m.CoordinatorEpoch, m.Committed)
	record.Timestamp = time.Now().UnixMilli()
	raw, err := log.BuildBatch([]log.Record{record}, log.BatchOptions{
		ProducerID: m.ProducerID, ProducerEpoch: m.ProducerEpoch, BaseSequence: -1, Transactional: true, Control: true,
	})
	if err != nil {
		return log.Batch{}, err
	}
	batch, _, err := log.ParseBatch(raw)
	return batch, err
}
