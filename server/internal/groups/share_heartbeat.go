package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// CheckShareHeartbeat refuses heartbeats that are invalid for every share group
// (throwIfShareGroupHeartbeatRequestIsInvalid): INVALID_REQUEST.
func CheckShareHeartbeat(q *kmsg.ShareGroupHeartbeatRequest) error {
	return firstBroken([]rule{
		{blank(&q.MemberID), "MemberId can't be empty."},
		{blank(&q.GroupID), "GroupId can't be empty."},
		{blank(q.RackID), "RackId can't be empty."},
		{q.MemberEpoch == joinEpoch && len(q.SubscribedTopicNames) == 0, "SubscribedTopicNames must be set in first request."},
		{q.MemberEpoch < leaveEpoch, "MemberEpoch is invalid."},
	})
}

// ShareGroupHeartbeat lets a member join, stay, or leave
// (GroupMetadataManager.shareGroupHeartbeat). The caller sends the initialization, if
// any, to the share coordinator and reports the result with [Shard.SharesInitialized].
func (s *Shard) ShareGroupHeartbeat(
	c Client, q *kmsg.ShareGroupHeartbeatRequest,
) (*kmsg.ShareGroupHeartbeatResponse, *ShareInitialization, coordinator.Outcome, error) {
	b := &beat{shard: s, now: s.ctx.Now()}
	if err := b.enterShare(q); err != nil {
		return nil, nil, coordinator.Outcome{}, err
	}
	resp := q.ResponseKind().(*kmsg.ShareGroupHeartbeatResponse)
	if q.MemberEpoch == leaveEpoch {
		resp.MemberID, resp.MemberEpoch = &q.MemberID, leaveEpoch
		return resp, nil, s.fence(b.group, b.member), nil
	}
	b.updated = b.member.from(c, nil, q.RackID, -1)
	if q.SubscribedTopicNames != nil {
		b.updated.topics = normalized(q.SubscribedTopicNames)
	}
	names := b.subscribe()
	b.updateEpoch(names || b.group.epoch.Get() <= b.group.targetOf.Get().epoch && b.unassigned())
	if err := b.assignShares(); err != nil {
		return nil, nil, coordinator.Outcome{}, err
	}
	timers := s.timers(b.group)
	s.scheduleSession(q.GroupID, q.MemberID, timers.session)
	resp.MemberID, resp.MemberEpoch = &b.updated.id, b.updated.epoch
	resp.HeartbeatIntervalMillis = durations.Millis32(timers.heartbeat)
	if q.MemberEpoch == joinEpoch || q.SubscribedTopicNames != nil || !b.member.assigned.equal(b.updated.assigned) {
		resp.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{}
		assigned := b.updated.assigned.assignment()
		for _, id := range assigned.Topics() {
			t := kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{TopicID: id, Partitions: assigned[id]}
			resp.Assignment.TopicPartitions = append(resp.Assignment.TopicPartitions, t)
		}
	}
	wanted := b.initialize()
	return resp, wanted, coordinator.Outcome{Records: b.records}, nil
}

// enterShare finds the group and the member, or creates them.
func (b *beat) enterShare(q *kmsg.ShareGroupHeartbeatRequest) (err error) {
	joins := q.MemberEpoch == joinEpoch
	if _, ok := b.shard.groups.Get(q.GroupID); !ok && joins {
		b.group = b.shard.newModern(q.GroupID, share)
	} else if b.group, err = b.shard.modern(q.GroupID, share, timeline.Latest); err != nil {
		return err
	}
	if q.MemberEpoch == leaveEpoch {
		return b.enterMember(q.MemberID, nil, false, false)
	}
	if err := b.checkSize(q.MemberID, nil); err != nil {
		return err
	}
	if err := b.enterMember(q.MemberID, nil, joins, false); err != nil {
		return err
	}
	return b.checkEpoch(q.MemberEpoch, nil)
}

// assignable are the initialized partitions of the subscribed topics: only these may be
// assigned. There are none in consumer groups.
func (b *beat) assignable() map[log.TopicID][]int32 {
	found := map[log.TopicID][]int32{}
	initialized := b.group.states.Get().initialized
	if len(initialized) == 0 {
		return found
	}
	for _, name := range b.group.view(b.updated).topics() {
		if t := b.shard.ctx.Image().Topics.Get(name); t != nil && len(initialized[t.ID].partitions) > 0 {
			found[t.ID] = initialized[t.ID].partitions
		}
	}
	return found
}

// unassigned reports whether an assignable partition is in no member's target
// (initializedAssignmentPending).
func (b *beat) unassigned() bool {
	for id, ps := range b.assignable() {
		var targets []int32
		for _, a := range b.group.target.All() {
			targets = append(targets, a[id]...)
		}
		if slices.ContainsFunc(ps, func(p int32) bool { return !slices.Contains(targets, p) }) {
			return true
		}
	}
	return false
}

// assignShares brings the target assignment up to date and gives the member its part. While the next
// assignment must wait, the target can still have topics that the member has left.
func (b *beat) assignShares() error {
	epoch, target, err := b.updateTarget()
	if err != nil {
		return err
	}
	subscribed := b.group.view(b.updated).topicIDs(b.updated, b.shard.ctx.Image())
	assigned := allAt(target, 0)
	for id := range target {
		if _, ok := subscribed[id]; !ok {
			delete(assigned, id)
		}
	}
	if epoch != b.updated.epoch || !assigned.equal(b.updated.assigned) {
		b.updated = b.updated.moved(epoch, memberStable, assigned, owned{})
		b.add(b.group.currentRecord(b.updated))
	}
	return nil
}
