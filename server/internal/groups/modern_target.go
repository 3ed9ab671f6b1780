package groups

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// updateTarget computes a new target assignment if the group has a new epoch and the
// last computation is long enough ago (maybeUpdateTargetAssignment). It returns the
// epoch of the target assignment and the member's part of it.
func (b *beat) updateTarget() (int32, assignor.Assignment, error) {
	g := b.group
	last := g.targetOf.Get()
	if last.epoch >= b.epoch {
		return last.epoch, g.targetFor(b.updated), nil
	}
	interval := b.shard.timers(g).assignment
	due := last.timestamp == 0 || interval == 0 || !b.now.Before(time.UnixMilli(last.timestamp).Add(interval))
	// In a share group, partitions that no member has are assigned without delay.
	if !due && !b.unassigned() {
		return last.epoch, g.targetFor(b.updated), nil
	}
	target, err := b.computeTarget()
	return b.epoch, target, err
}

// computeTarget lets the assignor make a new target assignment for the group's epoch and
// returns the member's part of it (TargetAssignmentBuilder).
func (b *beat) computeTarget() (assignor.Assignment, error) {
	g := b.group
	view := g.view(b.updated)
	var a assignor.Assignor = assignor.Simple{}
	if g.kind() == consumer {
		name, ok := view.assignor(b.shard.defaultAssignor()), false
		if a, ok = assignor.ByName(name); !ok {
			return nil, fmt.Errorf("groups: unknown assignor %q: %w", name, kerr.UnknownServerError)
		}
	}
	spec, old := b.assignorGroup(view)
	var target map[string]assignor.Assignment
	if g.kind() == streams {
		target = b.stickyAssignment(view.members)
	} else {
		var err error
		if target, err = a.Assign(spec); err != nil {
			return nil, fmt.Errorf("groups: assignment for epoch %d of group %s: %w: %w", b.epoch, g.groupID, err, kerr.UnknownServerError)
		}
	}
	for _, m := range view.members {
		if was, ok := old[m.id]; !ok || !was.Equal(target[m.id]) {
			b.add(g.targetMemberRecord(m.id, target[m.id]))
		}
	}
	b.add(g.targetRecord(targetMetadata{b.epoch, b.now.UnixMilli()}))
	b.shard.ctx.Logger().Debug("new target assignment", "group", g.groupID, "epoch", b.epoch, "assignor", a.Name())
	return target[b.updated.id], nil
}

// assignorGroup is the group as assignors see it, and the current target assignments. A
// member that replaces a static member has the target of that one.
func (b *beat) assignorGroup(view modernView) (assignor.Group, map[string]assignor.Assignment) {
	g, image := b.group, b.shard.ctx.Image()
	spec := assignor.Group{Homogeneous: view.homogeneous(), NumPartitions: map[log.TopicID]int32{}, Assignable: b.assignable()}
	old := map[string]assignor.Assignment{}
	for _, m := range view.members {
		a, ok := g.target.Get(m.id)
		if replaced := g.static(m.instanceID); !ok && m.id == b.updated.id && replaced != nil {
			a, ok = g.target.Get(replaced.id)
		}
		if ok {
			old[m.id] = a
		}
		ids := view.topicIDs(m, image)
		for id := range ids {
			spec.NumPartitions[id] = int32(len(image.Topics.ByID(id).Partitions))
		}
		spec.Members = append(spec.Members, assignor.Member{ID: m.id, InstanceID: m.instanceID, Topics: ids, Assigned: a})
	}
	return spec, old
}

// defaultAssignor is the first of group.consumer.assignors.
func (s *Shard) defaultAssignor() string {
	if names := s.config.Settings.GroupConsumerAssignors; len(names) > 0 {
		return names[0]
	}
	return assignor.Uniform{}.Name()
}

// timers are the intervals of a group: the broker's, or the group's own.
type timers struct {
	session, heartbeat time.Duration
	// assignment is the least time between two target assignments (KIP-1263).
	assignment time.Duration
}

// timerConfigs are the names of the configs for the timers of each kind of groups.
var timerConfigs = map[kind]struct{ session, heartbeat, assignment string }{
	consumer: {"consumer.session.timeout.ms", "consumer.heartbeat.interval.ms", "consumer.assignment.interval.ms"},
	share:    {"share.session.timeout.ms", "share.heartbeat.interval.ms", "share.assignment.interval.ms"},
	streams:  {"streams.session.timeout.ms", "streams.heartbeat.interval.ms", "streams.assignment.interval.ms"},
}

func (s *Shard) timers(g *modernGroup) timers {
	v, names := s.config.Group(g.groupID), timerConfigs[g.kind()]
	return timers{v.Ms(names.session), v.Ms(names.heartbeat), v.Ms(names.assignment)}
}
