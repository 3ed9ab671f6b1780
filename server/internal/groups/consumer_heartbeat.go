package groups

import (
	"cmp"
	"encoding/base64"
	"uuid"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// ConsumerGroupHeartbeat lets a member join, report its partitions, or leave
// (GroupMetadataManager.consumerGroupHeartbeat). The request has passed
// [CheckConsumerHeartbeat].
func (s *Shard) ConsumerGroupHeartbeat(
	c Client, q *kmsg.ConsumerGroupHeartbeatRequest,
) (*kmsg.ConsumerGroupHeartbeatResponse, coordinator.Outcome, error) {
	if q.MemberEpoch == leaveEpoch || q.MemberEpoch == leaveStaticEpoch {
		return s.leaveConsumerGroup(q)
	}
	b := &beat{shard: s, now: s.ctx.Now(), mayDescribe: c.MayDescribe}
	if err := b.enter(q); err != nil {
		return nil, coordinator.Outcome{}, err
	}
	b.updated = b.member.with(c, q)
	names := b.subscribe()
	regex, err := b.updateRegex()
	if err != nil {
		return nil, coordinator.Outcome{}, err
	}
	b.updateEpoch(names || regex.resolved || b.assignorChanged())
	if err := b.assign(names || regex.changed, ownedBy(q)); err != nil {
		return nil, coordinator.Outcome{}, err
	}
	return b.respond(q), coordinator.Outcome{Records: b.records}, nil
}

// respond renews the member's session. The response has the assignment if it has changed or
// the heartbeat was a full one.
func (b *beat) respond(q *kmsg.ConsumerGroupHeartbeatRequest) *kmsg.ConsumerGroupHeartbeatResponse {
	timers := b.shard.timers(b.group)
	b.shard.scheduleSession(q.Group, b.updated.id, timers.session)
	resp := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	resp.MemberID, resp.MemberEpoch = &b.updated.id, b.updated.epoch
	resp.HeartbeatIntervalMillis = durations.Millis32(timers.heartbeat)
	full := q.RebalanceTimeoutMillis != -1 && (q.SubscribedTopicNames != nil || q.SubscribedTopicRegex != nil) && q.Topics != nil
	if q.MemberEpoch != joinEpoch && !full && b.member.assigned.equal(b.updated.assigned) {
		return resp
	}
	resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{}
	assigned := b.updated.assigned.assignment()
	for _, id := range assigned.Topics() {
		t := kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: id, Partitions: assigned[id]}
		resp.Assignment.Topics = append(resp.Assignment.Topics, t)
	}
	return resp
}

// enter finds the group and the member, or creates them.
func (b *beat) enter(q *kmsg.ConsumerGroupHeartbeatRequest) error {
	joins := q.MemberEpoch == joinEpoch
	if err := b.enterGroup(q.Group, consumer, joins); err != nil {
		return err
	}
	if err := b.checkSize(q.MemberID, q.InstanceID); err != nil {
		return err
	}
	id := q.MemberID
	if id == "" {
		id = newConsumerMemberID()
	}
	if err := b.enterMember(id, q.InstanceID, joins, false); err != nil {
		return err
	}
	return b.checkEpoch(q.MemberEpoch, ownedBy(q))
}

// enterMember finds the member, or creates it. A static member that joins with another
// member id replaces the one before, if that one has left for a while or if one of them
// is a classic member.
func (b *beat) enterMember(id string, instanceID *string, create, classic bool) (err error) {
	old := b.group.static(instanceID)
	switch {
	case !create:
		b.member, err = b.group.identify(id, instanceID)
		return err
	case old == nil:
		if b.member, _ = b.group.members.Get(id); b.member == nil {
			b.member = newMember(id)
		}
		return nil
	case !classic && !old.isClassic() && old.epoch != leaveStaticEpoch:
		return refuse(kerr.UnreleasedInstanceID, "Static member %s with instance id %s cannot join the group because the instance id is owned by %s member.",
			id, *instanceID, old.id)
	}
	m := *old
	m.id, m.epoch, m.previousEpoch = id, 0, 0
	b.member = &m
	b.replace(old, b.member)
	return nil
}

// identify finds the member that sends a request. It refuses one that does not have the
// request's instance id.
func (g *modernGroup) identify(id string, instanceID *string) (*modernMember, error) {
	m := g.static(instanceID)
	switch {
	case instanceID == nil:
		return g.member(id)
	case m == nil:
		return nil, refuse(kerr.UnknownMemberID, "Instance id %s is unknown.", *instanceID)
	case m.id != id:
		return nil, refuse(kerr.FencedInstanceID, "Static member %s with instance id %s was fenced by member %s.", id, *instanceID, m.id)
	}
	return m, nil
}

// with is a copy of the member with the changes of a heartbeat, in which null means
// unchanged.
func (m *modernMember) with(c Client, q *kmsg.ConsumerGroupHeartbeatRequest) *modernMember {
	u := m.from(c, q.InstanceID, q.RackID, q.RebalanceTimeoutMillis)
	u.assignor, u.regex = cmp.Or(q.ServerAssignor, u.assignor), cmp.Or(q.SubscribedTopicRegex, u.regex)
	if q.SubscribedTopicNames != nil {
		u.topics = normalized(q.SubscribedTopicNames)
	}
	u.classic = nil
	return u
}

// from is a copy of the member with what the requests of all protocols say of it.
func (m *modernMember) from(c Client, instanceID, rackID *string, rebalanceMs int32) *modernMember {
	u := *m
	u.clientID, u.clientHost = c.ID, c.Host
	u.instanceID, u.rackID = cmp.Or(instanceID, u.instanceID), cmp.Or(rackID, u.rackID)
	if rebalanceMs != -1 {
		u.rebalanceMs = rebalanceMs
	}
	return &u
}

// assignorChanged reports whether the members now prefer another server assignor.
func (b *beat) assignorChanged() bool {
	if same(b.member.assignor, b.updated.assignor) {
		return false
	}
	def := b.shard.defaultAssignor()
	return b.group.view(nil).assignor(def) != b.group.view(b.updated).assignor(def)
}

// assign brings the target assignment up to date and moves the member towards it.
func (b *beat) assign(subscriptionChanged bool, has assignor.Assignment) error {
	epoch, target, err := b.updateTarget()
	if err != nil {
		return err
	}
	return b.reconcile(epoch, target, subscriptionChanged, has)
}

// reconcile is maybeReconcile.
func (b *beat) reconcile(epoch int32, target assignor.Assignment, subscriptionChanged bool, has assignor.Assignment) error {
	if !subscriptionChanged && b.updated.reconciled(epoch) {
		return nil
	}
	m := b.updated
	r := &reconciliation{
		member: m, epoch: epoch, target: target,
		subscribed:          b.group.view(m).topicIDs(m, b.shard.ctx.Image()),
		subscriptionChanged: subscriptionChanged,
		taken: func(id log.TopicID, p int32) bool {
			// The member may get back a partition that it has just revoked.
			_, own := m.revoking.has(id, p)
			return !own && b.group.taken(id, p)
		},
		owned: has,
	}
	next, err := r.next()
	if err == nil {
		b.move(next)
	}
	return err
}

// move persists the member's next state. A member that has to revoke partitions is fenced
// unless it does so in time.
func (b *beat) move(next *modernMember) {
	g, s := b.group, b.shard
	if next.equal(b.updated) {
		return
	}
	b.updated = next
	b.add(g.currentRecord(next))
	if !next.isClassic() && next.state == memberUnrevoked {
		s.scheduleRebalance(g.groupID, next)
	}
}

// ownedBy are the partitions that a heartbeat reports, nil when it reports none.
func ownedBy(q *kmsg.ConsumerGroupHeartbeatRequest) assignor.Assignment {
	if q.Topics == nil {
		return nil
	}
	has := assignor.Assignment{}
	for _, t := range q.Topics {
		has[t.TopicID] = append(has[t.TopicID], t.Partitions...)
	}
	return has
}

// newConsumerMemberID makes an id that looks like Kafka's Uuid.
func newConsumerMemberID() string {
	id := uuid.NewV4()
	return base64.RawURLEncoding.EncodeToString(id[:])
}
