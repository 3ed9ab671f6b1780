package engine

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/cluster"
)

// DescribeGroup asks the coordinator of a group for its state. Without one, there is no group.
func DescribeGroup(ctx context.Context, of Asker, coordinator int32, id string) cluster.GroupState {
	g := cluster.GroupState{ID: id, State: cluster.DeadGroup, Coordinator: coordinator, Members: []cluster.GroupMember{}, Offsets: []cluster.GroupOffset{}}
	if of == nil {
		return g
	}
	describers := []func(context.Context, Asker, *cluster.GroupState) bool{describeClassic, describeConsumer, describeShare, describeStreams}
	for _, describe := range describers {
		if g.State == cluster.DeadGroup && !describe(ctx, of, &g) {
			g.State = ""
			return g
		}
	}
	slices.SortFunc(g.Members, func(a, b cluster.GroupMember) int { return cmp.Compare(a.ID, b.ID) })
	offsets, ok := CommittedOffsets(ctx, of, id)
	g.Offsets = append(g.Offsets, offsets...)
	if !ok {
		g.State = ""
	}
	return g
}

// describeClassic describes a group of the classic protocol; ok is false if the coordinator
// did not answer.
func describeClassic(ctx context.Context, of Asker, g *cluster.GroupState) (ok bool) {
	q := &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{g.ID}}
	resp, ok := AskOnce[*kmsg.DescribeGroupsResponse](ctx, of, q)
	if !ok || resp.Groups[0].ErrorCode != 0 {
		return false
	}
	d := resp.Groups[0]
	g.State = d.State
	if d.State == cluster.DeadGroup {
		return true
	}
	g.Type = "classic"
	g.ProtocolType = d.ProtocolType
	g.Protocol = d.Protocol
	for _, m := range d.Members {
		g.Members = append(g.Members, cluster.GroupMember{
			ID: m.MemberID, InstanceID: deref(m.InstanceID), ClientID: m.ClientID, Host: m.ClientHost,
			Assigned: assigned(m.MemberAssignment),
		})
	}
	return true
}

// assigned decodes the assignment of a classic consumer. Other clients use formats of
// their own.
func assigned(encoded []byte) map[string][]int32 {
	var a kmsg.ConsumerMemberAssignment
	if len(encoded) == 0 || a.ReadFrom(encoded) != nil {
		return nil
	}
	out := map[string][]int32{}
	for _, t := range a.Topics {
		out[t.Topic] = slices.Sorted(slices.Values(t.Partitions))
	}
	return out
}

// describeConsumer describes a group of the new protocol. The state stays [cluster.DeadGroup] for an
// unknown group; ok is false if the coordinator did not answer.
func describeConsumer(ctx context.Context, of Asker, g *cluster.GroupState) (ok bool) {
	q := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{g.ID}}
	resp, ok := AskOnce[*kmsg.ConsumerGroupDescribeResponse](ctx, of, q)
	if !ok || len(resp.Groups) == 0 {
		return false
	}
	d := resp.Groups[0]
	if d.ErrorCode != 0 {
		return meansNoGroup(d.ErrorCode)
	}
	g.Type = "consumer"
	g.State = d.State
	g.Protocol = d.AssignorName
	g.Epoch = d.Epoch
	for _, m := range d.Members {
		g.Members = append(g.Members, cluster.GroupMember{
			ID: m.MemberID, InstanceID: deref(m.InstanceID), ClientID: m.ClientID, Host: m.ClientHost, Epoch: m.MemberEpoch,
			Assigned: byTopic(m.Assignment.TopicPartitions),
		})
	}
	return true
}

// meansNoGroup reports whether an error code says that the group is unknown, or that the cluster has no groups of this type.
func meansNoGroup(code int16) bool {
	return code == kerr.GroupIDNotFound.Code || code == kerr.UnsupportedVersion.Code
}

// byTopic converts the assignment of a member of a consumer group or a share group.
func byTopic[T kmsg.AssignmentTopicPartition | kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition](topics []T) map[string][]int32 {
	out := map[string][]int32{}
	for _, topic := range topics {
		t := kmsg.AssignmentTopicPartition(topic)
		out[t.Topic] = slices.Sorted(slices.Values(t.Partitions))
	}
	return out
}

// describeShare describes a share group, as [describeConsumer] does a consumer group.
func describeShare(ctx context.Context, of Asker, g *cluster.GroupState) (ok bool) {
	q := &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{g.ID}}
	resp, ok := AskOnce[*kmsg.ShareGroupDescribeResponse](ctx, of, q)
	if !ok || len(resp.Groups) == 0 {
		return false
	}
	d := resp.Groups[0]
	if d.ErrorCode != 0 {
		return meansNoGroup(d.ErrorCode)
	}
	g.Type = "share"
	g.State = d.GroupState
	g.Protocol = d.Assignor
	g.Epoch = d.GroupEpoch
	for _, m := range d.Members {
		g.Members = append(g.Members, cluster.GroupMember{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost, Epoch: m.MemberEpoch, Assigned: byTopic(m.Assignment.TopicPartitions),
		})
	}
	return true
}

// describeStreams describes a group of Kafka Streams, as [describeConsumer] does a consumer group.
func describeStreams(ctx context.Context, of Asker, g *cluster.GroupState) (ok bool) {
	q := &kmsg.StreamsGroupDescribeRequest{Version: 1, Groups: []string{g.ID}}
	resp, ok := AskOnce[*kmsg.StreamsGroupDescribeResponse](ctx, of, q)
	if !ok || len(resp.Groups) == 0 {
		return false
	}
	d := resp.Groups[0]
	if d.ErrorCode != 0 {
		return meansNoGroup(d.ErrorCode)
	}
	g.Type = "streams"
	g.State = d.State
	g.Protocol = deref(d.AssignorName)
	g.Epoch = d.Epoch
	reads := map[string][]string{}
	for _, s := range d.Topology.Subtopologies {
		reads[s.SubtopologyID] = slices.Clone(s.SourceTopics)
		for _, r := range s.RepartitionSourceTopics {
			reads[s.SubtopologyID] = append(reads[s.SubtopologyID], r.Topic)
		}
	}
	for _, m := range d.Members {
		member := cluster.GroupMember{
			ID: m.MemberID, InstanceID: deref(m.InstanceID), ClientID: m.ClientID, Host: m.ClientHost, Epoch: m.MemberEpoch,
			Assigned: map[string][]int32{},
		}
		for _, t := range m.Assignment.ActiveTasks {
			for _, topic := range reads[t.SubtopologyID] {
				member.Assigned[topic] = t.Partitions
			}
		}
		g.Members = append(g.Members, member)
	}
	return true
}

// CommittedOffsets asks a group's coordinator for its offsets; ok is false if the coordinator has gone meanwhile.
func CommittedOffsets(ctx context.Context, of Asker, group string) (offsets []cluster.GroupOffset, ok bool) {
	q := &kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{Group: group, MemberEpoch: -1}}}
	resp, ok := AskOnce[*kmsg.OffsetFetchResponse](ctx, of, q)
	if !ok || len(resp.Groups) == 0 {
		return nil, ok
	}
	if code := resp.Groups[0].ErrorCode; code != 0 {
		return nil, !kerr.IsRetriable(kerr.ErrorForCode(code))
	}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				offsets = append(offsets, cluster.GroupOffset{
					Topic: t.Topic, Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: deref(p.Metadata),
				})
			}
		}
	}
	slices.SortFunc(offsets, func(a, b cluster.GroupOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return offsets, true
}

func deref(s *string) string { return *cmp.Or(s, new("")) }
