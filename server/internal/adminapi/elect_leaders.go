package adminapi

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// The election types (ElectionType).
const (
	electPreferred = 0
	electUnclean   = 1
)

// ElectLeaders serves ElectLeaders (43), versions 0-2. v0 knows only preferred elections, and
// has no error for the whole request. A request without topics means all partitions; the answer
// leaves out those that need no election.
func ElectLeaders(r *broker.Request, q *kmsg.ElectLeadersRequest) (kmsg.Response, error) {
	ctx, cancel := withTimeout(r, q.TimeoutMillis)
	defer cancel()
	resp := q.ResponseKind().(*kmsg.ElectLeadersResponse)
	kind := int8(electPreferred)
	if q.Version >= 1 {
		kind = q.ElectionType
	}
	if kind != electPreferred && kind != electUnclean {
		refuseElectLeaders(q, resp, invalid("Unknown election type %d", kind))
		return resp, nil
	}
	command := election.ElectLeaders{Unclean: kind == electUnclean}
	if q.Topics != nil {
		command.Partitions = []election.PartitionRef{}
	}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			command.Partitions = append(command.Partitions, election.PartitionRef{Topic: t.Topic, Partition: p})
		}
	}
	results, err := do[[]election.ElectResult](ctx, r.Broker, &command)
	if err != nil {
		refuseElectLeaders(q, resp, err)
		return resp, nil
	}
	changed := changedTopics(results)
	if q.Topics == nil {
		// Kafka's answer names all topics, even without partitions.
		byTopic := map[string][]election.ElectResult{}
		for _, name := range r.Broker.Image().Topics.Names() {
			byTopic[name] = nil
		}
		for _, result := range results {
			byTopic[result.Topic] = append(byTopic[result.Topic], result)
		}
		for _, name := range slices.Sorted(maps.Keys(byTopic)) {
			resp.Topics = append(resp.Topics, electedTopic(name, byTopic[name]))
		}
	}
	for _, t := range q.Topics {
		resp.Topics = append(resp.Topics, electedTopic(t.Topic, results[:len(t.Partitions)]))
		results = results[len(t.Partitions):]
	}
	if len(changed) > 0 {
		r.Broker.Settle(ctx, changed)
	}
	return resp, nil
}

// refuseElectLeaders answers every named partition with the same error.
func refuseElectLeaders(q *kmsg.ElectLeadersRequest, resp *kmsg.ElectLeadersResponse, err error) {
	resp.ErrorCode = broker.ErrorCode(err)
	for _, t := range q.Topics {
		topic := kmsg.ElectLeadersResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			a := kmsg.ElectLeadersResponseTopicPartition{Partition: p}
			a.ErrorCode, a.ErrorMessage = apiError(err)
			topic.Partitions = append(topic.Partitions, a)
		}
		resp.Topics = append(resp.Topics, topic)
	}
}

func electedTopic(name string, results []election.ElectResult) kmsg.ElectLeadersResponseTopic {
	topic := kmsg.ElectLeadersResponseTopic{Topic: name}
	for _, r := range results {
		a := kmsg.ElectLeadersResponseTopicPartition{Partition: r.Partition}
		a.ErrorCode, a.ErrorMessage = describedError(r.Err)
		topic.Partitions = append(topic.Partitions, a)
	}
	return topic
}

// changedTopics returns the topics that have a result without an error.
func changedTopics(results []election.ElectResult) []string {
	var topics []string
	for _, r := range results {
		if r.Err == nil {
			topics = append(topics, r.Topic)
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}
