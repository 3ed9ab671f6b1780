package groups

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// leaveConsumerGroup removes a member, or notes that a static member has left for a while
// (GroupMetadataManager.consumerGroupLeave).
func (s *Shard) leaveConsumerGroup(
	q *kmsg.ConsumerGroupHeartbeatRequest,
) (*kmsg.ConsumerGroupHeartbeatResponse, coordinator.Outcome, error) {
	resp := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	resp.MemberID, resp.MemberEpoch = &q.MemberID, q.MemberEpoch
	o, err := s.leaveModern(consumer, q.Group, q.MemberID, q.InstanceID, q.MemberEpoch)
	return resp, o, err
}

// leaveModern removes a member of a consumer or streams group, or notes that a static member has left
// for a while.
func (s *Shard) leaveModern(k kind, group, member string, instanceID *string, epoch int32) (coordinator.Outcome, error) {
	g, err := s.modern(group, k, timeline.Latest)
	if err != nil {
		return coordinator.Outcome{}, err
	}
	m, err := g.identify(member, instanceID)
	if err != nil {
		return coordinator.Outcome{}, err
	}
	if instanceID != nil && epoch == leaveStaticEpoch {
		return coordinator.Outcome{Records: []coordinator.Record{g.currentRecord(m.away())}}, nil
	}
	return s.fence(g, m), nil
}

// away is a static member that has left for a while: it keeps its partitions, but its
// commits are refused.
func (m *modernMember) away() *modernMember {
	a := *m
	a.epoch, a.revoking, a.assigned = leaveStaticEpoch, owned{}, allAt(m.assigned.assignment(), 0)
	return &a
}

// fence removes members and gives the group a new epoch; the other members learn of it
// with their next heartbeats. A consumer group with only classic members left becomes a
// classic group (consumerGroupFenceMembers, shareGroupFenceMember).
func (s *Shard) fence(g *modernGroup, members ...*modernMember) coordinator.Outcome {
	if len(members) == 0 {
		return coordinator.Outcome{}
	}
	if s.downgrades(g, members, 0) {
		return s.downgrade(g, members, nil, "members left")
	}
	b := &beat{shard: s, group: g}
	for _, m := range members {
		b.remove(m.id)
	}
	left := g.view(nil, members...)
	for _, r := range sortedKeys(g.regexes) {
		if left.subscribers()[r] == 0 {
			b.add(tombstone(consumerRegex, g.groupID, r))
		}
	}
	epoch := g.epoch.Get() + 1
	m := g.metadata.Get()
	if g.kind() != streams {
		m.hash = metadataHash(left.topics(), s.ctx.Image())
	}
	b.add(s.newEpoch(g, epoch, m))
	g.app.left(members, len(left.members) == 0)
	if len(left.members) == 0 {
		// An empty group needs no assignment, and the next one may come at once.
		b.add(g.targetRecord(targetMetadata{epoch: epoch}))
	}
	// Timers end only after the write. If that fails, the members are back, and their timers remove them later.
	return coordinator.Outcome{Records: b.records, Done: func(err error) {
		for _, m := range members {
			if _, rejoined := s.findMember(g.groupID, m.id); err == nil && rejoined == nil {
				s.cancelMember(g.groupID, m.id)
			}
		}
	}}
}

// findMember returns a member of a consumer, share or streams group, and that group. The member is nil if it is unknown.
func (s *Shard) findMember(group, member string) (*modernGroup, *modernMember) {
	known, _ := s.groups.Get(group)
	g := modern(known)
	if g == nil {
		return nil, nil
	}
	m, _ := g.members.Get(member)
	return g, m
}

// remove adds the tombstones of one member.
func (b *beat) remove(member string) {
	g := b.group
	b.add(tombstone(g.types.current, g.groupID, member),
		tombstone(g.types.targetMember, g.groupID, member),
		tombstone(g.types.member, g.groupID, member))
}

// replace puts a static member in the place of another (replaceMember). The timers of
// the old one keep running, because the request may still be refused.
func (b *beat) replace(old, m *modernMember) {
	g := b.group
	b.remove(old.id)
	target, _ := g.target.Get(old.id)
	b.add(g.memberRecord(m), g.targetMemberRecord(m.id, target), g.currentRecord(m))
}

// Keys of members' timers. Names are quoted: they may contain any character.
func timerKey(what string, names ...string) string { return fmt.Sprintf("member-%s-%q", what, names) }

func sessionKey(group, member string) string      { return timerKey("session", group, member) }
func rebalanceKey(group, member string) string    { return timerKey("rebalance", group, member) }
func consumerJoinKey(group, member string) string { return timerKey("join", group, member) }
func consumerSyncKey(group, member string) string { return timerKey("sync", group, member) }

// cancelMember cancels a member's timers.
func (s *Shard) cancelMember(group, member string) {
	for _, key := range []func(group, member string) string{sessionKey, rebalanceKey, consumerJoinKey, consumerSyncKey} {
		s.ctx.Cancel(key(group, member))
	}
}

func (g *modernGroup) cancelTimers(s *Shard) {
	for id := range g.members.All() {
		s.cancelMember(g.groupID, id)
	}
	s.ctx.Cancel(regexKey(g.groupID))
	s.ctx.Cancel(firstRebalanceKey(g.groupID))
	delete(s.asked, g.groupID)
}

// loaded gives every member a whole session, and those that have partitions to revoke
// the whole time for it.
func (g *modernGroup) loaded(s *Shard) {
	if !g.empty() {
		s.explainModernLater(g)
	}
	session := s.timers(g).session
	for id, m := range g.members.All() {
		s.scheduleSession(g.groupID, id, session)
		if m.state == memberUnrevoked {
			s.scheduleRebalance(g.groupID, m)
		}
	}
}

// scheduleSession fences a member unless it sends another heartbeat in time.
func (s *Shard) scheduleSession(group, member string, d time.Duration) {
	s.fenceAfter(sessionKey(group, member), d, group, member, "its session has timed out", nil)
}

// scheduleRebalance fences a member unless it revokes its partitions in time. The timer is not cancelled when the member
// reports that, because the write may fail.
func (s *Shard) scheduleRebalance(group string, m *modernMember) {
	stillRevokes := func(now *modernMember) bool { return now.epoch == m.epoch && now.state == memberUnrevoked }
	s.fenceAfter(rebalanceKey(group, m.id), durations.Millis(m.rebalanceMs), group, m.id, "it did not revoke its partitions in time", stillRevokes)
}

// fenceAfter fences a member after d if it is still in the group and the condition, which
// may be nil, holds.
func (s *Shard) fenceAfter(key string, d time.Duration, group, member, why string, condition func(*modernMember) bool) {
	s.ctx.ScheduleRetried(key, d, func() (coordinator.Outcome, error) {
		g, m := s.findMember(group, member)
		if m == nil || condition != nil && !condition(m) {
			return coordinator.Outcome{}, nil
		}
		s.ctx.Logger().Info("member fenced", "group", group, "member", member, "reason", why)
		return s.fence(g, m), nil
	})
}
