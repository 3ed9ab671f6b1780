package groups

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// targetTasks is an array of tasks for each role.
func (c *codec) targetTasks(a assignor.Assignment) {
	byRole(c, a, func(taskRole) func(*assignor.Partitions) { return c.partitions })
}

// ownedTasks is the same for the tasks of a member. Active ones have assignment epochs.
func (c *codec) ownedTasks(o owned, memberEpoch int32) {
	byRole(c, o, func(role taskRole) func(*map[int32]int32) { return c.epochs(memberEpoch, role == activeTask) })
}

func byRole[V any](c *codec, m map[log.TopicID]V, element func(taskRole) func(*V)) {
	const size = 3
	for _, role := range []taskRole{activeTask, standbyTask, warmupTask} {
		byKey(c, inRole(m, role), size, func(id *log.TopicID) {
			_, subtopology := taskOf(*id)
			c.string(&subtopology)
			*id = taskTopic(role, subtopology)
		}, m, element(role))
	}
}

func (c *codec) keyValues(l *[]keyValue) {
	const size = 3
	list(c, l, size, func(kv *keyValue) {
		c.string(&kv.key)
		c.string(&kv.value)
		c.end()
	})
}

// streamsFields follow the fields that members of all groups have.
func (m *modernMember) streamsFields(c *codec) {
	c.int32(&m.rebalanceMs)
	c.int32(&m.client.topologyEpoch)
	c.string(&m.client.processID)
	present := int8(-1)
	if m.client.endpoint != nil {
		present = 1
	}
	if c.int8(&present); present == 1 {
		e := *cmp.Or(m.client.endpoint, &endpoint{})
		c.string(&e.host)
		field(c, &e.port, kbin.AppendUint16, (*kbin.Reader).Uint16)
		c.end()
		m.client.endpoint = &e
	} else {
		m.client.endpoint = nil
	}
	c.keyValues(&m.client.tags)
	c.end()
}

func (g *modernGroup) topologyRecord(t *topology) coordinator.Record {
	return record(recordKey(streamsTopology, g.groupID), func(c *codec) { topologyFields(c, t) })
}

func topologyFields(c *codec, t *topology) {
	const subtopologySize, groupSize = 8, 4
	c.int32(&t.Epoch)
	list(c, &t.Subtopologies, subtopologySize, func(s *subtopology) {
		c.string(&s.SubtopologyID)
		c.strings(&s.SourceTopics)
		c.strings(&s.SourceTopicRegex)
		c.topicInfos(&s.StateChangelogTopics)
		c.strings(&s.RepartitionSinkTopics)
		c.topicInfos(&s.RepartitionSourceTopics)
		list(c, &s.CopartitionGroups, groupSize, func(g *kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup) {
			for _, l := range []*[]int16{&g.SourceTopics, &g.SourceTopicRegex, &g.RepartitionSourceTopics} {
				list(c, l, 2, c.int16)
			}
			c.end()
		})
		c.end()
	})
	c.end()
}

func (c *codec) topicInfos(l *[]kmsg.TopicInfo) {
	const topicSize, configSize = 9, 3
	list(c, l, topicSize, func(t *kmsg.TopicInfo) {
		c.string(&t.Topic)
		c.int32(&t.NumPartitions)
		c.int16(&t.ReplicationFactor)
		list(c, &t.Configs, configSize, func(config *kmsg.TopicInfoConfig) {
			c.string(&config.Key)
			c.string(&config.Value)
			c.end()
		})
		c.end()
	})
}
