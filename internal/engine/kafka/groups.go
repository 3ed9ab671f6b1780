package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/cluster"
)

// The types of keys in FindCoordinator.
const (
	ofGroups       = 0
	ofTransactions = 1
)

// coordinated is what coordinators keep: groups or transactions. S is the state of one.
type coordinated[S any] struct {
	*Cluster
	name     string // of a key
	keyType  int8
	topic    string
	list     func(ctx context.Context, of engine.Asker) ([]string, error)
	describe func(ctx context.Context, of engine.Asker, coordinator int32, key string) (S, error)
}

func (c *Cluster) groups() coordinated[cluster.GroupState] {
	return coordinated[cluster.GroupState]{
		Cluster: c, name: "group", keyType: ofGroups, topic: "__consumer_offsets", describe: engine.DescribeGroup,
		list: func(ctx context.Context, of engine.Asker) ([]string, error) {
			return engine.ListGroups(ctx, of, kmsg.ListGroupsRequest{})
		},
	}
}

// transactions lists only those in some states, if any are given.
func (c *Cluster) transactions(states ...string) coordinated[cluster.TransactionState] {
	return coordinated[cluster.TransactionState]{
		Cluster: c, name: "transactional id", keyType: ofTransactions, topic: "__transaction_state",
		list: func(ctx context.Context, of engine.Asker) ([]string, error) {
			return engine.ListTransactions(ctx, of, states...)
		},
		describe: func(ctx context.Context, of engine.Asker, coordinator int32, id string) (cluster.TransactionState, error) {
			return engine.DescribeTransaction(ctx, of, coordinator, id, c.leaderOf(ctx))
		},
	}
}

// find asks for the coordinator of a key. Kafka creates its topic.
func (c coordinated[S]) find(ctx context.Context, key string) (int32, error) {
	q := &kmsg.FindCoordinatorRequest{CoordinatorType: c.keyType, CoordinatorKeys: []string{key}}
	resp, err := engine.AskOnce[*kmsg.FindCoordinatorResponse](ctx, c.Asker(proxy.AnyBroker), q)
	if err != nil {
		return -1, err
	}
	return resp.Coordinators[0].NodeID, nil
}

// awaitCoordinator waits for a coordinator that has loaded its state, if its version can show that.
func (c coordinated[S]) awaitCoordinator(key string) (cluster.Node, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.awaitNode(ctx, "a coordinator of "+c.name+" "+key, func(ctx context.Context) (name, error) {
		id, err := c.find(ctx, key)
		if err != nil {
			return name{}, err
		}
		if _, err := c.describe(ctx, c.Asker(id), id, key); err != nil && !errors.Is(err, kerr.UnsupportedVersion) {
			return name{}, fmt.Errorf("broker %d does not coordinate it: %w", id, err)
		}
		return name{id: id}, nil
	})
}

// one describes a key. It retries while the coordinator loads or moves. If that is down, the state is "".
func (c coordinated[S]) one(ctx context.Context, key string) (state S, err error) {
	_, err = c.Metadata(ctx, c.topic)
	if errors.Is(err, cluster.ErrUnknownTopic) {
		return c.describe(ctx, nil, -1, key) // and the question creates no topic
	}
	err = c.Retry(ctx, "the coordinator of "+c.name+" "+key, func(ctx context.Context) error {
		id, err := c.find(ctx, key)
		if err == nil {
			state, err = c.describe(ctx, c.Asker(id), id, key)
		} else {
			state, _ = c.describe(ctx, failing(errNoLeader), id, key)
		}
		if errors.Is(err, kerr.CoordinatorNotAvailable) {
			if _, down := c.Coordinators(ctx, c.topic); errors.Is(down, errNoLeader) {
				return nil
			}
		}
		return err
	})
	if err != nil && !errors.Is(err, proxy.ErrUnreachable) {
		return state, fmt.Errorf("minikafka: describe %s %s: %w", c.name, key, err)
	}
	return state, nil
}

// all describes the keys of all running brokers, sorted by key.
func (c coordinated[S]) all(ctx context.Context) ([]S, error) {
	var coordinators map[string]int32
	err := c.Await(ctx, "the brokers to list each "+c.name, func(ctx context.Context) (err error) {
		coordinators, err = c.keys(ctx) // A broker that has just died fails until it leaves the metadata.
		return err
	})
	if err != nil {
		return nil, err
	}
	states := []S{}
	for _, key := range slices.Sorted(maps.Keys(coordinators)) {
		broker := coordinators[key]
		state, err := c.describe(ctx, c.Asker(broker), broker, key)
		if err != nil {
			state, err = c.one(ctx, key)
		}
		if c.keyType == ofGroups {
			err = engine.UnlessForbidden(err)
		}
		if err != nil {
			return nil, err
		}
		states = append(states, state)
	}
	return states, nil
}

// keys asks each running broker once for its keys, and returns the coordinator of each.
func (c coordinated[S]) keys(ctx context.Context) (map[string]int32, error) {
	brokers, err := c.running(ctx)
	if err != nil {
		return nil, err
	}
	coordinators := map[string]int32{}
	for _, broker := range brokers {
		keys, err := c.list(ctx, c.Asker(broker))
		if err != nil {
			return nil, fmt.Errorf("broker %d: %w", broker, err)
		}
		for _, key := range keys {
			coordinators[key] = broker
		}
	}
	return coordinators, nil
}

// failing stands for a broker that could not be found.
func failing(err error) engine.Asker {
	return func(context.Context, kmsg.Request) (kmsg.Response, error) { return nil, err }
}

var errNoLeader = errors.New("has no running leader")

// Coordinators returns all running brokers, because a cluster may hide its internal topics from the proxy's user.
func (c *Cluster) Coordinators(ctx context.Context, topic string) ([]int32, error) {
	m, err := c.Metadata(ctx, topic)
	isHidden := errors.Is(err, cluster.ErrUnknownTopic) || errors.Is(err, kerr.TopicAuthorizationFailed)
	if m == nil || (err != nil && !isHidden) {
		return nil, err
	}
	running := lists.Map(m.Brokers, func(b kmsg.MetadataResponseBroker) int32 { return b.NodeID })
	for _, p := range m.Topics[0].Partitions {
		if !slices.Contains(running, p.Leader) {
			return running, fmt.Errorf("%s/%d %w", topic, p.Partition, errNoLeader)
		}
	}
	return running, nil
}

// leaderOf finds the leaders of partitions.
func (c *Cluster) leaderOf(ctx context.Context) func(string, int32) engine.Asker {
	return func(topic string, partition int32) engine.Asker {
		m, err := c.describedPartition(ctx, topic, partition)
		if errors.Is(err, cluster.ErrUnknownTopic) {
			return nil
		}
		if err != nil {
			return failing(err)
		}
		if leader := m.Topics[0].Partitions[0].Leader; leader >= 0 {
			return c.Asker(leader)
		}
		return nil
	}
}

// Coordinator implements [cluster.Cluster].
func (c *Cluster) Coordinator(group string) (cluster.Node, error) {
	return c.groups().awaitCoordinator(group)
}

// TransactionCoordinator implements [cluster.Cluster].
func (c *Cluster) TransactionCoordinator(id string) (cluster.Node, error) {
	return c.transactions().awaitCoordinator(id)
}

// Group implements [cluster.Cluster].
func (c *Cluster) Group(id string) (cluster.GroupState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.groups().one(ctx, id)
}

// AskAboutGroup implements [engine.Engine].
func (c *Cluster) AskAboutGroup(ctx context.Context, id string) (cluster.GroupState, error) {
	broker, err := c.groups().find(ctx, id)
	if err != nil {
		return cluster.GroupState{}, errors.New("FindCoordinator has failed: " + escape.Name(err.Error()))
	}
	g, _ := engine.DescribeGroup(ctx, c.Asker(broker), broker, id) // The state shows a failure.
	return g, nil
}

// Groups implements [cluster.Cluster].
func (c *Cluster) Groups() ([]cluster.GroupState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.groups().all(ctx)
}

// Transaction implements [cluster.Cluster].
func (c *Cluster) Transaction(id string) (cluster.TransactionState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.transactions().one(ctx, id)
}

// Transactions implements [cluster.Cluster].
func (c *Cluster) Transactions() ([]cluster.TransactionState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.transactions().all(ctx)
}
