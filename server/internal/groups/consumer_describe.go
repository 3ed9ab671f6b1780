package groups

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// ConsumerGroupDescribe describes consumer groups as of an offset of the shard's log
// (GroupMetadataManager.consumerGroupDescribe).
func (s *Shard) ConsumerGroupDescribe(ids []string, asOf int64) []kmsg.ConsumerGroupDescribeResponseGroup {
	var all []kmsg.ConsumerGroupDescribeResponseGroup
	for _, id := range ids {
		g, err := s.modern(id, consumer, asOf)
		if err != nil {
			all = append(all, ConsumerGroupDescribeError(id, kerr.GroupIDNotFound, err.Error()))
			continue
		}
		all = append(all, s.describeConsumer(g, asOf))
	}
	return all
}

// ConsumerGroupDescribeError is the response for a group that cannot be described. The
// message may be empty.
func ConsumerGroupDescribeError(id string, code *kerr.Error, message string) kmsg.ConsumerGroupDescribeResponseGroup {
	d := kmsg.NewConsumerGroupDescribeResponseGroup()
	d.Group, d.ErrorCode, d.ErrorMessage = id, code.Code, orNil(message)
	return d
}

func (s *Shard) describeConsumer(g *modernGroup, asOf int64) kmsg.ConsumerGroupDescribeResponseGroup {
	image := s.ctx.Image()
	members := g.membersAt(asOf)
	d := kmsg.NewConsumerGroupDescribeResponseGroup()
	d.Group, d.State = g.groupID, g.group().state(asOf)
	d.Epoch, d.AssignmentEpoch = g.epoch.At(asOf), g.targetOf.At(asOf).epoch
	d.AssignorName = modernView{members: members}.assignor(s.defaultAssignor())
	for _, m := range members {
		a := kmsg.NewConsumerGroupDescribeResponseGroupMember()
		a.MemberID, a.InstanceID, a.RackID, a.MemberEpoch = m.id, m.instanceID, m.rackID, m.epoch
		a.ClientID, a.ClientHost = m.clientID, m.clientHost
		a.SubscribedTopics, a.SubscribedTopicRegex = m.topics, m.regex
		a.MemberType = 1
		if m.isClassic() {
			a.MemberType = 0
		}
		a.Assignment = described(m.has(), image)
		target, _ := g.target.GetAt(asOf, m.id)
		a.TargetAssignment = described(target, image)
		d.Members = append(d.Members, a)
	}
	return d
}

// has returns the partitions that the member owns or still has to revoke.
func (m *modernMember) has() assignor.Assignment {
	both := m.assigned.assignment()
	for id, ps := range m.revoking.assignment() {
		both[id] = append(both[id], ps...)
	}
	return both
}

// described converts an assignment for a description. Deleted topics are left out.
func described(a assignor.Assignment, image *election.Image) kmsg.Assignment {
	d := kmsg.NewAssignment()
	for _, id := range a.Topics() {
		if name := image.TopicName(id); name != "" {
			t := kmsg.AssignmentTopicPartition{TopicID: id, Topic: name, Partitions: a[id]}
			d.TopicPartitions = append(d.TopicPartitions, t)
		}
	}
	return d
}
