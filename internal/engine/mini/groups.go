package mini

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/cluster"
)

// The topics that groups and transactions live in.
const (
	consumerOffsets  = "__consumer_offsets"
	transactionState = "__transaction_state"
)

// Groups are all groups whose coordinators can be reached, sorted by id.
func (c *Cluster) Groups() ([]cluster.GroupState, error) {
	if c.isClosed() {
		return nil, cluster.ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	list := []cluster.GroupState{}
	for _, id := range c.coordinators.groupIDs(ctx) {
		if g := c.coordinators.group(ctx, id); g.State != cluster.DeadGroup {
			list = append(list, g)
		}
	}
	return list, nil
}

// Group describes a group. If there is no such group, its state is [DeadGroup].
func (c *Cluster) Group(id string) (cluster.GroupState, error) {
	if c.isClosed() {
		return cluster.GroupState{}, cluster.ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	return c.coordinators.group(ctx, id), nil
}

// Coordinator is the broker that coordinates a group, which need not exist. It
// waits until there is one that has loaded its state, and creates
// __consumer_offsets if no group was ever used.
func (c *Cluster) Coordinator(group string) (*Node, error) {
	return c.waitCoordinator("group "+group, consumerOffsets, group)
}

// TransactionCoordinator is the broker that coordinates the transactions of a
// transactional id, which need not have been used. It waits and creates as
// [Cluster.Coordinator] does.
func (c *Cluster) TransactionCoordinator(transactionalID string) (*Node, error) {
	return c.waitCoordinator("transactional id "+transactionalID, transactionState, transactionalID)
}

func (c *Cluster) waitCoordinator(of, topic, key string) (*Node, error) {
	var n *Node
	err := c.await("a coordinator of "+of, func() bool {
		c.coordinators.createTopic(topic)
		var p int32
		n, p = c.coordinators.find(topic, key)
		return n != nil && n.coordinates(topic, p)
	})
	return n, err
}

// coordinates reports whether the broker has loaded the state of a partition.
func (n *Node) coordinates(topic string, partition int32) bool {
	life := n.running()
	return life != nil && life.Coordinates(topic, partition)
}

// Ask sends a request to one broker.
type Ask func(context.Context, kmsg.Request) (kmsg.Response, error)

// ask returns the answer if there is one.
func ask[R kmsg.Response](ctx context.Context, to Ask, q kmsg.Request) (resp R, ok bool) {
	answer, err := to(ctx, q)
	resp, ok = answer.(R)
	return resp, ok && err == nil
}

// ask sends a request as a client would, but without a connection.
func (n *Node) ask(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	life := n.running()
	if life == nil || !n.up() {
		return nil, n.notRunning()
	}
	return life.Answer(ctx, q)
}

// DescribeGroup asks the coordinator of a group for its state. Without one, there is no group.
func DescribeGroup(ctx context.Context, of Ask, coordinator int32, id string) cluster.GroupState {
	g := cluster.GroupState{ID: id, State: cluster.DeadGroup, Coordinator: coordinator, Members: []cluster.GroupMember{}, Offsets: []cluster.GroupOffset{}}
	if of == nil {
		return g
	}
	for _, describe := range []func(*cluster.GroupState, context.Context, Ask) bool{describeClassic, describeConsumer, describeShare, describeStreams} {
		if g.State == cluster.DeadGroup && !describe(&g, ctx, of) {
			g.State = ""
			return g
		}
	}
	slices.SortFunc(g.Members, func(a, b cluster.GroupMember) int { return cmp.Compare(a.ID, b.ID) })
	if !addCommitted(&g, ctx, of) {
		g.State = ""
	}
	return g
}

// describeClassic describes a group of the classic protocol; ok is false if the coordinator
// did not answer.
func describeClassic(g *cluster.GroupState, ctx context.Context, of Ask) (ok bool) {
	q := &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{g.ID}}
	resp, ok := ask[*kmsg.DescribeGroupsResponse](ctx, of, q)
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

// describeConsumer describes a group of the new protocol. The state stays [DeadGroup] for an
// unknown group; ok is false if the coordinator did not answer.
func describeConsumer(g *cluster.GroupState, ctx context.Context, of Ask) (ok bool) {
	q := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{g.ID}}
	resp, ok := ask[*kmsg.ConsumerGroupDescribeResponse](ctx, of, q)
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

// describeShare describes a share group, as consumer does a consumer group.
func describeShare(g *cluster.GroupState, ctx context.Context, of Ask) (ok bool) {
	q := &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{g.ID}}
	resp, ok := ask[*kmsg.ShareGroupDescribeResponse](ctx, of, q)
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

// describeStreams describes a group of Kafka Streams, as consumer does a consumer group.
func describeStreams(g *cluster.GroupState, ctx context.Context, of Ask) (ok bool) {
	q := &kmsg.StreamsGroupDescribeRequest{Version: 1, Groups: []string{g.ID}}
	resp, ok := ask[*kmsg.StreamsGroupDescribeResponse](ctx, of, q)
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

// addCommitted adds the committed offsets; ok is false if the coordinator has gone meanwhile.
func addCommitted(g *cluster.GroupState, ctx context.Context, of Ask) (ok bool) {
	q := &kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{Group: g.ID, MemberEpoch: -1}}}
	resp, ok := ask[*kmsg.OffsetFetchResponse](ctx, of, q)
	if !ok || len(resp.Groups) == 0 {
		return ok
	}
	if code := resp.Groups[0].ErrorCode; code != 0 {
		return !kerr.IsRetriable(kerr.ErrorForCode(code))
	}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				g.Offsets = append(g.Offsets, cluster.GroupOffset{
					Topic: t.Topic, Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: deref(p.Metadata),
				})
			}
		}
	}
	slices.SortFunc(g.Offsets, func(a, b cluster.GroupOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return true
}

func deref(s *string) string { return *cmp.Or(s, new("")) }
