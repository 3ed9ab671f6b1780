package groups

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// StreamsGroupHeartbeat lets a member join, report its tasks, or leave
// (GroupMetadataManager.streamsGroupHeartbeat). The request has passed [CheckStreamsHeartbeat].
// The caller creates the topics that the group needs.
func (s *Shard) StreamsGroupHeartbeat(
	c Client, q *kmsg.StreamsGroupHeartbeatRequest,
) (*kmsg.StreamsGroupHeartbeatResponse, []election.NewTopic, coordinator.Outcome, error) {
	fail := func(err error) (*kmsg.StreamsGroupHeartbeatResponse, []election.NewTopic, coordinator.Outcome, error) {
		return nil, nil, coordinator.Outcome{}, err
	}
	if q.MemberEpoch == leaveEpoch || q.MemberEpoch == leaveStaticEpoch {
		resp, o, err := s.leaveStreamsGroup(q)
		return resp, nil, o, err
	}
	b := &streamsBeat{beat: beat{shard: s, now: s.ctx.Now()}, q: q}
	if err := b.enter(); err != nil {
		return fail(err)
	}
	b.update(c)
	changed := b.subscribeClient()
	if err := b.planTopics(); err != nil {
		return fail(err)
	}
	b.group.app.report(q)
	b.updateStreamsEpoch(changed)
	if err := b.assignTasks(); err != nil {
		return fail(err)
	}
	return b.respond(), b.plan.missing, coordinator.Outcome{Records: b.records}, nil
}

// streamsBeat is a heartbeat in a streams group.
type streamsBeat struct {
	beat
	q        *kmsg.StreamsGroupHeartbeatRequest
	statuses []streamsStatus
}

func (b *streamsBeat) report(s *streamsStatus) {
	if s != nil {
		b.statuses = append(b.statuses, *s)
	}
}

// enter finds the group and the member, or creates them.
func (b *streamsBeat) enter() error {
	q, joins := b.q, b.q.MemberEpoch == joinEpoch
	if err := b.enterGroup(q.Group, streams, joins); err != nil {
		return err
	}
	if joins {
		if err := b.checkSize(q.MemberID, q.InstanceID); err != nil {
			return err
		}
	}
	if err := b.enterMember(q.MemberID, q.InstanceID, joins, false); err != nil {
		return err
	}
	return b.checkEpoch(q.MemberEpoch, tasksOf(q))
}

// tasksOf are the tasks that a heartbeat reports, nil when it reports none.
func tasksOf(q *kmsg.StreamsGroupHeartbeatRequest) assignor.Assignment {
	if q.ActiveTasks == nil || q.StandbyTasks == nil || q.WarmupTasks == nil {
		return nil
	}
	has := assignor.Assignment{}
	for role, tasks := range map[taskRole][]kmsg.TaskIDs{activeTask: q.ActiveTasks, standbyTask: q.StandbyTasks, warmupTask: q.WarmupTasks} {
		for _, t := range tasks {
			if len(t.Partitions) > 0 {
				has[taskTopic(role, t.SubtopologyID)] = slices.Sorted(slices.Values(t.Partitions))
			}
		}
	}
	return has
}

// update applies the heartbeat to the member. Null means unchanged.
func (b *streamsBeat) update(c Client) {
	q := b.q
	b.updated = b.member.from(c, q.InstanceID, q.RackID, q.RebalanceTimeoutMillis)
	client := &b.updated.client
	if q.Topology != nil {
		client.topologyEpoch = q.Topology.Epoch
	}
	if q.ProcessID != nil {
		client.processID = *q.ProcessID
	}
	if q.UserEndpoint != nil {
		client.endpoint = &endpoint{q.UserEndpoint.Host, q.UserEndpoint.Port}
	} else if q.MemberEpoch == joinEpoch {
		client.endpoint = nil
	}
	if q.ClientTags != nil {
		client.tags = nil
		for _, t := range q.ClientTags {
			client.tags = append(client.tags, keyValue{t.Key, t.Value})
		}
		slices.SortFunc(client.tags, func(a, b keyValue) int { return cmp.Compare(a.key, b.key) })
	}
}

// subscribeClient persists the member if it has changed. It reports whether that needs a new
// assignment (hasStreamsMemberMetadataChanged).
func (b *streamsBeat) subscribeClient() bool {
	old, now := b.member, b.updated
	if now.equal(old) {
		return false
	}
	b.add(b.group.memberRecord(now))
	before, after := old.client, now.client
	before.endpoint, after.endpoint = nil, nil
	return b.q.InstanceID == nil || !before.equal(after) || !same(old.rackID, now.rackID)
}

// planTopics finds the group's topology and looks at its topics (maybeUpdateTopology).
func (b *streamsBeat) planTopics() error {
	g, t := b.group, b.group.topology.Get()
	switch wanted := b.q.Topology; {
	case t == nil && wanted == nil:
		return kerr.UnknownServerError
	case t == nil:
		t = wanted
		b.add(g.topologyRecord(t))
	case wanted != nil && wanted.Epoch >= t.Epoch && !bytes.Equal(g.topologyRecord(sorted(wanted)).Value, g.topologyRecord(sorted(t)).Value):
		return invalid("Topology updates are not supported yet.")
	}
	if epoch := b.updated.client.topologyEpoch; epoch < t.Epoch {
		b.report(status(staleTopology, "The member's topology epoch %d is behind the group's topology epoch %d.", epoch, t.Epoch))
	}
	var err error
	if b.plan, err = newPlan(t, b.shard.ctx.Image()); err != nil || b.plan.problem != nil {
		return err
	}
	return b.plan.checkTasks(b.q.ActiveTasks, b.q.StandbyTasks, b.q.WarmupTasks)
}

// sorted is the topology with its subtopologies by id.
func sorted(t *topology) *topology {
	return &topology{Epoch: t.Epoch, Subtopologies: slices.SortedFunc(slices.Values(t.Subtopologies), func(a, b subtopology) int {
		return cmp.Compare(a.SubtopologyID, b.SubtopologyID)
	})}
}

// checkTasks refuses unknown tasks (throwIfRequestContainsInvalidTasks).
func (p *plan) checkTasks(reported ...[]kmsg.TaskIDs) error {
	counts := map[string]int32{}
	for i := range p.Subtopologies {
		counts[p.Subtopologies[i].SubtopologyID] = p.tasks(&p.Subtopologies[i])
	}
	for _, t := range slices.Concat(reported...) {
		count, ok := counts[t.SubtopologyID]
		if !ok {
			return invalid("Subtopology " + t.SubtopologyID + " does not exist in the topology.")
		}
		for _, n := range t.Partitions {
			if n < 0 || n >= count {
				return refuse(kerr.InvalidRequest, "Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d", n, t.SubtopologyID, count)
			}
		}
	}
	return nil
}

// respond renews the member's session. The response has the member's tasks if they have changed or
// the member joins.
func (b *streamsBeat) respond() *kmsg.StreamsGroupHeartbeatResponse {
	g, s, q := b.group, b.shard, b.q
	app, v, timers := g.app, s.config.Group(g.groupID), s.timers(g)
	s.scheduleSession(q.Group, b.updated.id, timers.session)
	if q.ShutdownApplication {
		app.askShutdown(q.MemberID)
	}
	resp := q.ResponseKind().(*kmsg.StreamsGroupHeartbeatResponse)
	resp.MemberID, resp.MemberEpoch = b.updated.id, b.updated.epoch
	resp.HeartbeatIntervalMillis = int32(timers.heartbeat / time.Millisecond)
	resp.TaskOffsetIntervalMillis = int32(v.Int("streams.task.offset.interval.ms"))
	resp.AcceptableRecoveryLag = v.Int("streams.acceptable.recovery.lag")
	changed := !b.member.assigned.equal(b.updated.assigned)
	// A member that reports other tasks may not have got the last answer. Kafka leaves it waiting.
	a, has := b.updated.assigned.assignment(), tasksOf(q)
	if changed || q.MemberEpoch == joinEpoch || has != nil && !has.Equal(a) {
		resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = taskIDs(a, activeTask), taskIDs(a, standbyTask), taskIDs(a, warmupTask)
	}
	if !same(b.member.client.endpoint, b.updated.client.endpoint) || changed && b.updated.client.endpoint != nil {
		app.endpoints++
	}
	if app.endpoints != q.EndpointInformationEpoch {
		resp.PartitionsByUserEndpoint = b.endpoints()
	}
	if _, known := s.groups.Get(g.groupID); known { // Otherwise Replay makes another group, whose epoch is 0.
		resp.EndpointInformationEpoch = app.endpoints
	}
	b.report(b.plan.problem)
	if app.shutdown != "" {
		b.report(status(shutdownApplication,
			"Streams group member %s encountered a fatal error and requested a shutdown for the entire application.", app.shutdown))
	}
	b.report(b.missingTags(v.Value("streams.rack.aware.assignment.tags")))
	resp.Status = append([]streamsStatus{}, b.statuses...)
	return resp
}

// missingTags reports tags that the assignor needs and the member does not have.
func (b *streamsBeat) missingTags(needed string) *streamsStatus {
	var missing []string
	for tag := range strings.SplitSeq(needed, ",") {
		if tag != "" && !slices.ContainsFunc(b.updated.client.tags, func(t keyValue) bool { return t.key == tag }) {
			missing = append(missing, tag)
		}
	}
	if len(missing) == 0 || b.q.Version < 1 {
		return nil
	}
	return status(missingClientTags, "Missing required client tags for rack-aware standby assignment: [%s]. "+
		"Configure them via 'client.tag.<tagKey>' in your Streams config.", strings.Join(missing, ", "))
}

// report keeps the offsets that a member reports.
func (a *application) report(q *kmsg.StreamsGroupHeartbeatRequest) {
	o := a.offsets[q.MemberID]
	if q.TaskOffsets != nil {
		o.offsets = q.TaskOffsets
	}
	if q.TaskEndOffsets != nil {
		o.ends = q.TaskEndOffsets
	}
	a.offsets[q.MemberID] = o
}

// askShutdown makes the answers to all members ask them to shut down.
func (a *application) askShutdown(member string) { a.shutdown = cmp.Or(a.shutdown, member) }

// left forgets what members have reported.
func (a *application) left(members []*modernMember, all bool) {
	for _, m := range members {
		delete(a.offsets, m.id)
	}
	if all {
		a.shutdown = ""
	}
}

// endpoints say which partitions each process with an endpoint has, for interactive queries
// (EndpointToPartitionsManager).
func (b *streamsBeat) endpoints() []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint {
	all := []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint{}
	for _, m := range b.group.view(b.updated).members {
		if m.client.endpoint == nil {
			continue
		}
		e := kmsg.NewStreamsGroupHeartbeatResponsePartitionsByUserEndpoint()
		e.UserEndpoint = kmsg.Endpoint{Host: m.client.endpoint.host, Port: m.client.endpoint.port}
		b.plan.eachInput(m.assigned, activeTask, func(topic string, ps []int32) {
			e.ActivePartitions = append(e.ActivePartitions,
				kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition{Topic: topic, Partitions: ps})
		})
		b.plan.eachInput(m.assigned, standbyTask, func(topic string, ps []int32) {
			e.StandbyPartitions = append(e.StandbyPartitions,
				kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition{Topic: topic, Partitions: ps})
		})
		all = append(all, e)
	}
	return all
}

// leaveStreamsGroup removes a member, or notes that a static member has left for a while
// (streamsGroupLeave).
func (s *Shard) leaveStreamsGroup(q *kmsg.StreamsGroupHeartbeatRequest) (*kmsg.StreamsGroupHeartbeatResponse, coordinator.Outcome, error) {
	resp := q.ResponseKind().(*kmsg.StreamsGroupHeartbeatResponse)
	resp.MemberID, resp.MemberEpoch, resp.Status = q.MemberID, q.MemberEpoch, []streamsStatus{}
	if g, err := s.modern(q.Group, streams, timeline.Latest); err == nil && q.ShutdownApplication {
		g.app.askShutdown(q.MemberID)
	}
	o, err := s.leaveModern(streams, q.Group, q.MemberID, q.InstanceID, q.MemberEpoch)
	return resp, o, err
}
