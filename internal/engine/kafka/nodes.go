package kafka

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/cluster"
)

// Unreachable is the state of a broker that runs elsewhere and is not part of its cluster now.
const Unreachable cluster.State = "unreachable"

// firstController is the node.id of the first controller. Kafka numbers all nodes together, and
// minikafka does not.
const firstController = 1 << 20

// name is the role and the id of a node.
type name struct {
	controller bool
	id         int32
}

// Node is a broker or a controller.
type Node struct {
	name
	cluster *Cluster
	// state is that of its process. The cluster's mutex guards it.
	state cluster.State
}

// process is the node's id for Kafka.
func (n *Node) process() int32 {
	if n.controller {
		return firstController + n.id
	}
	return n.id
}

func (c *Cluster) node(of name) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes[of] == nil {
		c.nodes[of] = &Node{name: of, cluster: c, state: cluster.Running}
	}
	return c.nodes[of]
}

func (c *Cluster) broker(id int32) cluster.Node { return c.node(name{id: id}) }

// ids are the ids of the brokers, running or not.
func (c *Cluster) ids() []int32 {
	if c.processes != nil {
		return c.processes.Brokers()
	}
	return c.IDs()
}

// Brokers implements [cluster.Cluster].
func (c *Cluster) Brokers() []cluster.Node { return lists.Map(c.ids(), c.broker) }

// running returns the ids of the brokers that are running. Of a cluster that runs elsewhere, those are the ones in its metadata.
func (c *Cluster) running(ctx context.Context) (ids []int32, err error) {
	if c.processes != nil {
		return slices.DeleteFunc(slices.Clone(c.ids()), func(id int32) bool { return c.broker(id).State() != cluster.Running }), nil
	}
	q := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}} // none
	err = c.Retry(ctx, "the brokers", func(ctx context.Context) error {
		m, err := engine.AskOnce[*kmsg.MetadataResponse](ctx, c.Asker(proxy.AnyBroker), q)
		if err == nil {
			ids = slices.Sorted(slices.Values(lists.Map(m.Brokers, func(b kmsg.MetadataResponseBroker) int32 { return b.NodeID })))
		}
		return err
	})
	return ids, err
}

// Broker implements [cluster.Cluster].
func (c *Cluster) Broker(id int32) (cluster.Node, error) {
	if ids := c.ids(); !slices.Contains(ids, id) {
		return nil, fmt.Errorf("%w: broker %d: the brokers are %s", cluster.ErrUnknownNode, id, strings.Trim(fmt.Sprint(ids), "[]"))
	}
	return c.broker(id), nil
}

// quorum asks for the leader and the voters of the controllers.
func (c *Cluster) quorum(ctx context.Context) (leader int32, voters []int32, err error) {
	p, err := c.Quorum(ctx)
	if err != nil {
		return -1, nil, err
	}
	for _, v := range p.CurrentVoters {
		voters = append(voters, c.controllerID(v.ReplicaID))
	}
	slices.Sort(voters)
	return c.controllerID(p.LeaderID), voters, nil
}

// controllerID is a controller's id for users.
func (c *Cluster) controllerID(process int32) int32 {
	if c.processes == nil {
		return process
	}
	return process - firstController
}

// Controller implements [cluster.Cluster].
func (c *Cluster) Controller() (cluster.Node, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.awaitNode(ctx, "an active controller", func(ctx context.Context) (name, error) {
		leader, _, err := c.quorum(ctx)
		return name{controller: true, id: leader}, err
	})
}

// Controllers implements [cluster.Cluster]. There are none if the cluster does not describe them.
func (c *Cluster) Controllers() []cluster.Node {
	ids := c.controllers
	if c.processes == nil {
		ctx, cancel := context.WithTimeout(context.Background(), soon)
		defer cancel()
		_ = c.Retry(ctx, "the controllers", func(ctx context.Context) (err error) {
			_, ids, err = c.quorum(ctx)
			return err
		})
	}
	return lists.Map(ids, func(id int32) cluster.Node { return c.node(name{controller: true, id: id}) })
}

// Leader implements [cluster.Cluster].
func (c *Cluster) Leader(topic string, partition int32) (cluster.Node, error) {
	p, err := c.Partition(topic, partition)
	if err != nil {
		return nil, err
	}
	if p.Leader < 0 {
		return nil, fmt.Errorf("%w: %s/%d", cluster.ErrNoLeader, topic, partition)
	}
	return c.broker(p.Leader), nil
}

// ID is the node's id. Brokers and controllers are numbered separately.
func (n *Node) ID() int32 { return n.id }

// IsController reports whether the node is a controller, not a broker.
func (n *Node) IsController() bool { return n.controller }

// String is the role and the id, such as "broker 1".
func (n *Node) String() string {
	if n.controller {
		return fmt.Sprintf("controller %d", n.id)
	}
	return fmt.Sprintf("broker %d", n.id)
}

// Addr is the address of the proxy for a broker.
func (n *Node) Addr() string {
	if n.controller {
		return ""
	}
	return n.cluster.Addr(n.id)
}

// Addrs are the addresses of a broker by the names of its listeners.
func (n *Node) Addrs() map[string]string {
	if n.controller {
		return map[string]string{}
	}
	return map[string]string{"PLAINTEXT": n.Addr()}
}

// CloseClientConnections resets the connections of all clients of a broker.
func (n *Node) CloseClientConnections() error {
	if n.controller {
		return n.notBroker()
	}
	n.cluster.FinishProducing()
	n.cluster.Stage().NoteDisconnect(n.id)
	n.cluster.Reset(n.id)
	return nil
}

func (n *Node) notBroker() error { return fmt.Errorf("%w: %v is not a broker", cluster.ErrArgument, n) }

// checkResponds returns the error of minikafka's own engine if the node is known not to serve requests.
func (n *Node) checkResponds() error {
	if n.controller {
		return n.notBroker() // Otherwise the request would go to the broker with the same id.
	}
	if n.cluster.processes == nil {
		return nil
	}
	switch state := n.State(); state {
	case cluster.Running:
		return nil
	case cluster.Paused:
		return fmt.Errorf("%w: %v: Resume it", cluster.ErrPaused, n)
	default:
		return fmt.Errorf("%w: %v is %s: Restart it first", cluster.ErrNotRunning, n, state)
	}
}
