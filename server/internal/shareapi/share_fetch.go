package shareapi

import (
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/share"
)

// ShareFetch serves ShareFetch (78), versions 1-2. With it a member of a share group acknowledges
// records and gets others. v2 adds modes of acquiring (KIP-1206), and requests that renew locks
// and read nothing (KIP-1222).
func ShareFetch(r *broker.Request, q *kmsg.ShareFetchRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ShareFetchResponse)
	acks := acknowledgements{renewable: q.Version >= 2, renew: q.Version >= 2 && q.IsRenewAck}
	m, err := shareMember(r, q.GroupID, q.MemberID)
	if err == nil && acks.renew && (q.MaxBytes != 0 || q.MinBytes != 0 || q.MaxRecords != 0 || q.MaxWaitMillis != 0) {
		err = kerr.InvalidRequest
	}
	var ids []log.PartitionID
	if err == nil {
		ids, err = shareSession(r, q, m, requestedIDs(q, &acks), len(acks.parts) > 0)
	}
	if err != nil {
		resp.ErrorCode = broker.ErrorCode(err) // Kafka sends no message.
		return resp, nil
	}
	acks.apply(r, m, q.ShareSessionEpoch)
	var fetched []*fetchedPart
	if q.ShareSessionEpoch != share.FinalEpoch && !acks.renew {
		fetched = fetchShares(r, q, m, readable(r, m, ids))
	}
	answerShares(r, q, m, resp, fetched, &acks)
	return resp, nil
}

// readable returns the partitions of a session that the request may read. The others are answered
// with errors, so the next answer names them too.
func readable(r *broker.Request, m share.Member, ids []log.PartitionID) []log.PartitionID {
	for _, id := range r.Unread {
		r.Broker.Shares.Sessions.Answer(m, id, false, true)
	}
	return slices.DeleteFunc(ids, func(id log.PartitionID) bool { return slices.Contains(r.Unread, id) })
}

// requestedIDs returns the partitions of a request, and collects its acknowledgements.
func requestedIDs(q *kmsg.ShareFetchRequest, acks *acknowledgements) (ids []log.PartitionID) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			id := log.PartitionID{Topic: t.TopicID, Partition: p.Partition}
			ids = append(ids, id)
			for _, b := range p.AcknowledgementBatches {
				acks.add(id, share.Acknowledgement{First: b.FirstOffset, Last: b.LastOffset, Types: b.AcknowledgeTypes})
			}
		}
	}
	return ids
}

// shareSession begins or continues the member's session, and returns its partitions. While there
// are too many sessions it waits for one to end, up to the request's maximum wait: a session may
// outlive its closed connection for a moment.
func shareSession(r *broker.Request, q *kmsg.ShareFetchRequest, m share.Member, add []log.PartitionID, acks bool) ([]log.PartitionID, error) {
	var forget []log.PartitionID
	for _, t := range q.ForgottenTopicsData {
		for _, p := range t.Partitions {
			forget = append(forget, log.PartitionID{Topic: t.TopicID, Partition: p})
		}
	}
	connection := r.Conn
	if connection == nil {
		connection = r
	}
	timeout := time.NewTimer(durations.Millis(q.MaxWaitMillis))
	defer timeout.Stop()
	for sessions := r.Broker.Shares.Sessions; ; {
		ended := sessions.Ended()
		ids, err := sessions.Fetch(m, q.ShareSessionEpoch, add, forget, acks, connection)
		if !errors.Is(err, share.ErrSessionLimit) {
			return ids, err
		}
		select {
		case <-ended:
		case <-timeout.C:
			return nil, err
		case <-r.Ctx.Done():
			return nil, err
		}
	}
}

// answerShares adds the partitions that have news, and those with acknowledgements.
func answerShares(
	r *broker.Request, q *kmsg.ShareFetchRequest, m share.Member, resp *kmsg.ShareFetchResponse, fetched []*fetchedPart, acks *acknowledgements,
) {
	resp.AcquisitionLockTimeoutMillis = lockMs(r.Broker, m.Group)
	var leaders broker.LeaderHints
	add := func(id log.PartitionID, p kmsg.ShareFetchResponseTopicPartition) {
		if a := acks.find(id); a != nil {
			p.AcknowledgeErrorCode, p.AcknowledgeErrorMessage = broker.ErrorCode(a.err), ownMessage(a.err)
		}
		if namesLeader(p.ErrorCode) || namesLeader(p.AcknowledgeErrorCode) {
			p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = r.Broker.CurrentLeader(id, &leaders)
		}
		i := slices.IndexFunc(resp.Topics, func(t kmsg.ShareFetchResponseTopic) bool { return t.TopicID == id.Topic })
		if i < 0 {
			i = len(resp.Topics)
			resp.Topics = append(resp.Topics, kmsg.ShareFetchResponseTopic{TopicID: id.Topic})
		}
		resp.Topics[i].Partitions = append(resp.Topics[i].Partitions, p)
	}
	answered := map[log.PartitionID]bool{}
	for _, p := range fetched {
		if !p.read && p.out.ErrorCode == 0 {
			continue // Another request was reading it, or there was nothing to acquire.
		}
		news := r.Broker.Shares.Sessions.Answer(m, p.id, len(p.out.Records) > 0, p.out.ErrorCode != 0)
		if news || q.ShareSessionEpoch == share.InitialEpoch || acks.find(p.id) != nil {
			answered[p.id] = true
			add(p.id, p.out)
		}
	}
	for _, p := range acks.parts {
		if !answered[p.id] {
			add(p.id, emptyPart(p.id))
		}
	}
	for _, b := range leaders.Brokers {
		host, port := r.Endpoint(b)
		resp.NodeEndpoints = append(resp.NodeEndpoints, kmsg.ShareFetchResponseNodeEndpoint{NodeID: b.ID, Host: host, Port: port, Rack: broker.Rack(b)})
	}
}

// emptyPart returns an answer without records. They must not be null for the Java client.
func emptyPart(id log.PartitionID) kmsg.ShareFetchResponseTopicPartition {
	return kmsg.ShareFetchResponseTopicPartition{Partition: id.Partition, Records: []byte{}}
}
