package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// A topology is what a Kafka Streams application reads, writes and stores (StreamsTopology). Its
// subtopologies work independently of each other. Topologies in a group are never changed.
type (
	topology    = kmsg.StreamsGroupHeartbeatRequestTopology
	subtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology
)

// Codes of the statuses in answers to heartbeats (StreamsGroupHeartbeatResponse.Status).
const (
	staleTopology       = 0
	missingSourceTopics = 1
	incorrectPartitions = 2
	// MissingInternalTopics means that the broker is creating topics of the application.
	MissingInternalTopics = 3
	shutdownApplication   = 4
	assignmentDelayed     = 5
	missingClientTags     = 6
)

// ErrInvalidTopology is a code that older versions of kerr do not have.
var ErrInvalidTopology = &kerr.Error{Message: "STREAMS_INVALID_TOPOLOGY", Code: 130}

type streamsStatus = kmsg.StreamsGroupHeartbeatResponseStatus

func status(code int8, format string, args ...any) *streamsStatus {
	return &streamsStatus{StatusCode: code, StatusDetail: fmt.Sprintf(format, args...)}
}

// reads returns the names of the topics that tasks of a subtopology read.
func reads(s *subtopology) []string {
	return slices.Concat(s.SourceTopics, topicNames(s.RepartitionSourceTopics))
}

func topicNames(infos []kmsg.TopicInfo) []string {
	var names []string
	for _, i := range infos {
		names = append(names, i.Topic)
	}
	return names
}

// reading returns the subtopology that reads a topic, or nil.
func reading(t *topology, topic string) *subtopology {
	if t == nil {
		return nil
	}
	for i := range t.Subtopologies {
		if s := &t.Subtopologies[i]; slices.Contains(reads(s), topic) {
			return s
		}
	}
	return nil
}

// StreamsTopics returns the names of all topics of a topology.
func StreamsTopics(t *kmsg.StreamsGroupHeartbeatRequestTopology) []string {
	var names []string
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		names = append(append(append(names, reads(s)...), s.RepartitionSinkTopics...), topicNames(s.StateChangelogTopics)...)
	}
	return normalized(names)
}

// plan is a topology with the partitions of its topics (ConfiguredTopology).
type plan struct {
	*topology
	image *election.Image
	// internal are the numbers of partitions that internal topics need.
	internal map[string]int32
	// missing are the internal topics that do not exist.
	missing []election.NewTopic
	// problem is what keeps the group from working, or nil.
	problem *streamsStatus
}

// newPlan decides how many partitions the internal topics have (InternalTopicManager). The only
// error is STREAMS_INVALID_TOPOLOGY.
func newPlan(t *topology, image *election.Image) (*plan, error) {
	p := &plan{topology: t, image: image, internal: map[string]int32{}}
	var missing []string
	for _, s := range t.Subtopologies {
		for _, name := range s.SourceTopics {
			if image.Topics.Get(name) == nil {
				missing = append(missing, name)
			}
		}
	}
	if len(missing) > 0 {
		p.problem = status(missingSourceTopics, "Source topics %s are missing.", summary(normalized(missing)))
		return p, nil
	}
	if err := p.sizeRepartitions(); err != nil {
		return nil, err
	}
	for i := range t.Subtopologies {
		for _, g := range t.Subtopologies[i].CopartitionGroups {
			if p.problem = p.copartition(copartitioned(&t.Subtopologies[i], g)); p.problem != nil {
				return p, nil
			}
		}
	}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		if len(reads(s)) == 0 {
			return nil, refuse(ErrInvalidTopology, "No source topics found for subtopology %s", s.SubtopologyID)
		}
		for _, c := range s.StateChangelogTopics {
			p.internal[c.Topic] = p.tasks(s)
		}
	}
	p.findMissing()
	return p, nil
}

// partitions returns how many partitions a topic has or needs, 0 if that is not known yet.
func (p *plan) partitions(topic string) int32 {
	if t := p.image.Topics.Get(topic); t != nil {
		return int32(len(t.Partitions))
	}
	return p.internal[topic]
}

// tasks returns the number of tasks of a subtopology: it has one for each partition.
func (p *plan) tasks(s *subtopology) int32 {
	most := int32(0)
	for _, topic := range reads(s) {
		most = max(most, p.partitions(topic))
	}
	return most
}

// sizeRepartitions gives repartition topics as many partitions as the topics that their records
// come from (RepartitionTopics).
func (p *plan) sizeRepartitions() error {
	for _, s := range p.Subtopologies {
		for _, r := range s.RepartitionSourceTopics {
			p.internal[r.Topic] = r.NumPartitions
		}
	}
	for range p.Subtopologies { // Each pass gets one subtopology further.
		for i := range p.Subtopologies {
			count := p.tasks(&p.Subtopologies[i])
			for _, sink := range p.Subtopologies[i].RepartitionSinkTopics {
				p.internal[sink] = cmp.Or(p.internal[sink], count)
			}
		}
	}
	for topic, count := range p.internal {
		if count == 0 {
			return refuse(ErrInvalidTopology, "Failed to compute the number of partitions of repartition topic %s. "+
				"It is in a loop, or no part of the topology writes to it.", topic)
		}
	}
	return nil
}

// copartitioned returns the names of topics that need the same number of partitions. The request
// has them as indexes; unknown ones are ignored.
func copartitioned(s *subtopology, g kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup) (sources, repartitions []string) {
	pick := func(names []string, indexes []int16) (found []string) {
		for _, i := range indexes {
			if i >= 0 && int(i) < len(names) {
				found = append(found, names[i])
			}
		}
		return found
	}
	return pick(s.SourceTopics, g.SourceTopics), pick(topicNames(s.RepartitionSourceTopics), g.RepartitionSourceTopics)
}

// copartition gives repartition topics as many partitions as the source topics of their group, or
// as the largest of them (CopartitionedTopicsEnforcer).
func (p *plan) copartition(sources, repartitions []string) *streamsStatus {
	if len(sources)+len(repartitions) == 0 {
		return nil
	}
	fixed := map[string]int32{}
	for _, s := range p.Subtopologies {
		for _, r := range s.RepartitionSourceTopics {
			if r.NumPartitions != 0 {
				fixed[r.Topic] = p.partitions(r.Topic)
			}
		}
	}
	equal, group := sources, sources
	if len(sources) == 0 {
		equal, group = slices.Sorted(maps.Keys(fixed)), repartitions // As in Kafka, also those of other groups.
	}
	need := int32(0)
	for _, topic := range equal {
		if n := p.partitions(topic); need != 0 && n != need {
			return status(incorrectPartitions, "Following topics do not have the same number of partitions: [%s]", p.sizes(group))
		}
		need = p.partitions(topic)
	}
	if len(equal) == 0 {
		for _, topic := range repartitions {
			need = max(need, p.partitions(topic))
		}
	}
	for _, topic := range repartitions {
		if n, ok := fixed[topic]; ok && n != need {
			return status(incorrectPartitions, "Number of partitions [%d] of repartition topic [%s] doesn't match number of partitions [%d] of the source topic.",
				n, topic, need)
		}
		p.internal[topic] = need
	}
	return nil
}

// sizes lists topics with their numbers of partitions as Java prints a map.
func (p *plan) sizes(topics []string) string {
	var all []string
	for _, t := range normalized(topics) {
		all = append(all, fmt.Sprintf("%s=%d", t, p.partitions(t)))
	}
	return "{" + strings.Join(all, ", ") + "}"
}

// findMissing looks for internal topics that do not exist, or have other numbers of partitions.
func (p *plan) findMissing() {
	var names []string
	for i := range p.Subtopologies {
		s := &p.Subtopologies[i]
		for _, info := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			need := p.needs(info)
			switch has := p.image.Topics.Get(info.Topic); {
			case has == nil && !slices.Contains(names, info.Topic):
				t := election.NewTopic{
					Name: info.Topic, Partitions: need, ReplicationFactor: cmp.Or(info.ReplicationFactor, -1), Configs: map[string]string{},
				}
				for _, c := range info.Configs {
					t.Configs[c.Key] = c.Value
				}
				p.missing, names = append(p.missing, t), append(names, info.Topic)
			case has != nil && int32(len(has.Partitions)) != need:
				p.missing = nil
				p.problem = status(incorrectPartitions, "Existing topic %s has different number of partitions: expected %d, found %d",
					info.Topic, need, len(has.Partitions))
				return
			}
		}
	}
	if len(names) > 0 {
		p.problem = status(MissingInternalTopics, "Internal topics are missing: %s", summary(normalized(names)))
	}
}

// needs returns how many partitions an internal topic has to have.
func (p *plan) needs(info kmsg.TopicInfo) int32 {
	return cmp.Or(info.NumPartitions, p.internal[info.Topic])
}

// eachInput calls f for each topic that a member's tasks of a role read.
func (p *plan) eachInput(o owned, role taskRole, f func(topic string, partitions []int32)) {
	for i := range p.Subtopologies {
		s := &p.Subtopologies[i]
		tasks := slices.Sorted(maps.Keys(o[taskTopic(role, s.SubtopologyID)]))
		for _, topic := range reads(s) {
			count := p.partitions(topic)
			if ps := slices.DeleteFunc(slices.Clone(tasks), func(n int32) bool { return n >= count }); len(ps) > 0 {
				f(topic, ps)
			}
		}
	}
}

// allTasks returns the tasks of all subtopologies, and those that have state.
func (p *plan) allTasks() (all, stateful []assignor.Task) {
	for i := range p.Subtopologies {
		s := &p.Subtopologies[i]
		for n := range p.tasks(s) {
			task := assignor.Task{Subtopology: s.SubtopologyID, Partition: n}
			all = append(all, task)
			if len(s.StateChangelogTopics) > 0 {
				stateful = append(stateful, task)
			}
		}
	}
	return all, stateful
}

// summary lists the first three names.
func summary(names []string) string {
	const most = 3
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d additional topics", strings.Join(names[:most], ", "), len(names)-most)
}
