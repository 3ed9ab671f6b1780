package groups

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxTopology is how many subtopologies, topics and groups of topics an application may have. Each
// heartbeat looks at all of them.
const maxTopology = 5000

// CheckStreamsHeartbeat refuses heartbeats that are invalid for every streams group
// (throwIfStreamsGroupHeartbeatRequestIsInvalid): INVALID_REQUEST and STREAMS_INVALID_TOPOLOGY.
func CheckStreamsHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest) error {
	joins, all := q.MemberEpoch == joinEpoch, q.ActiveTasks != nil && q.StandbyTasks != nil && q.WarmupTasks != nil
	err := firstBroken([]rule{
		{blank(&q.MemberID), "MemberId can't be empty."},
		{blank(&q.Group), "GroupId can't be empty."},
		{blank(q.InstanceID), "InstanceId can't be empty."},
		{blank(q.RackID), "RackId can't be empty."},
		{joins && q.RebalanceTimeoutMillis == -1, "RebalanceTimeoutMs must be provided in first request."},
		{joins && (!all || len(tasksOf(q)) > 0), "ActiveTasks, StandbyTasks and WarmupTasks must be empty when (re-)joining."},
		{joins && q.Topology == nil, "Topology must be non-null when (re-)joining."},
		{!joins && q.Topology != nil, "Topology can only be provided when (re-)joining."},
		{q.MemberEpoch == leaveStaticEpoch && q.InstanceID == nil, "InstanceId can't be null."},
		{q.MemberEpoch < leaveStaticEpoch, "MemberEpoch must be greater than or equal to -2."},
		{!all && (q.ActiveTasks != nil || q.StandbyTasks != nil || q.WarmupTasks != nil), "If one task-type is non-null, all must be non-null."},
	})
	if err != nil || q.Topology == nil {
		return err
	}
	return checkTopology(q.Topology)
}

func checkTopology(t *topology) error {
	size := 0
	for _, s := range t.Subtopologies {
		size += 1 + len(s.SourceTopics) + len(s.StateChangelogTopics) + len(s.RepartitionSinkTopics) + len(s.RepartitionSourceTopics) + len(s.CopartitionGroups)
		err := firstBroken([]rule{
			{len(s.SourceTopicRegex) > 0, "Regular expressions for source topics are not supported yet."},
			{len(s.SubtopologyID) > maxSubtopology || strings.ContainsRune(s.SubtopologyID, 0), "A SubtopologyId can't have more than 15 bytes."},
			{size > maxTopology, "The topology is too large."},
		})
		if err != nil {
			return err
		}
		for _, c := range s.StateChangelogTopics {
			if c.NumPartitions != 0 {
				return refuse(ErrInvalidTopology, "Changelog topic %s must have an undefined partition count, but it is set to %d.", c.Topic, c.NumPartitions)
			}
		}
	}
	return nil
}
