package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/escape"
)

// The topics that groups and transactions live in.
const (
	consumerOffsets  = "__consumer_offsets"
	transactionState = "__transaction_state"
)

// DeadGroup is the state of a group that does not exist.
const DeadGroup = "Dead"

// GroupState is a group as its coordinator describes it to clients.
type GroupState struct {
	ID string `json:"id"`
	// Type is classic, consumer (KIP-848), share (KIP-932) or streams (KIP-1071); "" for an
	// unknown group.
	Type string `json:"type,omitempty"`
	// State is Kafka's, such as Empty, PreparingRebalance, CompletingRebalance and
	// Stable, or Assigning and Reconciling. It is [DeadGroup] for an unknown group, and ""
	// while no coordinator can be reached.
	State string `json:"state"`
	// ProtocolType is "consumer" for a classic group of consumers.
	ProtocolType string `json:"protocol_type,omitempty"`
	// Protocol is the assignor in use.
	Protocol string `json:"protocol,omitempty"`
	// Epoch is the group epoch; classic groups have none.
	Epoch int32 `json:"epoch,omitempty"`
	// Coordinator is the id of the coordinator; -1 if there is none.
	Coordinator int32         `json:"coordinator"`
	Members     []GroupMember `json:"members"` // by their ids
	Offsets     []GroupOffset `json:"offsets"` // by topic and partition
}

// GroupMember is one member of a [GroupState].
type GroupMember struct {
	ID string `json:"id"`
	// InstanceID is the group.instance.id of a static member.
	InstanceID string `json:"instance_id,omitempty"`
	ClientID   string `json:"client_id"`
	Host       string `json:"host"`
	// Epoch is the member epoch; members of classic groups have none.
	Epoch int32 `json:"epoch,omitempty"`
	// Assigned are the partitions assigned to the member, by topic. In streams groups these
	// are the input of its active tasks.
	Assigned map[string][]int32 `json:"assigned"`
	// TimeLeft is set while a rebalance waits for this member. It is the time until the group
	// continues without it. Apache Kafka does not tell this, so there it is always 0.
	TimeLeft time.Duration `json:"time_left_ns,omitempty"`
}

// GroupOffset is a committed offset of a [GroupState].
type GroupOffset struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	Offset      int64  `json:"offset"`
	LeaderEpoch int32  `json:"leader_epoch"` // -1: not given
	Metadata    string `json:"metadata,omitempty"`
}

// Offset is the committed offset of a partition; -1 if there is none.
func (g GroupState) Offset(topic string, partition int32) int64 {
	for _, o := range g.Offsets {
		if o.Topic == topic && o.Partition == partition {
			return o.Offset
		}
	}
	return -1
}

// Owner is the id of the member to which a partition is assigned; "" if there is none.
func (g GroupState) Owner(topic string, partition int32) string {
	for _, m := range g.Members {
		if slices.Contains(m.Assigned[topic], partition) {
			return m.ID
		}
	}
	return ""
}

// Groups are all groups whose coordinators can be reached, sorted by id.
func (c *Cluster) Groups() ([]GroupState, error) {
	if c.isClosed() {
		return nil, ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	list := []GroupState{}
	for _, id := range c.coordinators.groupIDs(ctx) {
		if g := c.coordinators.group(ctx, id); g.State != DeadGroup {
			list = append(list, g)
		}
	}
	return list, nil
}

// Group describes a group. If there is no such group, its state is [DeadGroup].
func (c *Cluster) Group(id string) (GroupState, error) {
	if c.isClosed() {
		return GroupState{}, ErrClosed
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
func DescribeGroup(ctx context.Context, of Ask, coordinator int32, id string) GroupState {
	g := GroupState{ID: id, State: DeadGroup, Coordinator: coordinator, Members: []GroupMember{}, Offsets: []GroupOffset{}}
	if of == nil {
		return g
	}
	for _, describe := range []func(context.Context, Ask) bool{g.classic, g.consumer, g.share, g.streams} {
		if g.State == DeadGroup && !describe(ctx, of) {
			g.State = ""
			return g
		}
	}
	slices.SortFunc(g.Members, func(a, b GroupMember) int { return cmp.Compare(a.ID, b.ID) })
	if !g.committed(ctx, of) {
		g.State = ""
	}
	return g
}

// classic describes a group of the classic protocol; ok is false if the coordinator
// did not answer.
func (g *GroupState) classic(ctx context.Context, of Ask) (ok bool) {
	q := &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{g.ID}}
	resp, ok := ask[*kmsg.DescribeGroupsResponse](ctx, of, q)
	if !ok || resp.Groups[0].ErrorCode != 0 {
		return false
	}
	d := resp.Groups[0]
	g.State = d.State
	if d.State == DeadGroup {
		return true
	}
	g.Type = "classic"
	g.ProtocolType = d.ProtocolType
	g.Protocol = d.Protocol
	for _, m := range d.Members {
		g.Members = append(g.Members, GroupMember{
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

// consumer describes a group of the new protocol. The state stays [DeadGroup] for an
// unknown group; ok is false if the coordinator did not answer.
func (g *GroupState) consumer(ctx context.Context, of Ask) (ok bool) {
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
		g.Members = append(g.Members, GroupMember{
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

// share describes a share group, as consumer does a consumer group.
func (g *GroupState) share(ctx context.Context, of Ask) (ok bool) {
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
		g.Members = append(g.Members, GroupMember{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost, Epoch: m.MemberEpoch, Assigned: byTopic(m.Assignment.TopicPartitions),
		})
	}
	return true
}

// streams describes a group of Kafka Streams, as consumer does a consumer group.
func (g *GroupState) streams(ctx context.Context, of Ask) (ok bool) {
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
		member := GroupMember{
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

// committed adds the committed offsets; ok is false if the coordinator has gone meanwhile.
func (g *GroupState) committed(ctx context.Context, of Ask) (ok bool) {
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
				g.Offsets = append(g.Offsets, GroupOffset{t.Topic, p.Partition, p.Offset, p.LeaderEpoch, deref(p.Metadata)})
			}
		}
	}
	slices.SortFunc(g.Offsets, func(a, b GroupOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return true
}

// unknownState describes a group or a transaction whose State is "".
const unknownState = "unknown, because its coordinator is down or does not respond"

func deref(s *string) string { return *cmp.Or(s, new("")) }

// String describes the group in a few lines.
func (g GroupState) String() string {
	text := fmt.Sprintf("%s: %s", escape.Name(g.ID), cmp.Or(g.State, unknownState))
	for _, word := range []string{g.Type, g.Protocol} {
		if word != "" {
			text += ", " + escape.Name(word)
		}
	}
	if g.Coordinator >= 0 {
		text += fmt.Sprintf(", coordinated by broker %d", g.Coordinator)
	}
	for _, m := range g.Members {
		text += "\n  " + escape.Name(m.ID)
		if m.InstanceID != "" {
			text += " (" + escape.Name(m.InstanceID) + ")"
		}
		if !strings.HasPrefix(m.ID, m.ClientID) { // The ids of the newer protocols are random.
			text += fmt.Sprintf(" of the client %q", m.ClientID)
		}
		for _, topic := range slices.Sorted(maps.Keys(m.Assigned)) {
			text += fmt.Sprintf(" %s%v", escape.Name(topic), m.Assigned[topic])
		}
	}
	for _, m := range g.Members {
		if m.TimeLeft > 0 {
			text += fmt.Sprintf("\n  the group waits for %s of the client %q, for %v more", escape.Name(m.ID), m.ClientID, m.TimeLeft.Round(time.Second))
		}
	}
	for _, o := range g.Offsets {
		text += fmt.Sprintf("\n  %s/%d: %d", o.Topic, o.Partition, o.Offset)
	}
	return text
}
