package control

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/server/cluster"
)

const topicHelp = `A topic is written in one of these ways:

    orders:6              6 partitions, with a replica on each broker, up to three
    orders:6:2            6 partitions with 2 replicas
    orders=0:1,1:2,2:0    3 partitions with these replicas: brokers 0 and 1 have partition 0, and broker 0 leads it`

// ParseTopic reads a topic to create.
func ParseTopic(text string) (cluster.Topic, error) {
	bad := fmt.Errorf("%q: write name:partitions, name:partitions:replicas, or name=0:1,1:2 to place the replicas", text)
	if name, placement, placed := strings.Cut(text, "="); placed {
		t := cluster.Topic{Name: name, Replicas: map[int32][]int32{}}
		for _, brokers := range strings.Split(placement, ",") {
			for _, broker := range strings.Split(brokers, ":") {
				id, err := ParseID(broker)
				if err != nil {
					return t, bad
				}
				p := int32(t.Partitions)
				t.Replicas[p] = append(t.Replicas[p], id)
			}
			t.Partitions++
		}
		if name == "" {
			return t, bad
		}
		return t, nil
	}
	parts := strings.Split(text, ":")
	if len(parts) < 2 || len(parts) > 3 || parts[0] == "" {
		return cluster.Topic{}, bad
	}
	t := cluster.Topic{Name: parts[0]}
	for i, n := range []*int{&t.Partitions, &t.ReplicationFactor}[:len(parts)-1] {
		v, err := strconv.ParseInt(parts[i+1], 10, 32)
		if err != nil || v < 1 {
			return t, bad
		}
		*n = int(v)
	}
	return t, nil
}

// topicResult is a topic in the result of topics.
type topicResult struct {
	Name       string `json:"name"`
	Partitions int    `json:"partitions"`
}

// topics lists all topics.
func (e *Executor) topics(Request) (string, any, error) {
	all := []topicResult{}
	for _, name := range e.cluster.Topics() {
		all = append(all, topicResult{name, e.partitions(name)})
	}
	names := make([]string, len(all))
	for i, t := range all {
		names[i] = t.Name
	}
	return strings.Join(names, "\n"), all, nil
}

// partitions is the number of partitions of a topic.
func (e *Executor) partitions(topic string) int {
	n := 0
	for {
		if _, err := e.cluster.Partition(topic, int32(n)); err != nil {
			return n
		}
		n++
	}
}

// topicsResult is the result of topics create and topics delete.
type topicsResult struct {
	Verb   string   `json:"verb"`
	Topics []string `json:"topics"`
}

// createTopics creates topics. If one of them is written in a wrong way, it creates none.
func (e *Executor) createTopics(req Request) (string, any, error) {
	configs := map[string]string{}
	for _, text := range req.Configs {
		key, value, ok := strings.Cut(text, "=")
		if !ok || key == "" {
			return "", nil, badRequest("--set %q: write key=value", text)
		}
		configs[key] = value
	}
	var topics []cluster.Topic
	done := topicsResult{Verb: req.Verb}
	for _, text := range req.Args {
		t, err := ParseTopic(text)
		if err != nil {
			return "", nil, usageError{err}
		}
		t.Configs = configs
		topics, done.Topics = append(topics, t), append(done.Topics, t.Name)
	}
	for _, t := range topics {
		if err := e.cluster.CreateTopic(t); err != nil {
			return "", nil, err
		}
	}
	return "created " + strings.Join(done.Topics, ", "), done, nil
}

// deleteTopics deletes topics. If one of them is unknown, it deletes none.
func (e *Executor) deleteTopics(req Request) (string, any, error) {
	if err := e.know(req.Args); err != nil {
		return "", nil, err
	}
	for _, name := range req.Args {
		if err := e.cluster.DeleteTopic(name); err != nil {
			return "", nil, err
		}
	}
	return "deleted " + strings.Join(req.Args, ", "), topicsResult{req.Verb, req.Args}, nil
}

// know returns an error if one of the topics is unknown.
func (e *Executor) know(topics []string) error {
	known := e.cluster.Topics()
	for _, topic := range topics {
		if !slices.Contains(known, topic) {
			return badRequest("unknown topic %q: see minikafka topics", topic)
		}
	}
	return nil
}
