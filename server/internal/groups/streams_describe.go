package groups

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// StreamsGroupDescribe describes a streams group as of an offset of the shard's log
// (GroupMetadataManager.streamsGroupDescribe).
func (s *Shard) StreamsGroupDescribe(id string, asOf int64) kmsg.StreamsGroupDescribeResponseGroup {
	d := kmsg.NewStreamsGroupDescribeResponseGroup()
	d.Group = id
	g, err := s.modern(id, streams, asOf)
	if err != nil {
		d.ErrorCode, d.ErrorMessage = kerr.GroupIDNotFound.Code, new(err.Error())
		return d
	}
	d.State, d.Epoch, d.AssignmentEpoch = g.group().state(asOf), g.epoch.At(asOf), g.targetOf.At(asOf).epoch
	d.AssignorName = new(assignor.Sticky{}.Name())
	if t := g.topology.At(asOf); t != nil {
		p, err := newPlan(t, s.ctx.Image())
		d.Topology = describedTopology(t, p, err == nil && p.problem == nil)
	}
	for _, m := range g.membersAt(asOf) {
		target, _ := g.target.GetAt(asOf, m.id)
		d.Members = append(d.Members, describedClient(m, target, g.app.offsets[m.id]))
	}
	return d
}

// describedTopology shows the numbers of partitions of internal topics if all topics are ready.
func describedTopology(t *topology, p *plan, ready bool) *kmsg.StreamsGroupDescribeResponseGroupTopology {
	d := kmsg.StreamsGroupDescribeResponseGroupTopology{Epoch: t.Epoch}
	infos := func(l []kmsg.TopicInfo) []kmsg.TopicInfo {
		l = slices.SortedFunc(slices.Values(l), func(a, b kmsg.TopicInfo) int { return cmp.Compare(a.Topic, b.Topic) })
		for i := range l {
			if ready {
				l[i].NumPartitions = p.needs(l[i])
			}
		}
		return l
	}
	for _, s := range sorted(t).Subtopologies {
		d.Subtopologies = append(d.Subtopologies, kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{
			SubtopologyID: s.SubtopologyID, SourceTopics: normalized(s.SourceTopics), RepartitionSinkTopics: normalized(s.RepartitionSinkTopics),
			StateChangelogTopics: infos(s.StateChangelogTopics), RepartitionSourceTopics: infos(s.RepartitionSourceTopics),
		})
	}
	return &d
}

func describedClient(m *modernMember, target assignor.Assignment, o taskOffsets) kmsg.StreamsGroupDescribeResponseGroupMember {
	d := kmsg.NewStreamsGroupDescribeResponseGroupMember()
	d.MemberID, d.MemberEpoch, d.InstanceID, d.RackID, d.ClientID, d.ClientHost = m.id, m.epoch, m.instanceID, m.rackID, m.clientID, m.clientHost
	d.TopologyEpoch, d.ProcessID = m.client.topologyEpoch, m.client.processID
	if e := m.client.endpoint; e != nil {
		d.UserEndpoint = &kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint{Host: e.host, Port: e.port}
	}
	for _, t := range m.client.tags {
		d.ClientTags = append(d.ClientTags, kmsg.StreamsGroupDescribeResponseGroupMemberClientTag{Key: t.key, Value: t.value})
	}
	d.TaskOffsets, d.TaskEndOffsets = describedOffsets(o.offsets), describedOffsets(o.ends)
	d.Assignment, d.TargetAssignment = describedTasks(m.assigned.assignment()), describedTasks(target)
	return d
}

func describedTasks(a assignor.Assignment) kmsg.StreamsAssignment {
	return kmsg.StreamsAssignment{ActiveTasks: taskIDs(a, activeTask), StandbyTasks: taskIDs(a, standbyTask), WarmupTasks: taskIDs(a, warmupTask)}
}

func describedOffsets(offsets []kmsg.TaskOffset) []kmsg.TaskOffset {
	return slices.SortedFunc(slices.Values(offsets), func(a, b kmsg.TaskOffset) int {
		return cmp.Or(cmp.Compare(a.SubtopologyID, b.SubtopologyID), cmp.Compare(a.Partition, b.Partition))
	})
}
