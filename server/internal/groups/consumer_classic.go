package groups

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// This file handles members of a consumer group that use the classic protocol. They send
// the same requests as in a classic group, but the coordinator computes the assignment.

// joinConsumer handles JoinGroup for a consumer group with members
// (classicGroupJoinToConsumerGroup).
func (s *Shard) joinConsumer(g *modernGroup, j *join) coordinator.Outcome {
	q := j.q
	b := &beat{shard: s, group: g, now: s.ctx.Now(), mayDescribe: j.client.MayDescribe}
	id := q.MemberID
	if id == noMemberID {
		id = newConsumerMemberID()
	}
	if err := b.admit(id, q); err != nil {
		return j.fail(noMemberID, err)
	}
	if q.MemberID == noMemberID && q.InstanceID == nil && j.client.Version >= joinRequiresMemberID {
		return j.fail(id, kerr.MemberIDRequired)
	}
	wants, err := readSubscription(q.Protocols[0].Metadata)
	if err != nil {
		return j.fail(noMemberID, kerr.InconsistentGroupProtocol)
	}
	// A static member with an id must be known; without one it may be new or returned.
	create := q.InstanceID == nil || q.MemberID == noMemberID
	if err := b.enterMember(id, q.InstanceID, create, true); err != nil {
		return j.fail(noMemberID, err)
	}
	b.updated = b.member.withClassic(j.client, q, wants)
	names := b.subscribe()
	regex, err := b.updateRegex()
	if err != nil {
		return j.fail(noMemberID, err)
	}
	changed := names || regex.changed
	b.updateEpoch(changed)
	has := ownedPartitions(wants.OwnedPartitions, s.ctx.Image())
	if old := g.static(q.InstanceID); old != nil && !old.isClassic() && s.downgrades(g, []*modernMember{old}, 1) {
		return s.joinDowngraded(b, j, changed, has)
	}
	if err := b.assign(changed, has); err != nil {
		return j.fail(noMemberID, err)
	}
	return b.joined(j, true)
}

// admit refuses classic members that do not fit into the group.
func (b *beat) admit(id string, q *kmsg.JoinGroupRequest) error {
	if !b.shard.upgradeEnabled() && !b.shard.downgradeEnabled() {
		return refuse(kerr.InconsistentGroupProtocol, "Cannot join the consumer group %s with the classic protocol because the group migration is disabled.", b.group.groupID)
	}
	if err := b.checkSize(id, q.InstanceID); err != nil {
		return err
	}
	if !b.group.supports(q.ProtocolType, q.Protocols) {
		return kerr.InconsistentGroupProtocol
	}
	return nil
}

// joined answers when the records are committed. If the group is still a consumer group,
// the member has to sync in time.
func (b *beat) joined(j *join, consumer bool) coordinator.Outcome {
	s, m, q := b.shard, b.updated, j.q
	resp := &kmsg.JoinGroupResponse{
		MemberID: m.id, Generation: m.epoch, ProtocolType: new(consumerProtocol), Protocol: new(m.classic.protocols[0].Name),
	}
	if consumer && !s.ctx.Scheduled(sessionKey(q.Group, m.id)) {
		// If the commit times out, the join fails, but the new member stays in the group.
		s.scheduleSession(q.Group, m.id, durations.Millis(q.SessionTimeoutMillis))
	}
	return coordinator.Outcome{Records: b.records, Done: func(err error) {
		if err != nil {
			j.fail(noMemberID, err)
			return
		}
		s.ctx.Cancel(consumerJoinKey(q.Group, m.id))
		if consumer {
			s.scheduleSession(q.Group, m.id, durations.Millis(q.SessionTimeoutMillis))
			s.fenceAfter(consumerSyncKey(q.Group, m.id), durations.Millis(q.RebalanceTimeoutMillis), q.Group, m.id, "it did not sync in time", nil)
		}
		j.answer.complete(resp)
	}}
}

// joinDowngraded replaces the last member with the consumer protocol by a classic member.
// The group becomes a classic group, which rebalances if the assignment was outdated.
func (s *Shard) joinDowngraded(b *beat, j *join, changed bool, has assignor.Assignment) coordinator.Outcome {
	g := b.group
	target := g.targetOf.Get()
	rebalance := ""
	if target.epoch < b.epoch {
		rebalance = "the assignment of the consumer group was not up to date"
	} else if err := b.reconcile(target.epoch, g.targetFor(b.updated), changed, has); err != nil {
		return j.fail(noMemberID, err)
	}
	o := b.joined(j, false)
	down := s.downgrade(g, nil, b.updated, rebalance)
	o.Records, o.Applied = append(o.Records, down.Records...), true
	return o
}

// supports reports whether a member has a protocol in common with all classic members.
func (g *modernGroup) supports(protocolType string, protocols []kmsg.JoinGroupRequestProtocol) bool {
	if protocolType != consumerProtocol {
		return false
	}
	members, supported := 0, map[string]int{}
	for _, m := range g.members.All() {
		if m.isClassic() {
			members++
			for _, p := range m.classic.protocols {
				supported[p.Name]++
			}
		}
	}
	return slices.ContainsFunc(protocols, func(p kmsg.JoinGroupRequestProtocol) bool { return supported[p.Name] == members })
}

// withClassic is a copy of the member with the changes of a JoinGroup request.
func (m *modernMember) withClassic(c Client, q *kmsg.JoinGroupRequest, wants *kmsg.ConsumerMemberMetadata) *modernMember {
	u := m.from(c, q.InstanceID, orNil(orEmpty(wants.Rack)), q.RebalanceTimeoutMillis)
	u.topics, u.regex = normalized(wants.Topics), new("")
	u.classic = &classicSide{q.SessionTimeoutMillis, q.Protocols}
	return u
}

// classicMember finds a member that uses the classic protocol.
func (g *modernGroup) classicMember(id string, instanceID *string, generation int32) (*modernMember, error) {
	m, err := g.identify(id, instanceID)
	switch {
	case err != nil:
		return nil, err
	case !m.isClassic():
		return nil, kerr.UnknownMemberID
	case generation != m.epoch:
		return nil, kerr.IllegalGeneration
	}
	return m, nil
}

// syncConsumer handles SyncGroup for a consumer group (classicGroupSyncToConsumerGroup).
func (s *Shard) syncConsumer(g *modernGroup, q *kmsg.SyncGroupRequest, answer *Promise[*kmsg.SyncGroupResponse]) coordinator.Outcome {
	m, err := g.classicMember(q.MemberID, q.InstanceID, q.Generation)
	if err == nil {
		err = s.checkSyncConsumer(g, m, q)
	}
	if err != nil {
		answer.complete(syncError(err))
		return coordinator.Outcome{}
	}
	resp := &kmsg.SyncGroupResponse{ProtocolType: q.ProtocolType, Protocol: q.Protocol}
	resp.MemberAssignment = serializedAssignment(m.assigned.assignment(), m.classic.protocols[0].Metadata, s.ctx.Image())
	return coordinator.Outcome{Done: func(err error) {
		if err != nil {
			answer.complete(syncError(err))
			return
		}
		s.ctx.Cancel(consumerSyncKey(q.Group, m.id))
		s.scheduleSession(q.Group, m.id, durations.Millis(m.classic.sessionMs))
		answer.complete(resp)
	}}
}

func (s *Shard) checkSyncConsumer(g *modernGroup, m *modernMember, q *kmsg.SyncGroupRequest) error {
	if q.ProtocolType != nil && *q.ProtocolType != consumerProtocol ||
		q.Protocol != nil && *q.Protocol != m.classic.protocols[0].Name {
		return kerr.InconsistentGroupProtocol
	}
	if g.targetOf.Get().epoch > m.epoch && m.state != memberUnrevoked {
		s.expectJoin(g, m)
		return kerr.RebalanceInProgress
	}
	return nil
}

// expectJoin fences a member unless it joins again in time after it has learned of a
// rebalance.
func (s *Shard) expectJoin(g *modernGroup, m *modernMember) {
	if key := consumerJoinKey(g.groupID, m.id); !s.ctx.Scheduled(key) {
		s.fenceAfter(key, durations.Millis(m.rebalanceMs), g.groupID, m.id, "it did not join again in time", nil)
	}
}

// heartbeatConsumer handles Heartbeat for a consumer group
// (classicGroupHeartbeatToConsumerGroup).
func (s *Shard) heartbeatConsumer(g *modernGroup, q *kmsg.HeartbeatRequest) error {
	m, err := g.classicMember(q.MemberID, q.InstanceID, q.Generation)
	if err != nil {
		return err
	}
	s.scheduleSession(q.Group, m.id, durations.Millis(m.classic.sessionMs))
	if m.epoch < g.targetOf.Get().epoch || m.state == memberUnrevoked || m.state == memberUnreleased && !g.waits(m) {
		s.expectJoin(g, m)
		return kerr.RebalanceInProgress
	}
	return nil
}

// waits reports whether another member still owns a partition of the member's target
// (waitingOnUnreleasedPartition).
func (g *modernGroup) waits(m *modernMember) bool {
	target, _ := g.target.Get(m.id)
	for id, ps := range target {
		for _, p := range ps {
			if _, has := m.assigned.has(id, p); !has && g.taken(id, p) {
				return true
			}
		}
	}
	return false
}

// leaveConsumer handles LeaveGroup for a consumer group (classicGroupLeaveToConsumerGroup).
// The members may use either protocol.
func (s *Shard) leaveConsumer(g *modernGroup, q *kmsg.LeaveGroupRequest) (*kmsg.LeaveGroupResponse, coordinator.Outcome) {
	var left []*modernMember
	resp := leaveEach(q, func(l *kmsg.LeaveGroupRequestMember) error {
		m, err := g.leaving(l)
		if err == nil && !slices.Contains(left, m) {
			left = append(left, m)
		}
		return err
	})
	return resp, s.fence(g, left...)
}

func (g *modernGroup) leaving(l *kmsg.LeaveGroupRequestMember) (*modernMember, error) {
	if m := g.static(l.InstanceID); m != nil && l.MemberID == noMemberID {
		return m, nil
	}
	return g.identify(l.MemberID, l.InstanceID)
}

// serializedAssignment encodes an assignment for a classic member, in the version of its
// subscription. Deleted topics are left out.
func serializedAssignment(a assignor.Assignment, metadata []byte, image *election.Image) []byte {
	v, _ := versionOf("a subscription", metadata)
	out := kmsg.ConsumerMemberAssignment{Version: v}
	for _, t := range described(a, image).TopicPartitions {
		out.Topics = append(out.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	return out.AppendTo(nil)
}

// ownedPartitions converts the partitions that a classic member reports.
func ownedPartitions(has []kmsg.ConsumerMemberMetadataOwnedPartition, image *election.Image) assignor.Assignment {
	a := assignor.Assignment{}
	for _, p := range has {
		if t := image.Topics.Get(p.Topic); t != nil {
			a[t.ID] = append(a[t.ID], p.Partitions...)
		}
	}
	return a
}

func (s *Shard) upgradeEnabled() bool   { return s.migrates("upgrade") }
func (s *Shard) downgradeEnabled() bool { return s.migrates("downgrade") }

// migrates reports whether group.consumer.migration.policy allows a direction.
func (s *Shard) migrates(direction string) bool {
	policy := strings.ToLower(s.config.Settings.GroupConsumerMigrationPolicy)
	return policy == "bidirectional" || policy == direction
}
