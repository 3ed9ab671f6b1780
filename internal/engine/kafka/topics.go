package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/cluster"
)

// described is the metadata of one topic that exists.
func (c *Cluster) described(ctx context.Context, topic string) (*kmsg.MetadataResponse, error) {
	m, err := c.Metadata(ctx, topic)
	if err != nil {
		return nil, err
	}
	return m, known(m.Topics[0].ErrorCode, topic)
}

// known turns the error code of a topic into an error.
func known(code int16, topic string) error {
	err := errorcode.Err(code)
	if errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.InvalidTopicException) {
		return fmt.Errorf("%w: %s", cluster.ErrUnknownTopic, topic)
	}
	return err
}

// Topics implements [cluster.Cluster].
func (c *Cluster) Topics() []string {
	ctx, cancel := c.deadline()
	defer cancel()
	names, _ := c.TopicNames(ctx) // The interface has no error.
	return names
}

// TopicNames implements [engine.Engine].
func (c *Cluster) TopicNames(ctx context.Context) ([]string, error) {
	m, err := c.Metadata(ctx)
	if err != nil {
		return nil, err
	}
	names := lists.Map(m.Topics, func(t kmsg.MetadataResponseTopic) string { return *t.Topic })
	slices.Sort(names)
	return names, nil
}

// CreateTopic implements [cluster.Cluster].
func (c *Cluster) CreateTopic(t cluster.Topic) error {
	ctx, cancel := c.deadline()
	defer cancel()
	factor := cmp.Or(t.ReplicationFactor, min(3, len(c.ids())))
	n := kmsg.CreateTopicsRequestTopic{Topic: t.Name, NumPartitions: int32(t.Partitions), ReplicationFactor: int16(factor)}
	for p, replicas := range t.Replicas {
		n.NumPartitions = -1
		n.ReplicationFactor = -1
		n.ReplicaAssignment = append(n.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: replicas})
	}
	for name, value := range t.Configs {
		n.Configs = append(n.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	// If a broker is slow, Ask repeats the request at another one, which may find the topic that the first has created.
	// So only a request that changes nothing shows whether the topic existed before.
	q := &kmsg.CreateTopicsRequest{TimeoutMillis: c.waitMs(), Topics: []kmsg.CreateTopicsRequestTopic{n}, ValidateOnly: true}
	if err := c.askToCreate(ctx, q); err != nil {
		return fmt.Errorf("minikafka: create topic %s: %w", t.Name, err)
	}
	q.ValidateOnly = false
	if err := c.askToCreate(ctx, q); err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("minikafka: create topic %s: %w", t.Name, err)
	}
	return c.await(ctx, "the leaders of "+t.Name, func(ctx context.Context) error {
		for _, id := range c.informed() { // clients may ask any of them
			m, err := c.MetadataOf(ctx, id, t.Name)
			if err != nil {
				return err
			}
			if err := errorcode.Err(m.Topics[0].ErrorCode); err != nil {
				return err
			}
			for _, p := range m.Topics[0].Partitions {
				if _, err := c.Proxy.WaitLeader(ctx, t.Name, p.Partition); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// askToCreate sends a request for one topic, and returns the error of that topic.
func (c *Cluster) askToCreate(ctx context.Context, q *kmsg.CreateTopicsRequest) error {
	resp, err := c.Ask(ctx, proxy.AnyBroker, q)
	if err != nil {
		return err
	}
	r := resp.(*kmsg.CreateTopicsResponse).Topics[0]
	err = errorcode.Err(r.ErrorCode)
	if err != nil && r.ErrorMessage != nil {
		return fmt.Errorf("%w (%s)", err, *r.ErrorMessage)
	}
	return err
}

// running are the ids of the brokers that answer.
func (c *Cluster) running() (ids []int32) {
	for _, n := range c.Brokers() {
		if n.State() == cluster.Running {
			ids = append(ids, n.ID())
		}
	}
	return ids
}

// DeleteTopic implements [cluster.Cluster].
func (c *Cluster) DeleteTopic(name string) error {
	ctx, cancel := c.deadline()
	defer cancel()
	_, missing := c.described(ctx, name)
	q := &kmsg.DeleteTopicsRequest{TimeoutMillis: c.waitMs(), TopicNames: []string{name}, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}}
	resp, err := c.Ask(ctx, proxy.AnyBroker, q)
	if err == nil {
		err = known(resp.(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode, name)
	}
	wasRepeated := missing == nil && errors.Is(err, cluster.ErrUnknownTopic) // See CreateTopic.
	if err != nil && !wasRepeated {
		return fmt.Errorf("minikafka: delete topic %s: %w", name, err)
	}
	return c.await(ctx, "topic "+name+" to be gone", func(ctx context.Context) error {
		for _, id := range c.informed() {
			m, err := c.MetadataOf(ctx, id)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(m.Topics, func(t kmsg.MetadataResponseTopic) bool { return *t.Topic == name }) {
				return fmt.Errorf("broker %d still has it", id)
			}
		}
		return nil
	})
}

// Elect implements [cluster.Cluster].
func (c *Cluster) Elect(topic string, partition int32, unclean bool) (cluster.Node, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	q := &kmsg.ElectLeadersRequest{TimeoutMillis: c.waitMs()}
	if unclean {
		q.ElectionType = 1
	}
	q.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{partition}}}
	resp, err := c.Ask(ctx, proxy.AnyBroker, q)
	if err == nil {
		r := resp.(*kmsg.ElectLeadersResponse)
		err = errorcode.Err(r.ErrorCode)
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				err = errors.Join(err, known(p.ErrorCode, fmt.Sprintf("%s/%d", topic, partition)))
			}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("minikafka: elect a leader of %s/%d: %w", topic, partition, err)
	}
	return c.elected(ctx, topic, partition, unclean)
}

// elected waits until an elected leader serves clients, unless it cannot hear of its election yet.
func (c *Cluster) elected(ctx context.Context, topic string, partition int32, unclean bool) (cluster.Node, error) {
	id := int32(-1)
	return c.awaitNode(ctx, fmt.Sprintf("the elected leader of %s/%d", topic, partition), func(ctx context.Context) (name, error) {
		m, err := c.described(ctx, topic)
		if err != nil {
			return name{}, err
		}
		for _, p := range m.Topics[0].Partitions {
			if p.Partition == partition && (unclean || p.Leader == p.Replicas[0]) {
				id = p.Leader
			}
		}
		if id >= 0 && slices.Contains(c.informed(), id) {
			id, err = c.Proxy.WaitLeader(ctx, topic, partition)
		} else if id < 0 {
			err = errors.New("the brokers do not know it yet")
		}
		return name{id: id}, err
	})
}
