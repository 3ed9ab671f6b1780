package groups

import (
	"github.com/twmb/franz-go/pkg/kerr"
)

// States of consumer groups (ConsumerGroupState), which follow from what is persisted.
const (
	consumerEmpty       = "Empty"
	consumerAssigning   = "Assigning"
	consumerReconciling = "Reconciling"
	consumerStable      = "Stable"
)

// consumerGroup is a group of the consumer protocol (KIP-848, ConsumerGroup).
type consumerGroup struct{ *modernGroup }

func (g consumerGroup) state(asOf int64) string {
	target := g.targetOf.At(asOf).epoch
	switch {
	case g.members.LenAt(asOf) == 0:
		return consumerEmpty
	case g.epoch.At(asOf) > target:
		return consumerAssigning
	}
	for _, m := range g.members.AllAt(asOf) {
		if !m.reconciled(target) {
			return consumerReconciling
		}
	}
	return consumerStable
}

func (g consumerGroup) checkOffsetDelete() error { return nil }

func (g consumerGroup) expiry() func(committed) int64 {
	return func(o committed) int64 { return o.timestamp }
}

// checkCommit is ConsumerGroup.validateOffsetCommit: a member may commit with an
// earlier epoch, for partitions that it owned in that epoch (KIP-1251).
func (g consumerGroup) checkCommit(c commit) (partitionCheck, error) {
	anonymous := c.memberID == "" && c.instanceID == nil
	if c.generation < 0 && g.empty() || c.transactional && c.generation == -1 && anonymous {
		return nil, nil
	}
	m, err := g.member(c.memberID)
	if err != nil {
		return nil, err
	}
	if !c.transactional && !m.isClassic() && c.version < 9 {
		return nil, refuse(kerr.UnsupportedVersion, "OffsetCommit version 9 or above must be used by members using the %s group protocol", g.kind())
	}
	switch {
	case c.generation == m.epoch:
		return nil, nil
	case c.generation > m.epoch:
		return nil, m.wrongEpoch(c.generation)
	}
	return func(topic string, id [16]byte, partition int32) error {
		if since, ok := m.owns(g.readBy(topic, id), partition); !ok || c.generation < since {
			return m.wrongEpoch(c.generation)
		}
		return nil
	}, nil
}

func (g consumerGroup) checkFetch(memberID *string, memberEpoch int32, asOf int64) error {
	if memberID == nil && memberEpoch < 0 {
		return nil
	}
	m, err := g.memberAt(orEmpty(memberID), asOf)
	if err != nil {
		return err
	}
	if memberEpoch != m.epoch {
		return m.wrongEpoch(memberEpoch)
	}
	return nil
}

// wrongEpoch is the error for a request that has another epoch than the member.
func (m *modernMember) wrongEpoch(got int32) error {
	code := kerr.StaleMemberEpoch
	if m.isClassic() {
		code = kerr.IllegalGeneration
	}
	return refuse(code, "Member %s is in epoch %d, and the request has epoch %d.", m.id, m.epoch, got)
}
