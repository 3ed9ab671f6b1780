package adminapi

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// CreateTopics serves CreateTopics (19), versions 2-7. From v4 on -1 means the broker's default
// for partitions and replication factor; v5 returns the topic's configs, v7 its id.
func CreateTopics(r *broker.Request, q *kmsg.CreateTopicsRequest) (kmsg.Response, error) {
	ctx, cancel := withTimeout(r, q.TimeoutMillis)
	defer cancel()
	resp := q.ResponseKind().(*kmsg.CreateTopicsResponse)
	answer := func(name string, err error) {
		a := kmsg.NewCreateTopicsResponseTopic()
		a.Topic, a.Configs = name, []kmsg.CreateTopicsResponseTopicConfig{}
		a.ErrorCode, a.ErrorMessage = apiError(err)
		resp.Topics = append(resp.Topics, a)
	}
	topics, repeated := split(q.Topics, func(t kmsg.CreateTopicsRequestTopic) string { return t.Topic })
	command := election.CreateTopics{ValidateOnly: q.ValidateOnly}
	var places []int // of the command's topics in the answer
	metadataTopic := false
	for i := range topics {
		t := &topics[i]
		if t.Topic == broker.ClusterMetadata {
			metadataTopic = true
			continue
		}
		err := checkNullConfigs(r.Broker, t)
		if err == nil {
			places = append(places, len(resp.Topics))
			command.Topics = append(command.Topics, newTopic(t))
		}
		answer(t.Topic, err)
	}
	if len(places) > 0 {
		r.Broker.FitReplicas(command.Topics)
		results, err := do[[]election.CreateTopicResult](ctx, r.Broker, &command)
		var created []string
		for i, place := range places {
			switch a := &resp.Topics[place]; {
			case err != nil:
				a.ErrorCode, a.ErrorMessage = apiError(err)
			case results[i].Err != nil:
				a.ErrorCode, a.ErrorMessage = describedError(results[i].Err)
			default:
				describeCreated(r.Broker, a, &results[i])
				created = append(created, a.Topic)
			}
		}
		if len(created) > 0 && !q.ValidateOnly {
			r.Broker.Settle(ctx, created)
		}
	}
	for _, name := range repeated {
		answer(name, invalid("Duplicate topic name."))
	}
	if metadataTopic {
		answer(broker.ClusterMetadata, invalid("Creation of internal topic %s is prohibited.", broker.ClusterMetadata))
	}
	return resp, nil
}

func newTopic(t *kmsg.CreateTopicsRequestTopic) election.NewTopic {
	n := election.NewTopic{Name: t.Topic, Partitions: t.NumPartitions, ReplicationFactor: t.ReplicationFactor}
	if len(t.ReplicaAssignment) > 0 {
		n.Assignment = make(map[int32][]int32, len(t.ReplicaAssignment))
	}
	for _, p := range t.ReplicaAssignment {
		n.Assignment[p.Partition] = p.Replicas
	}
	n.DuplicatePartitions = len(n.Assignment) < len(t.ReplicaAssignment)
	if len(t.Configs) > 0 {
		n.Configs = make(map[string]string, len(t.Configs))
	}
	for _, c := range t.Configs {
		n.Configs[c.Name] = *c.Value
	}
	return n
}

// checkNullConfigs refuses configs without a value, which the command cannot carry. So it also
// makes the checks that Kafka's controller makes before this one.
func checkNullConfigs(b *broker.Broker, t *kmsg.CreateTopicsRequestTopic) error {
	var null []string
	for _, c := range t.Configs {
		if c.Value == nil {
			null = append(null, c.Name)
		}
	}
	if null == nil {
		return nil
	}
	if err := election.ValidateTopicName(t.Topic); err != nil {
		return err
	}
	if b.Image().Topics.Get(t.Topic) != nil {
		return broker.Refuse(election.ErrTopicExists, "Topic '"+t.Topic+"' already exists.")
	}
	return broker.Refuse(election.ErrInvalidConfig, "Null value not supported for topic configs: "+strings.Join(null, ","))
}

func describeCreated(b *broker.Broker, a *kmsg.CreateTopicsResponseTopic, created *election.CreateTopicResult) {
	a.TopicID, a.NumPartitions, a.ReplicationFactor = created.ID, created.Partitions, created.ReplicationFactor
	v := values(b)
	v.Own = nil // Kafka's controller answers, and does not know this broker's own configs.
	for _, c := range v.CreatedTopic(created.Configs) {
		entry := kmsg.NewCreateTopicsResponseTopicConfig()
		entry.Name, entry.Value, entry.Source, entry.IsSensitive = c.Name, c.Value, int8(c.Source), c.Sensitive
		a.Configs = append(a.Configs, entry)
	}
}
