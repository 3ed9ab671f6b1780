package groups

import (
	"maps"
	"slices"
	"strconv"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// updateStreamsEpoch gives the group a new epoch if the member, the topics, or configs of the
// assignor have changed.
func (b *streamsBeat) updateStreamsEpoch(changed bool) {
	g := b.group
	old, now := g.metadata.Get(), epochMetadata{validated: -1, configs: b.shard.assignorConfigs(g.groupID)}
	now.hash = metadataHash(StreamsTopics(b.plan.topology), b.plan.image)
	if b.plan.problem == nil {
		now.validated = b.plan.Epoch
	}
	b.epoch = g.epoch.Get()
	if changed || now.hash != old.hash || now.validated != old.validated || !slices.Equal(now.configs, old.configs) {
		b.epoch++
		b.add(b.shard.newEpoch(g, b.epoch, now))
		b.shard.ctx.Logger().Debug("new group epoch", "group", g.groupID, "epoch", b.epoch)
	}
}

// Configs of assignors (AssignmentConfigsImpl).
const (
	standbyReplicas = "num.standby.replicas"
	rackTags        = "rack.aware.assignment.tags"
)

// assignorConfigs are the configs of a group that its assignor uses, by name.
func (s *Shard) assignorConfigs(group string) []keyValue {
	v := s.config.Group(group)
	all := []keyValue{{standbyReplicas, strconv.FormatInt(v.Int("streams.num.standby.replicas"), 10)}}
	if tags := v.Value("streams.rack.aware.assignment.tags"); tags != "" {
		all = append(all, keyValue{rackTags, tags})
	}
	return all
}

// assignTasks brings the target assignment up to date and moves the member towards it. The first
// members of a group wait for others.
func (b *streamsBeat) assignTasks() error {
	g, s := b.group, b.shard
	key := firstRebalanceKey(g.groupID)
	delay := s.config.Group(g.groupID).Ms("streams.initial.rebalance.delay.ms")
	if g.empty() && delay > 0 && !s.ctx.Scheduled(key) {
		s.ctx.Schedule(key, delay, func() (coordinator.Outcome, error) { return coordinator.Outcome{}, nil }) // The next heartbeat assigns.
	}
	if s.ctx.Scheduled(key) {
		b.report(status(assignmentDelayed, "Assignment delayed due to the configured initial rebalance delay."))
		b.reconcileTasks(g.targetOf.Get().epoch, nil, tasksOf(b.q))
		return nil
	}
	epoch, target, err := b.updateTarget()
	if err != nil {
		return err
	}
	if epoch < b.epoch {
		b.report(status(assignmentDelayed, "Assignment delayed due to the configured assignment interval."))
	}
	b.reconcileTasks(epoch, target, tasksOf(b.q))
	return nil
}

func firstRebalanceKey(group string) string { return timerKey("first-rebalance", group) }

// stickyAssignment lets the assignor distribute the tasks. There are none while topics are
// missing.
func (b *beat) stickyAssignment(members []*modernMember) map[string]assignor.Assignment {
	result := map[string]assignor.Assignment{}
	if b.plan.problem != nil {
		return result
	}
	var all []assignor.StreamsMember
	for _, m := range members {
		s := assignor.StreamsMember{ID: m.id, ProcessID: m.client.processID}
		s.Active, s.Standby = tasksIn(m.assigned, activeTask), tasksIn(m.assigned, standbyTask)
		s.Offsets = map[assignor.Task]int64{}
		for _, o := range b.group.app.offsets[m.id].offsets {
			s.Offsets[assignor.Task{Subtopology: o.SubtopologyID, Partition: o.Partition}] = o.Offset
		}
		all = append(all, s)
	}
	standbys := b.shard.config.Group(b.group.groupID).Int("streams.num.standby.replicas")
	tasks, stateful := b.plan.allTasks()
	for id, got := range (assignor.Sticky{Standbys: int(standbys)}).Assign(all, tasks, stateful) {
		a := assignor.Assignment{}
		for role, tasks := range map[taskRole][]assignor.Task{activeTask: got.Active, standbyTask: got.Standby} {
			for _, t := range tasks {
				key := taskTopic(role, t.Subtopology)
				a[key] = append(a[key], t.Partition)
			}
		}
		for _, ps := range a {
			slices.Sort(ps)
		}
		result[id] = a
	}
	return result
}

// tasksIn are the tasks that a member has in a role.
func tasksIn(o owned, role taskRole) []assignor.Task {
	var tasks []assignor.Task
	for _, id := range inRole(o, role) {
		_, subtopology := taskOf(id)
		for _, p := range slices.Sorted(maps.Keys(o[id])) {
			tasks = append(tasks, assignor.Task{Subtopology: subtopology, Partition: p})
		}
	}
	return tasks
}

// reconcileTasks moves the member towards its target tasks (maybeReconcile). It has the tasks
// that it reports, nil if it reports none.
func (b *beat) reconcileTasks(epoch int32, target, has assignor.Assignment) {
	m := b.updated
	if m.reconciled(epoch) {
		return
	}
	r := &reconciliation{member: m, epoch: epoch, target: target, taken: b.group.taskTaken(m), owned: has}
	r.convert = r.convertTasks
	stay := m.epoch
	if m.state == memberUnrevoked {
		if r.owns(m.revoking) {
			return
		}
		stay++
	}
	b.move(r.compute(stay))
}

// convertTasks lets a member keep the state of a task when the member stops running it and gets
// it as a standby task, or the other way round (demoteActiveTasksToStandby,
// applyPromotionsToActive).
func (r *reconciliation) convertTasks(keeps, revokes, gets owned) {
	promoted := owned{}
	for id, ps := range r.member.assigned {
		role, subtopology := taskOf(id)
		active, standby := taskTopic(activeTask, subtopology), taskTopic(standbyTask, subtopology)
		for p := range ps {
			if at, ok := gets.has(standby, p); ok && role == activeTask {
				remove(gets, standby, p)
				put(keeps, standby, p, at)
			}
			if role == standbyTask && contains(r.target[active], p) {
				remove(revokes, standby, p)
				put(promoted, active, p, ps[p])
			}
		}
	}
	waits := len(revokes) > 0 && r.owns(revokes)
	for active, ps := range promoted {
		_, subtopology := taskOf(active)
		for p, at := range ps {
			if _, now := gets.has(active, p); waits || !now {
				put(keeps, taskTopic(standbyTask, subtopology), p, at)
			}
		}
	}
}

func remove(o owned, id log.TopicID, p int32) {
	delete(o[id], p)
	if len(o[id]) == 0 {
		delete(o, id)
	}
}
