package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/cluster"
)

// DescribeGroup asks the coordinator of a group for its state. Without one, there is no group. With an error, the state is "".
func DescribeGroup(ctx context.Context, of Asker, coordinator int32, id string) (cluster.GroupState, error) {
	g := cluster.GroupState{ID: id, State: cluster.DeadGroup, Coordinator: coordinator, Members: []cluster.GroupMember{}, Offsets: []cluster.GroupOffset{}}
	if of == nil {
		return g, nil
	}
	describers := []func(context.Context, Asker, *cluster.GroupState) error{describeClassic, describeConsumer, describeShare, describeStreams}
	for _, describe := range describers {
		if g.State != cluster.DeadGroup {
			break
		}
		if err := describe(ctx, of, &g); err != nil {
			g.State = ""
			return g, err
		}
	}
	slices.SortFunc(g.Members, func(a, b cluster.GroupMember) int { return cmp.Compare(a.ID, b.ID) })
	offsets, err := CommittedOffsets(ctx, of, id)
	g.Offsets = append(g.Offsets, offsets...)
	if err != nil {
		g.State = ""
	}
	return g, err
}

// UnlessForbidden returns nil for the refusal to describe a group. A cluster may list the groups of other people too,
// so a list keeps such a group, with the state "".
func UnlessForbidden(err error) error {
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		return nil
	}
	return err
}

// describeClassic describes a group of the classic protocol.
func describeClassic(ctx context.Context, of Asker, g *cluster.GroupState) error {
	q := &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{g.ID}}
	resp, err := AskOnce[*kmsg.DescribeGroupsResponse](ctx, of, q)
	if err != nil {
		return err
	}
	d := resp.Groups[0]
	g.State = d.State
	if d.State == cluster.DeadGroup {
		return nil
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
	return nil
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

// describeConsumer describes a group of the new protocol. The state stays [cluster.DeadGroup] for an unknown group.
func describeConsumer(ctx context.Context, of Asker, g *cluster.GroupState) error {
	q := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{g.ID}}
	resp, err := AskOnce[*kmsg.ConsumerGroupDescribeResponse](ctx, of, q)
	if err != nil {
		return unlessNoGroup(err)
	}
	d := resp.Groups[0]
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
	return nil
}

// unlessNoGroup returns nil for an error that says that the group is unknown, or that the cluster has no groups of this type.
func unlessNoGroup(err error) error {
	if errors.Is(err, kerr.GroupIDNotFound) || errors.Is(err, kerr.UnsupportedVersion) {
		return nil
	}
	return err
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
func describeShare(ctx context.Context, of Asker, g *cluster.GroupState) error {
	q := &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{g.ID}}
	resp, err := AskOnce[*kmsg.ShareGroupDescribeResponse](ctx, of, q)
	if err != nil {
		return unlessNoGroup(err)
	}
	d := resp.Groups[0]
	g.Type = "share"
	g.State = d.GroupState
	g.Protocol = d.Assignor
	g.Epoch = d.GroupEpoch
	for _, m := range d.Members {
		g.Members = append(g.Members, cluster.GroupMember{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost, Epoch: m.MemberEpoch, Assigned: byTopic(m.Assignment.TopicPartitions),
		})
	}
	return nil
}

// describeStreams describes a group of Kafka Streams, as [describeConsumer] does a consumer group.
func describeStreams(ctx context.Context, of Asker, g *cluster.GroupState) error {
	q := &kmsg.StreamsGroupDescribeRequest{Version: 1, Groups: []string{g.ID}}
	resp, err := AskOnce[*kmsg.StreamsGroupDescribeResponse](ctx, of, q)
	if err != nil {
		return unlessNoGroup(err)
	}
	d := resp.Groups[0]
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
	return nil
}

// CommittedOffsets asks a group's coordinator for its offsets.
func CommittedOffsets(ctx context.Context, of Asker, group string) (offsets []cluster.GroupOffset, err error) {
	q := &kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{Group: group, MemberEpoch: -1}}}
	resp, err := AskOnce[*kmsg.OffsetFetchResponse](ctx, of, q)
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil, nil // A share group has none.
	}
	if err != nil {
		return nil, err
	}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			offsets = append(offsets, cluster.GroupOffset{
				Topic: t.Topic, Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: deref(p.Metadata),
			})
		}
	}
	slices.SortFunc(offsets, func(a, b cluster.GroupOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return offsets, nil
}

func deref(s *string) string { return *cmp.Or(s, new("")) }
