package groups

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// replayClassic applies a record of type 2, which holds a group's last complete generation.
func (s *Shard) replayClassic(r coordinator.Record) error {
	key := kmsg.NewGroupMetadataKey()
	if err := unreadable("group metadata key", key.ReadFrom(r.Key)); err != nil {
		return err
	}
	if r.Value == nil {
		s.groups.Delete(key.Group)
		return nil
	}
	v := kmsg.NewGroupMetadataValue()
	if err := readVersioned("group metadata value", r.Value, newestGroupMetadataValue, v.ReadFrom); err != nil {
		return err
	}
	g := newClassicGroup(key.Group, s.ctx.Now)
	g.protocolType, g.protocolName, g.generation, g.since = v.ProtocolType, v.Protocol, v.Generation, v.CurrentStateTimestamp
	g.leader = orEmpty(v.Leader)
	if len(v.Members) > 0 {
		g.current = stateStable
	}
	for i := range v.Members {
		m := loadedMember(&v, &v.Members[i])
		if m.instanceID != nil && g.static[*m.instanceID] != "" || g.members[m.id] != nil {
			return fmt.Errorf("%w: group metadata value: duplicate member in group %s", ErrRecord, key.Group)
		}
		g.add(m, nil)
	}
	g.replaceMissingLeader()
	g.topics = g.subscriptions()
	s.groups.Set(key.Group, g)
	return nil
}

func loadedMember(g *kmsg.GroupMetadataValue, v *kmsg.GroupMetadataValueMember) *classicMember {
	m := &classicMember{
		id: v.MemberID, instanceID: v.InstanceID, clientID: v.ClientID, clientHost: v.ClientHost,
		rebalanceMs: v.RebalanceTimeoutMillis, sessionMs: v.SessionTimeoutMillis,
		protocolType: g.ProtocolType, assignment: v.Assignment,
		protocols: []kmsg.JoinGroupRequestProtocol{{Name: orEmpty(g.Protocol), Metadata: v.Subscription}},
	}
	if m.rebalanceMs < 0 {
		m.rebalanceMs = m.sessionMs
	}
	return m
}

// loaded gives every member a whole session. A group that exceeds the current size limit
// rebalances.
func (g *classicGroup) loaded(s *Shard) {
	for _, m := range g.all() {
		s.renew(g, m)
	}
	s.reviewAssignment(g)
	if len(g.members) > int(s.config.Settings.GroupMaxSize) {
		s.rebalance(g, "the group is too large")
	}
}

// unloaded answers waiting requests, so that clients look for the new coordinator.
func (g *classicGroup) unloaded() {
	g.enter(stateDead)
	for _, m := range g.all() {
		g.answerJoin(m, joinError(m.id, kerr.NotCoordinator))
		m.answerSync(syncError(kerr.NotCoordinator))
	}
}
