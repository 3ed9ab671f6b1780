package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/escape"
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
	// while no coordinator can be reached, or in a list if the cluster denies access to the group.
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

// unknownState describes a group or a transaction whose State is "".
const unknownState = "unknown, because its coordinator is down, does not respond or denies access"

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
