package groups

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// Member epochs with a special meaning (ConsumerGroupHeartbeatRequest).
const (
	joinEpoch        = 0
	leaveEpoch       = -1
	leaveStaticEpoch = -2
)

// memberState is how far a member is with its target assignment (MemberState).
type memberState int8

const (
	// memberStable: the member owns all of its target.
	memberStable memberState = 0
	// memberUnrevoked: the member has to revoke partitions first.
	memberUnrevoked memberState = 1
	// memberUnreleased: other members still own partitions of its target.
	memberUnreleased memberState = 2
)

// owned are partitions and the epochs in which they were assigned (KIP-1251). It is
// shared and never changed. No topic has an empty map.
type owned map[log.TopicID]map[int32]int32

// has is the assignment epoch of a partition.
func (o owned) has(id log.TopicID, partition int32) (epoch int32, ok bool) {
	epoch, ok = o[id][partition]
	return epoch, ok
}

func (o owned) equal(other owned) bool {
	return maps.EqualFunc(o, other, maps.Equal)
}

// assignment leaves the epochs out.
func (o owned) assignment() assignor.Assignment {
	a := assignor.Assignment{}
	for id, ps := range o {
		a[id] = slices.Sorted(maps.Keys(ps))
	}
	return a
}

// allAt are the partitions of an assignment, all assigned in one epoch.
func allAt(a assignor.Assignment, epoch int32) owned {
	o := owned{}
	for id, ps := range a {
		o[id] = make(map[int32]int32, len(ps))
		for _, p := range ps {
			o[id][p] = epoch
		}
	}
	return o
}

// modernMember is a member of a consumer, share or streams group (ModernGroupMember).
// Members in a group are shared and never changed.
type modernMember struct {
	id                   string
	epoch, previousEpoch int32
	rackID               *string
	clientID, clientHost string
	topics               []string // subscribed to by name; normalized
	assigned             owned    // in share groups the epochs are 0

	// Members of share groups have none of the rest.
	state       memberState
	instanceID  *string
	rebalanceMs int32 // -1 until it is known
	revoking    owned // partitions pending revocation
	// client is set in streams groups.
	client streamsClient

	// The rest is for consumer groups only.
	regex    *string // subscribed to; "" and nil are the same
	assignor *string // the server assignor that the member prefers
	// classic is set for a member that uses the classic protocol.
	classic *classicSide
}

// classicSide is what is stored of a member that uses the classic protocol
// (ClassicMemberMetadata).
type classicSide struct {
	sessionMs int32
	protocols []kmsg.JoinGroupRequestProtocol // its assignors and subscriptions
}

func newMember(id string) *modernMember {
	return &modernMember{id: id, previousEpoch: -1, rebalanceMs: -1, regex: new(""), assigned: owned{}, revoking: owned{}}
}

// isClassic reports whether the member uses the classic protocol.
func (m *modernMember) isClassic() bool { return m.classic != nil }

// reconciled reports whether the member has reached the target of an epoch.
func (m *modernMember) reconciled(epoch int32) bool {
	return m.state == memberStable && m.epoch == epoch
}

// owns reports whether the member owns a partition, or still has to revoke it, and since
// which epoch.
func (m *modernMember) owns(id log.TopicID, partition int32) (since int32, ok bool) {
	if since, ok = m.assigned.has(id, partition); ok {
		return since, true
	}
	return m.revoking.has(id, partition)
}

// moved is a copy of the member in another epoch and state.
func (m *modernMember) moved(epoch int32, state memberState, assigned, revoking owned) *modernMember {
	c := *m
	c.epoch, c.previousEpoch = epoch, m.epoch
	c.state, c.assigned, c.revoking = state, assigned, revoking
	return &c
}

// subscribedRegex is the member's regular expression, "" for none.
func (m *modernMember) subscribedRegex() string { return orEmpty(m.regex) }

func (m *modernMember) equal(o *modernMember) bool {
	return m.id == o.id && m.epoch == o.epoch && m.previousEpoch == o.previousEpoch && m.state == o.state &&
		same(m.instanceID, o.instanceID) && same(m.rackID, o.rackID) && m.rebalanceMs == o.rebalanceMs &&
		m.assigned.equal(o.assigned) && m.revoking.equal(o.revoking) && m.sameClient(o)
}

// sameClient reports whether both have the same client, with the same subscriptions.
func (m *modernMember) sameClient(o *modernMember) bool {
	return m.clientID == o.clientID && m.clientHost == o.clientHost && m.client.equal(o.client) && m.classic.equal(o.classic) &&
		slices.Equal(m.topics, o.topics) && same(m.regex, o.regex) && same(m.assignor, o.assignor)
}

func (c *classicSide) equal(o *classicSide) bool {
	if c == nil || o == nil {
		return c == o
	}
	return c.sessionMs == o.sessionMs && sameProtocols(c.protocols, o.protocols)
}

// same compares two optional values.
func same[T comparable](a, b *T) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

// normalized returns a sorted copy without duplicates.
func normalized[T cmp.Ordered](list []T) []T {
	list = slices.Clone(list)
	slices.Sort(list)
	return slices.Compact(list)
}

// targetMetadata is the group epoch of a target assignment (TargetAssignmentMetadata).
type targetMetadata struct {
	epoch     int32
	timestamp int64 // of the computation, Unix ms; 0 means that the next one may come at once
}

// resolvedRegex are the topics that a regular expression matches
// (ResolvedRegularExpression).
type resolvedRegex struct {
	topics    []string // normalized
	version   int64    // of the metadata
	timestamp int64    // Unix ms
}
