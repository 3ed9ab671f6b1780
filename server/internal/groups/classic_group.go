package groups

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// classicState is a classic group's state (ClassicGroupState).
type classicState string

const (
	stateEmpty      classicState = "Empty"
	statePreparing  classicState = "PreparingRebalance"
	stateCompleting classicState = "CompletingRebalance"
	stateStable     classicState = "Stable"
	stateDead       classicState = "Dead" // of unknown and unloaded groups, which get no requests
)

// consumerProtocol is the protocol type of consumers. The coordinator can read their
// metadata.
const consumerProtocol = "consumer"

// classicGroup is a group of the classic protocol (ClassicGroup). It is changed in place.
// Only the state at the leader's last SyncGroup is persisted; the rest is lost with the
// coordinator.
type classicGroup struct {
	groupID string
	// now is the shard's clock.
	now func() time.Time

	current  classicState
	previous classicState
	// since is the time of the last change of the state (Unix ms), -1 if unknown.
	since int64

	protocolType string  // "" before the first member, and in groups that only commit
	protocolName *string // of the generation; nil before the first, and in an empty group
	generation   int32
	leader       string // member id, or ""

	members map[string]*classicMember
	order   []string          // member ids in the order of joining
	static  map[string]string // member ids by instance id
	// pending are ids sent with MEMBER_ID_REQUIRED and not used yet.
	pending map[string]struct{}
	// joining counts the members that wait in JoinGroup.
	joining int
	// supported counts the members that support each protocol.
	supported map[string]int
	// unsynced are the members that have not sent SyncGroup for this generation.
	unsynced map[string]struct{}
	// storing is the generation whose assignment is being persisted, or 0.
	storing int32
	// topics are the subscribed topics; nil if unknown.
	topics  map[string]struct{}
	unowned unownedTopics
	// grown is set when members join during the initial delay.
	grown bool
}

func newClassicGroup(id string, now func() time.Time) *classicGroup {
	return &classicGroup{
		groupID: id, now: now, current: stateEmpty, previous: stateDead, since: now().UnixMilli(),
		members: map[string]*classicMember{}, static: map[string]string{}, pending: map[string]struct{}{},
		supported: map[string]int{}, unsynced: map[string]struct{}{},
	}
}

func (g *classicGroup) id() string         { return g.groupID }
func (g *classicGroup) kind() kind         { return classic }
func (g *classicGroup) state(int64) string { return string(g.current) }
func (g *classicGroup) protocol() string   { return g.protocolType }
func (g *classicGroup) empty() bool        { return g.in(stateEmpty) }

func (g *classicGroup) in(states ...classicState) bool { return slices.Contains(states, g.current) }

// all returns the members in the order of joining.
func (g *classicGroup) all() []*classicMember {
	all := make([]*classicMember, 0, len(g.order))
	for _, id := range g.order {
		all = append(all, g.members[id])
	}
	return all
}

// enter changes the state.
func (g *classicGroup) enter(next classicState) {
	g.previous, g.current = g.current, next
	g.since = g.now().UnixMilli()
}

// add adds a member. If p is not nil, the member waits for the rebalance.
func (g *classicGroup) add(m *classicMember, p *Promise[*kmsg.JoinGroupResponse]) {
	if m.instanceID != nil {
		g.static[*m.instanceID] = m.id
	}
	if len(g.members) == 0 {
		g.protocolType = m.protocolType
	}
	g.leader = cmp.Or(g.leader, m.id)
	g.members[m.id] = m
	g.order = append(g.order, m.id)
	g.count(m, 1)
	g.await(m, p)
	delete(g.pending, m.id)
}

// count adds n to the count of each protocol that the member supports.
func (g *classicGroup) count(m *classicMember, n int) {
	for i, p := range m.protocols {
		if m.protocolIndex(p.Name) < i {
			continue // a duplicate
		}
		if g.supported[p.Name] += n; g.supported[p.Name] == 0 {
			delete(g.supported, p.Name)
		}
	}
}

// await sets the JoinGroup request that the member waits in; nil means none. An earlier
// request that still waits has been abandoned by its client. It is answered, whereas Kafka
// leaves it until the connection closes.
func (g *classicGroup) await(m *classicMember, p *Promise[*kmsg.JoinGroupResponse]) {
	if m.join == nil && p != nil {
		g.joining++
	} else if m.join != nil && p == nil {
		g.joining--
	}
	if m.join != nil && m.join != p {
		m.join.complete(joinError(m.id, kerr.RebalanceInProgress))
	}
	m.join = p
}

// remove removes a member or a pending id.
func (g *classicGroup) remove(id string) {
	if m := g.members[id]; m != nil {
		delete(g.members, id)
		g.order = slices.DeleteFunc(g.order, func(o string) bool { return o == id })
		g.count(m, -1)
		g.await(m, nil)
		m.answerSync(syncError(kerr.UnknownMemberID))
		if m.instanceID != nil {
			delete(g.static, *m.instanceID)
		}
	}
	g.replaceMissingLeader()
	delete(g.pending, id)
	delete(g.unsynced, id)
}

// replaceMissingLeader lets the oldest member lead if the leader is no member.
func (g *classicGroup) replaceMissingLeader() {
	if len(g.order) == 0 {
		g.leader = ""
	} else if g.members[g.leader] == nil {
		g.leader = g.order[0]
	}
}

// electJoined makes sure that the leader has rejoined (maybeElectNewJoinedLeader). It
// returns false if no member has.
func (g *classicGroup) electJoined() bool {
	if l := g.members[g.leader]; l != nil && l.join != nil {
		return true
	}
	for _, m := range g.all() {
		if m.join != nil {
			g.leader = m.id
			return true
		}
	}
	return false
}

// replace gives a static member a new id (replaceStaticMember). Requests that wait with the
// old one are fenced.
func (g *classicGroup) replace(instanceID, oldID, newID string) *classicMember {
	old := g.members[oldID]
	g.answerJoin(old, joinError(oldID, kerr.FencedInstanceID))
	old.answerSync(syncError(kerr.FencedInstanceID))
	m := *old
	m.id, m.isNew = newID, false
	delete(g.members, oldID)
	g.members[newID] = &m
	g.order[slices.Index(g.order, oldID)] = newID
	if g.leader == oldID {
		g.leader = newID
	}
	g.static[instanceID] = newID
	return &m
}

// allJoined reports whether all members wait in JoinGroup.
func (g *classicGroup) allJoined() bool {
	return len(g.members) == g.joining && len(g.pending) == 0
}

// rebalanceTimeout is the longest one of the members.
func (g *classicGroup) rebalanceTimeout() time.Duration {
	longest := int32(0)
	for _, m := range g.members {
		longest = max(longest, m.rebalanceMs)
	}
	return durations.Millis(longest)
}

// checkMember is validateMember: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID.
func (g *classicGroup) checkMember(id string, instanceID *string) error {
	if instanceID != nil {
		switch known, ok := g.static[*instanceID]; {
		case !ok:
			return kerr.UnknownMemberID
		case known != id:
			return kerr.FencedInstanceID
		}
	}
	if g.members[id] == nil {
		return kerr.UnknownMemberID
	}
	return nil
}

// checkGeneration is checkMember for a request with a generation: also ILLEGAL_GENERATION.
func (g *classicGroup) checkGeneration(id string, instanceID *string, generation int32) error {
	err := g.checkMember(id, instanceID)
	if err == nil && generation != g.generation {
		return kerr.IllegalGeneration
	}
	return err
}

// supports reports whether a member with these protocols may join.
func (g *classicGroup) supports(protocolType string, protocols []kmsg.JoinGroupRequestProtocol) bool {
	if g.in(stateEmpty) {
		return protocolType != "" && len(protocols) > 0
	}
	return g.protocolType == protocolType && slices.ContainsFunc(protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		return g.supported[p.Name] == len(g.members)
	})
}

// selectProtocol returns the protocol with the most votes. Each member votes for its first
// protocol that all members support. In a tie the protocol that got a vote first wins.
func (g *classicGroup) selectProtocol() string {
	votes := map[string]int{}
	voted := []string{""} // the result without members
	for _, m := range g.all() {
		v := m.vote(func(name string) bool { return g.supported[name] == len(g.members) })
		if votes[v]++; votes[v] == 1 {
			voted = append(voted, v)
		}
	}
	return slices.MaxFunc(voted, func(a, b string) int { return cmp.Compare(votes[a], votes[b]) })
}

// update applies the JoinGroup request of a member that joins again.
func (g *classicGroup) update(m *classicMember, q *kmsg.JoinGroupRequest, p *Promise[*kmsg.JoinGroupResponse]) {
	g.setProtocols(m, q.Protocols)
	m.rebalanceMs, m.sessionMs = q.RebalanceTimeoutMillis, q.SessionTimeoutMillis
	g.await(m, p)
}

func (g *classicGroup) setProtocols(m *classicMember, protocols []kmsg.JoinGroupRequestProtocol) {
	g.count(m, -1)
	m.protocols = protocols
	g.count(m, 1)
}

// answerJoin answers the member's JoinGroup request, if one waits.
func (g *classicGroup) answerJoin(m *classicMember, resp *kmsg.JoinGroupResponse) {
	if m.join == nil {
		return
	}
	m.join.complete(resp)
	g.await(m, nil)
}

// nextGeneration starts a generation with the current members.
func (g *classicGroup) nextGeneration() {
	g.generation++
	g.protocolName = nil
	next := stateEmpty
	if len(g.members) > 0 {
		g.protocolName, next = new(g.selectProtocol()), stateCompleting
	}
	g.topics = g.subscriptions()
	g.enter(next)
	clear(g.unsynced)
}

// joinedWithMembers is joined, but the leader also gets the members.
func (g *classicGroup) joinedWithMembers(to *classicMember) *kmsg.JoinGroupResponse {
	resp := g.joined(to)
	if to.id == g.leader {
		for _, m := range g.all() {
			resp.Members = append(resp.Members, kmsg.JoinGroupResponseMember{
				MemberID: m.id, InstanceID: m.instanceID, ProtocolMetadata: m.metadata(orEmpty(g.protocolName)),
			})
		}
	}
	return resp
}

// assignments returns the assignments by member id.
func (g *classicGroup) assignments() map[string][]byte {
	a := map[string][]byte{}
	for id, m := range g.members {
		a[id] = m.assignment
	}
	return a
}

// subscriptions returns the topics that the members are subscribed to, nil if unknown
// (computeSubscribedTopics).
func (g *classicGroup) subscriptions() map[string]struct{} {
	if g.protocolType != consumerProtocol || len(g.members) > 0 && g.protocolName == nil {
		return nil
	}
	topics := map[string]struct{}{}
	for _, m := range g.members {
		subscribed, err := subscribedTopics(m.metadata(*g.protocolName))
		if err != nil {
			return nil
		}
		for _, t := range subscribed {
			topics[t] = struct{}{}
		}
	}
	return topics
}

func (g *classicGroup) subscribed(topic string) bool {
	if g.topics == nil {
		return g.protocolType == consumerProtocol
	}
	_, ok := g.topics[topic]
	return ok
}

func (g *classicGroup) tombstones(to []coordinator.Record) []coordinator.Record {
	return append(to, tombstone(groupMetadata, g.groupID))
}

func (g *classicGroup) cancelTimers(*Shard) {}
