package groups

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// refuse is an error with a message for the client.
func refuse(code *kerr.Error, format string, args ...any) error {
	return &election.Error{Err: code, Message: fmt.Sprintf(format, args...)}
}

// beat is a heartbeat in progress, or the JoinGroup of a classic member in a consumer
// group: the group as it is, and the records that will change it.
type beat struct {
	shard   *Shard
	group   *modernGroup
	now     time.Time
	records []coordinator.Record
	// member is the member before the heartbeat, updated the member after it.
	member, updated *modernMember
	// epoch is the group's, with the changes of this heartbeat.
	epoch int32
	// plan is for streams groups only.
	plan *plan
	// mayDescribe is the client's.
	mayDescribe func(topic string) bool
}

func (b *beat) add(r ...coordinator.Record) { b.records = append(b.records, r...) }

// checkSize refuses new members of a full group (throwIfConsumerGroupIsFull,
// throwIfShareGroupIsFull).
func (b *beat) checkSize(memberID string, instanceID *string) error {
	settings := &b.shard.config.Settings
	limit := int(map[kind]int32{
		consumer: settings.GroupConsumerMaxSize, share: settings.GroupShareMaxSize, streams: settings.GroupStreamsMaxSize,
	}[b.group.kind()])
	if _, ok := b.group.members.Get(memberID); ok || b.group.static(instanceID) != nil || b.group.members.Len() < limit {
		return nil
	}
	return refuse(kerr.GroupMaxSizeReached, "The %s group has reached its maximum capacity of %d members.", b.group.kind(), limit)
}

// checkEpoch fences a member whose epoch is not the one that the group knows. The epoch
// before is accepted from a member that did not get the last answer
// (throwIfConsumerGroupMemberEpochIsInvalid, throwIfShareGroupMemberEpochIsInvalid).
func (b *beat) checkEpoch(epoch int32, has assignor.Assignment) error {
	m := b.member
	if epoch == joinEpoch || epoch == m.epoch ||
		epoch < m.epoch && epoch == m.previousEpoch && (b.group.kind() == share || m.mayHave(has)) {
		return nil
	}
	relation := "greater"
	if epoch < m.epoch {
		relation = "smaller"
	}
	return refuse(kerr.FencedMemberEpoch,
		"The %s group member has a %s member epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.",
		b.group.kind(), relation, epoch, m.epoch)
}

// mayHave reports whether everything that a member says it has is assigned to it.
func (m *modernMember) mayHave(has assignor.Assignment) bool {
	if has == nil {
		return false
	}
	for id, ps := range has {
		if m.assigned[id] == nil {
			return false
		}
		for _, p := range ps {
			if _, ok := m.assigned.has(id, p); !ok {
				return false
			}
		}
	}
	return true
}

// subscribe persists the member if it has changed. It reports whether the member is
// subscribed to other topics by name.
func (b *beat) subscribe() (names bool) {
	if b.updated.equal(b.member) {
		return false
	}
	b.add(b.group.memberRecord(b.updated))
	return !slices.Equal(b.updated.topics, b.member.topics)
}

// updateEpoch gives the group a new epoch when the subscriptions have changed, or the
// subscribed topics have (updateSubscriptionMetadata).
func (b *beat) updateEpoch(subscriptionsChanged bool) {
	g := b.group
	b.epoch = g.epoch.Get()
	if !subscriptionsChanged && !g.stale(b.now) {
		return
	}
	hash := metadataHash(g.view(b.updated).topics(), b.shard.ctx.Image())
	if subscriptionsChanged || hash != g.metadata.Get().hash {
		b.epoch++
		b.add(b.shard.newEpoch(g, b.epoch, epochMetadata{hash: hash}))
		b.shard.ctx.Logger().Debug("new group epoch", "group", g.groupID, "epoch", b.epoch)
	}
	g.checked(b.now, b.epoch)
	if g.oldMetadata.Get() {
		b.add(tombstone(consumerPartitionMetadata, g.groupID))
	}
}
