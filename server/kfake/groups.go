package kfake

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/server/cluster"
)

// GroupInfo describes a group.
type GroupInfo struct {
	Group string
	State string
	// Epoch is 0 for a classic group.
	Epoch int32
	// Members are sorted by their ids.
	Members []GroupMember
	// Commits are by topic and partition.
	Commits map[string]map[int32]GroupCommit
}

// GroupCommit is a committed offset.
type GroupCommit struct {
	Offset      int64
	LeaderEpoch int32
	Metadata    string
}

// GroupMember is a member of a group.
type GroupMember struct {
	MemberID         string
	InstanceID       *string
	ClientID         string
	ClientHost       string
	SubscribedTopics []string
	Assignment       map[string][]int32
}

// NumAssigned is the number of the member's partitions.
func (m *GroupMember) NumAssigned() (n int) {
	for _, partitions := range m.Assignment {
		n += len(partitions)
	}
	return n
}

// NumAssigned is the number of all members' partitions.
func (g *GroupInfo) NumAssigned() (n int) {
	for _, m := range g.Members {
		n += m.NumAssigned()
	}
	return n
}

// GroupInfo returns nil for an unknown group, and while its coordinator cannot be reached.
func (c *Cluster) GroupInfo(group string) *GroupInfo {
	g, err := c.cluster.Group(group)
	if err != nil || g.State == "" || g.State == cluster.DeadGroup {
		return nil
	}
	info := &GroupInfo{Group: group, State: g.State, Epoch: g.Epoch, Commits: map[string]map[int32]GroupCommit{}}
	subscribed, _ := c.cluster.Stage().Subscriptions(c.closed, g.Coordinator, g.ID, g.Type) // The coordinator may have crashed meanwhile.
	for _, m := range g.Members {
		member := GroupMember{MemberID: m.ID, ClientID: m.ClientID, ClientHost: m.Host, SubscribedTopics: subscribed[m.ID], Assignment: m.Assigned}
		if m.InstanceID != "" {
			member.InstanceID = &m.InstanceID
		}
		info.Members = append(info.Members, member)
	}
	for _, o := range g.Offsets {
		if info.Commits[o.Topic] == nil {
			info.Commits[o.Topic] = map[int32]GroupCommit{}
		}
		info.Commits[o.Topic][o.Partition] = GroupCommit{o.Offset, o.LeaderEpoch, o.Metadata}
	}
	return info
}

// WaitGroupInfo waits until fn accepts the group, which is nil while it is unknown.
func (c *Cluster) WaitGroupInfo(ctx context.Context, group string, fn func(*GroupInfo) bool) (*GroupInfo, error) {
	var g *GroupInfo
	err := c.wait(ctx, func() bool {
		g = c.GroupInfo(group)
		return fn(g)
	})
	return g, err
}

// WaitGroupStable waits until the group is stable with this many members, or with any number for -1.
func (c *Cluster) WaitGroupStable(ctx context.Context, group string, members int) (*GroupInfo, error) {
	return c.WaitGroupInfo(ctx, group, func(g *GroupInfo) bool {
		return g != nil && g.State == "Stable" && (members < 0 || len(g.Members) == members)
	})
}

// SetGroupConfigs sets configs of a group, which need not exist. It panics if Kafka would refuse them.
func (c *Cluster) SetGroupConfigs(group string, configs map[string]string) {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group}
	for name, value := range configs {
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value})
	}
	q := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}}
	answer, err := ask[*kmsg.IncrementalAlterConfigsResponse](c, q)
	if err == nil {
		err = refusal(answer.Resources[0].ErrorCode, answer.Resources[0].ErrorMessage)
	}
	c.must(err)
	c.must(c.cluster.Stage().Propagate())
}

// refusal is the error of an answer, with the broker's message.
func refusal(code int16, message *string) error {
	if code == 0 || message == nil {
		return errorcode.Err(code)
	}
	return errors.Join(errorcode.Err(code), errors.New(*message))
}
