package groups

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// streamsNotReady is the state of a streams group whose topics are missing or do not fit its
// topology (StreamsGroupState). The other states are those of consumer groups.
const streamsNotReady = "NotReady"

// streamsGroup is a group of Kafka Streams (KIP-1071, StreamsGroup). Its members share tasks
// instead of partitions: see taskTopic.
type streamsGroup struct{ consumerGroup }

func (g streamsGroup) state(asOf int64) string {
	t := g.topology.At(asOf)
	if g.members.LenAt(asOf) > 0 && (t == nil || t.Epoch != g.metadata.At(asOf).validated) {
		return streamsNotReady
	}
	return g.consumerGroup.state(asOf)
}

func (g streamsGroup) subscribed(topic string) bool {
	return !g.empty() && reading(g.topology.Get(), topic) != nil
}

// application is what a coordinator learns from the members of a streams group. The next one has
// to learn it again.
type application struct {
	// offsets are what members have reported, by member id.
	offsets map[string]taskOffsets
	// endpoints is the epoch of the members' endpoints and their tasks.
	endpoints int32
	// shutdown is the member that asked all others to shut down, or "".
	shutdown string
}

// readBy returns the key in assignments for a topic: its id, or in streams groups that of the
// active tasks that read it.
func (g *modernGroup) readBy(topic string, id log.TopicID) log.TopicID {
	if g.kind() != streams {
		return id
	}
	if s := reading(g.topology.Get(), topic); s != nil {
		return taskTopic(activeTask, s.SubtopologyID)
	}
	return log.TopicID{}
}

// taskOffsets say how much of the state of tasks a member has, and how much there is.
type taskOffsets struct{ offsets, ends []kmsg.TaskOffset }

// keyValue is a client tag, or a config of the assignor.
type keyValue struct{ key, value string }

// streamsClient is what only members of streams groups have.
type streamsClient struct {
	topologyEpoch int32
	processID     string
	endpoint      *endpoint  // for interactive queries
	tags          []keyValue // by key
}

type endpoint struct {
	host string
	port uint16
}

func (c streamsClient) equal(o streamsClient) bool {
	return c.topologyEpoch == o.topologyEpoch && c.processID == o.processID && same(c.endpoint, o.endpoint) && slices.Equal(c.tags, o.tags)
}

// taskRole is what a member does with a task.
type taskRole byte

const (
	activeTask  taskRole = 'a'
	standbyTask taskRole = 's'
	warmupTask  taskRole = 'w' // Kafka 4.4.0 assigns none.
)

// maxSubtopology is how long the id of a subtopology may be. Kafka Streams numbers them.
const maxSubtopology = len(log.TopicID{}) - 1

// taskTopic is the key of tasks in assignments. A task is stored as a partition of a topic whose
// id is made of the task's role and its subtopology, so streams groups can use the assignments of
// consumer groups.
func taskTopic(role taskRole, subtopology string) (id log.TopicID) {
	id[0] = byte(role)
	copy(id[1:], subtopology)
	return id
}

// taskOf is the opposite of taskTopic.
func taskOf(id log.TopicID) (role taskRole, subtopology string) {
	return taskRole(id[0]), string(bytes.TrimRight(id[1:], "\x00"))
}

// inRole returns the keys of one role's tasks, by subtopology.
func inRole[V any](m map[log.TopicID]V, role taskRole) []log.TopicID {
	return slices.DeleteFunc(assignor.SortedTopics(m), func(id log.TopicID) bool { return taskRole(id[0]) != role })
}

// taskIDs are the tasks of a role, as in requests.
func taskIDs(a assignor.Assignment, role taskRole) []kmsg.TaskIDs {
	all := []kmsg.TaskIDs{}
	for _, id := range inRole(a, role) {
		_, subtopology := taskOf(id)
		all = append(all, kmsg.TaskIDs{SubtopologyID: subtopology, Partitions: a[id]})
	}
	return all
}

// taskTaken reports whether a task cannot be given to a member yet. Only one member may run a
// task, and a process may have it only once.
func (g *modernGroup) taskTaken(to *modernMember) func(log.TopicID, int32) bool {
	return func(id log.TopicID, p int32) bool {
		role, subtopology := taskOf(id)
		other := taskTopic(activeTask, subtopology)
		if role == activeTask {
			other = taskTopic(standbyTask, subtopology)
		}
		_, converts := to.assigned.has(other, p)
		for _, m := range g.members.All() {
			_, has := m.owns(id, p)
			_, hasOther := m.owns(other, p)
			sameProcess := m.client.processID == to.client.processID
			if has && (role == activeTask || sameProcess) || hasOther && sameProcess && !converts {
				return true
			}
		}
		return false
	}
}
