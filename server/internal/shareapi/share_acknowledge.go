package shareapi

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/share"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// ShareAcknowledge serves ShareAcknowledge (79), versions 1-2. With it a member of a share group
// acknowledges records. v2 may renew locks (KIP-1222).
func ShareAcknowledge(r *broker.Request, q *kmsg.ShareAcknowledgeRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ShareAcknowledgeResponse)
	m, err := shareMember(r, q.GroupID, q.MemberID)
	if err == nil {
		err = r.Broker.Shares.Sessions.Acknowledge(m, q.ShareSessionEpoch)
	}
	if err != nil {
		resp.ErrorCode = broker.ErrorCode(err) // Kafka sends no message.
		return resp, nil
	}
	acks := acknowledgements{renewable: q.Version >= 2, renew: q.Version >= 2 && q.IsRenewAck}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			id := log.PartitionID{Topic: t.TopicID, Partition: p.Partition}
			if r.Broker.Image().Topics.ByID(id.Topic) == nil {
				acks.add(id)
			}
			for _, b := range p.AcknowledgementBatches {
				acks.add(id, share.Acknowledgement{First: b.FirstOffset, Last: b.LastOffset, Types: b.AcknowledgeTypes})
			}
		}
	}
	acks.apply(r, m, q.ShareSessionEpoch)
	resp.AcquisitionLockTimeoutMillis = lockMs(r.Broker, m.Group)
	var leaders broker.LeaderHints
	for _, p := range acks.parts {
		out := kmsg.ShareAcknowledgeResponseTopicPartition{
			Partition: p.id.Partition, ErrorCode: broker.ErrorCode(p.err), ErrorMessage: ownMessage(p.err),
		}
		if namesLeader(out.ErrorCode) {
			out.CurrentLeader.LeaderID, out.CurrentLeader.LeaderEpoch = r.Broker.CurrentLeader(p.id, &leaders)
		}
		i := slices.IndexFunc(resp.Topics, func(t kmsg.ShareAcknowledgeResponseTopic) bool { return t.TopicID == p.id.Topic })
		if i < 0 {
			i = len(resp.Topics)
			resp.Topics = append(resp.Topics, kmsg.ShareAcknowledgeResponseTopic{TopicID: p.id.Topic})
		}
		resp.Topics[i].Partitions = append(resp.Topics[i].Partitions, out)
	}
	for _, b := range leaders.Brokers {
		host, port := r.Endpoint(b)
		resp.NodeEndpoints = append(resp.NodeEndpoints, kmsg.ShareAcknowledgeResponseNodeEndpoint{NodeID: b.ID, Host: host, Port: port, Rack: broker.Rack(b)})
	}
	return resp, nil
}

// maxMemberID is the maximum length of a share group's member id.
const maxMemberID = 36

// shareMember makes the first checks of a request (KafkaApis).
func shareMember(r *broker.Request, group, member *string) (share.Member, error) {
	switch {
	case !r.Broker.ShareGroupsEnabled():
		return share.Member{}, kerr.UnsupportedVersion
	case group == nil, member == nil || *member == "" || len(*member) > maxMemberID:
		return share.Member{}, kerr.InvalidRequest
	}
	return share.Member{Group: *group, ID: *member}, nil
}

// errorMessage returns the message of an error or of its code (Throwable.getMessage,
// Errors.message).
func errorMessage(err error) *string {
	if err == nil {
		return nil
	}
	if message := broker.ErrorMessage(err); message != nil {
		return message
	}
	text := err.Error()
	_, isStored := errors.AsType[*sharecoordinator.Error](err)
	if code := kerr.TypedErrorForCode(broker.ErrorCode(err)); code != nil && !isStored {
		text = code.Description
	}
	return &text
}

// ownMessage returns the message of an error only if it says more than the code, as answers to
// share consumers do.
func ownMessage(err error) *string {
	stored, ok := errors.AsType[*sharecoordinator.Error](err)
	if errors.Is(err, share.ErrRecordState) || errors.Is(err, share.ErrRequest) || ok && stored.Message != "" {
		return new(err.Error())
	}
	return nil
}

// namesLeader reports whether answers with the code name the current leader.
func namesLeader(code int16) bool {
	return code == kerr.NotLeaderForPartition.Code || code == kerr.FencedLeaderEpoch.Code
}

// lockMs returns how long the members of a group may hold records.
func lockMs(b *broker.Broker, group string) int32 {
	return int32(b.GroupValues(group).Int("share.record.lock.duration.ms"))
}

// acknowledgements are those of one request.
type acknowledgements struct {
	renewable bool // the version may renew locks
	renew     bool // the request may
	parts     []*acknowledgedPart
}

type acknowledgedPart struct {
	id      log.PartitionID
	batches []share.Acknowledgement
	err     error
}

// find returns a partition, or nil.
func (a *acknowledgements) find(id log.PartitionID) *acknowledgedPart {
	if i := slices.IndexFunc(a.parts, func(p *acknowledgedPart) bool { return p.id == id }); i >= 0 {
		return a.parts[i]
	}
	return nil
}

func (a *acknowledgements) add(id log.PartitionID, batches ...share.Acknowledgement) {
	p := a.find(id)
	if p == nil {
		p = &acknowledgedPart{id: id}
		a.parts = append(a.parts, p)
	}
	p.batches = append(p.batches, batches...)
}

// valid is KafkaApis.validateAcknowledgementBatches.
func (a *acknowledgements) valid(batches []share.Acknowledgement) bool {
	last := share.AckReject
	if a.renewable {
		last = share.AckRenew
	}
	end := int64(-1)
	for _, b := range batches {
		switch {
		case b.First > b.Last, b.First < end, len(b.Types) == 0,
			len(b.Types) > 1 && int64(len(b.Types)) != b.Last-b.First+1,
			slices.ContainsFunc(b.Types, func(t int8) bool { return t < share.AckGap || t > last }),
			slices.Contains(b.Types, share.AckRenew) && !a.renew:
			return false
		}
		end = b.Last
	}
	return true
}

// apply acknowledges the records, and then ends the session if its epoch is the final one.
func (a *acknowledgements) apply(r *broker.Request, m share.Member, epoch int32) {
	broker.Together(len(a.parts), func(i int) { a.parts[i].err = a.acknowledge(r, m, a.parts[i]) })
	if epoch != share.FinalEpoch {
		return
	}
	for id, err := range r.Broker.Shares.EndSession(m) {
		if p := a.find(id); p != nil && p.err == nil {
			p.err = err
		}
	}
}

func (a *acknowledgements) acknowledge(r *broker.Request, m share.Member, p *acknowledgedPart) error {
	image := r.Broker.Image()
	switch {
	case image.Topics.ByID(p.id.Topic) == nil:
		return kerr.UnknownTopicID
	case !a.valid(p.batches):
		return kerr.InvalidRequest
	case image.Partition(p.id) == nil:
		return kerr.UnknownTopicOrPartition
	}
	s := r.Broker.Shares.Find(m.Group, p.id)
	if s == nil {
		return kerr.UnknownTopicOrPartition
	}
	return s.Acknowledge(m.ID, p.batches)
}
