package groups

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// enterGroup finds the consumer or streams group. If the member joins, enterGroup may create
// it, or convert a classic group: to a consumer group also with its members
// (getOrMaybeCreateConsumerGroup, getOrCreateStreamsGroup).
func (b *beat) enterGroup(id string, k kind, create bool) error {
	s := b.shard
	known, ok := s.groups.Get(id)
	if g := modern(known); g != nil && g.kind() == k {
		b.group = g
		return nil
	}
	if g, isClassic := known.(*classicGroup); isClassic && create {
		if k == consumer && !g.empty() {
			return b.upgrade(g)
		}
		if g.empty() {
			b.records = g.tombstones(nil)
			ok = false // The new group replaces it.
		}
	}
	if ok {
		return refuse(kerr.GroupIDNotFound, "Group %s is not a %s group.", id, k)
	}
	if !create {
		return refuse(kerr.GroupIDNotFound, "%s%s group %s not found.", strings.ToUpper(string(k[:1])), k[1:], id)
	}
	b.group = s.newModern(id, k)
	return nil
}

// upgrade converts a classic group with members to a consumer group (validateOnlineUpgrade,
// convertToConsumerGroup). Waiting members have to join again. Unlike in Kafka, they keep
// waiting if the upgrade fails.
func (b *beat) upgrade(c *classicGroup) error {
	s := b.shard
	switch {
	case !s.upgradeEnabled():
		return cannotUpgrade(c, "online upgrade is disabled")
	case c.protocolType != consumerProtocol:
		return cannotUpgrade(c, "the group does not use the consumer embedded protocol")
	case len(c.members) > int(s.config.Settings.GroupConsumerMaxSize):
		return cannotUpgrade(c, "the group size exceeds the consumer group maximum size")
	}
	g := s.newModern(c.groupID, consumer)
	g.epoch.Set(c.generation)
	g.targetOf.Set(targetMetadata{epoch: c.generation})
	for _, m := range c.all() {
		u, err := c.upgraded(m, s.ctx.Image())
		if err != nil {
			return err
		}
		g.members.Set(m.id, u)
		g.target.Set(m.id, u.assigned.assignment())
	}
	g.metadata.Set(epochMetadata{hash: metadataHash(g.view(nil).topics(), s.ctx.Image())})
	b.group, b.records = g, g.records(c.tombstones(nil))
	for _, m := range c.all() {
		c.answerJoin(m, joinError(m.id, kerr.RebalanceInProgress))
		m.answerSync(syncError(kerr.RebalanceInProgress))
		s.scheduleSession(c.groupID, m.id, durations.Millis(m.sessionMs))
	}
	s.ctx.Logger().Info("classic group converted to a consumer group", "group", c.groupID)
	return nil
}

func cannotUpgrade(c *classicGroup, because string) error {
	return refuse(kerr.GroupIDNotFound, "Cannot upgrade classic group %s to consumer group because %s.", c.groupID, because)
}

// upgraded converts a member of a classic group, with the assignment of the group's leader.
func (c *classicGroup) upgraded(m *classicMember, image *election.Image) (*modernMember, error) {
	assigned, err := c.assignedTo(m, image)
	if err != nil {
		return nil, err
	}
	metadata := m.metadata(orEmpty(c.protocolName))
	if metadata == nil {
		// In its first rebalance the group has no protocol yet, and later a new member may
		// not support it. Kafka fails here, too.
		return nil, fmt.Errorf("groups: classic group %s has no subscription of %s: %w", c.groupID, m.id, kerr.UnknownServerError)
	}
	wants, err := readSubscription(metadata)
	if err != nil {
		return nil, cannotUpgrade(c, "the embedded consumer protocol is malformed")
	}
	u := newMember(m.id).withClassic(Client{ID: m.clientID, Host: m.clientHost}, &kmsg.JoinGroupRequest{
		InstanceID: m.instanceID, SessionTimeoutMillis: m.sessionMs, RebalanceTimeoutMillis: m.rebalanceMs, Protocols: m.protocols,
	}, wants)
	u.epoch, u.previousEpoch, u.assigned = c.generation, c.generation, allAt(assigned, c.generation)
	return u, nil
}

// assignedTo reads a classic member's assignment.
func (c *classicGroup) assignedTo(m *classicMember, image *election.Image) (assignor.Assignment, error) {
	a := assignor.Assignment{}
	if len(m.assignment) == 0 {
		return a, nil
	}
	if _, err := versionOf("an assignment", m.assignment); err != nil {
		return nil, cannotUpgrade(c, "the embedded consumer protocol is malformed")
	}
	read, err := readAssignment(m.assignment)
	if err != nil {
		return nil, fmt.Errorf("groups: an assignment in classic group %s: %w: %w", c.groupID, err, kerr.UnknownServerError)
	}
	if len(read.UserData) > 0 {
		return nil, cannotUpgrade(c, "an unsupported custom assignor is in use. "+
			"Please refer to the documentation or switch to a default assignor before re-attempting the upgrade")
	}
	for _, t := range read.Topics {
		if known := image.Topics.Get(t.Topic); known != nil && len(t.Partitions) > 0 {
			a[known.ID] = normalized(t.Partitions)
		}
	}
	return a, nil
}

// records adds the records that persist the whole group (createConsumerGroupRecords).
func (g *modernGroup) records(to []coordinator.Record) []coordinator.Record {
	members := g.view(nil).members
	each := func(record func(m *modernMember) coordinator.Record) {
		for _, m := range members {
			to = append(to, record(m))
		}
	}
	each(g.memberRecord)
	to = append(to, g.epochRecord(g.epoch.Get(), g.metadata.Get()))
	each(func(m *modernMember) coordinator.Record {
		target, _ := g.target.Get(m.id)
		return g.targetMemberRecord(m.id, target)
	})
	to = append(to, g.targetRecord(g.targetOf.Get()))
	each(g.currentRecord)
	return to
}

// downgrades reports whether the group becomes a classic group when these members leave and
// a number of classic ones join, because only classic members are left
// (validateOnlineDowngradeWithFencedMembers, validateOnlineDowngradeWithReplacedMember).
func (s *Shard) downgrades(g *modernGroup, leaving []*modernMember, joining int) bool {
	left := joining
	for _, m := range g.members.All() {
		if slices.Contains(leaving, m) {
			continue
		}
		if !m.isClassic() {
			return false
		}
		left++
	}
	return left > 0 && s.downgradeEnabled() && left <= int(s.config.Settings.GroupMaxSize)
}

// downgrade converts the group to a classic group (convertToClassicGroup). Some members
// leave, or one joins, which may be nil, and replaces the member with its instance id. The
// classic group rebalances if there is a reason.
func (s *Shard) downgrade(g *modernGroup, leaving []*modernMember, joining *modernMember, reason string) coordinator.Outcome {
	ids := sortedKeys(g.members)
	var replaced *modernMember
	if joining != nil {
		replaced = g.static(joining.instanceID)
		ids[slices.Index(ids, replaced.id)] = joining.id
	}
	records := g.removal(nil, ids)
	c := newClassicGroup(g.groupID, s.ctx.Now)
	c.current, c.generation, c.protocolType = stateStable, g.epoch.Get(), consumerProtocol
	targets := map[string]assignor.Assignment{}
	add := func(m *modernMember, targetOf string) {
		targets[m.id], _ = g.target.Get(targetOf)
		c.add(m.downgraded(), nil)
	}
	for _, id := range sortedKeys(g.members) {
		if m, _ := g.members.Get(id); m != replaced && !slices.Contains(leaving, m) {
			add(m, id)
		}
	}
	if joining != nil {
		add(joining, replaced.id)
	}
	protocol := c.selectProtocol()
	c.protocolName = &protocol
	c.topics = c.subscriptions()
	for _, m := range c.all() {
		m.assignment = serializedAssignment(targets[m.id], m.metadata(protocol), s.ctx.Image())
		s.renew(c, m)
	}
	records = append(records, groupRecord(c, c.assignments()))
	s.groups.Set(g.groupID, c)
	s.ctx.Logger().Info("consumer group converted to a classic group", "group", g.groupID)
	if reason != "" {
		records = append(records, s.rebalance(c, reason).Records...)
	}
	return coordinator.Outcome{Records: records, Applied: true}
}

// downgraded converts a classic member of a consumer group.
func (m *modernMember) downgraded() *classicMember {
	return &classicMember{
		id: m.id, instanceID: m.instanceID, clientID: m.clientID, clientHost: m.clientHost,
		rebalanceMs: m.rebalanceMs, sessionMs: m.classic.sessionMs,
		protocolType: consumerProtocol, protocols: m.classic.protocols,
	}
}
