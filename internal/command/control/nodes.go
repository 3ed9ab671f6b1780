package control

import (
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

// names are the arguments that mean these nodes.
func names(nodes ...cluster.Node) []string {
	all := make([]string, len(nodes))
	for i, n := range nodes {
		all[i] = strconv.Itoa(int(n.ID()))
		if n.IsController() {
			all[i] = "controller:" + all[i]
		}
	}
	return all
}

// condition describes which of several nodes is meant.
type condition string

const (
	isActive condition = "active" // or leads the partition
	isDown   condition = "down"
	isPaused condition = "paused"
	isAny    condition = "any" // or has a replica of the partition
)

// findNodes finds the nodes that arguments mean. A partition may mean several.
func findNodes(c cluster.Cluster, args []string, want condition) ([]cluster.Node, error) {
	var nodes []cluster.Node
	for _, arg := range args {
		var found []cluster.Node
		var err error
		switch t, _ := ParseTarget(arg); {
		case t.Group == "" && t.TransactionalID == "" && strings.Contains(arg, ","):
			found, err = findNodes(c, commaList(arg), want)
		case t.Group != "" || t.TransactionalID != "" || strings.Contains(arg, "/"):
			found, err = ofPartition(c, arg, want)
		default:
			found = make([]cluster.Node, 1)
			found[0], err = findNode(c, arg, want)
		}
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, found...)
	}
	return nodes, nil
}

// ofPartition is the leader of a partition, or for other conditions the brokers with a
// replica that fit: restart finds a crashed leader although another broker leads now.
func ofPartition(c cluster.Cluster, name string, want condition) ([]cluster.Node, error) {
	target, err := ParseTarget(name)
	if err != nil {
		return nil, err
	}
	if want == isActive {
		leader, err := target.Leader(c)
		return []cluster.Node{leader}, err
	}
	state, err := target.Locate(c)
	if err != nil {
		return nil, err
	}
	var fitting []cluster.Node
	for _, id := range state.Replicas {
		n, err := c.Broker(id)
		if err != nil {
			return nil, err
		}
		if fits(n, want) {
			fitting = append(fitting, n)
		}
	}
	return fitting, nil
}

// fits reports whether a node is paused or down, as the condition wants.
func fits(n cluster.Node, want condition) bool {
	state := n.State()
	switch want {
	case isAny:
		return true
	case isPaused:
		return state == cluster.Paused
	default:
		return state != cluster.Paused && state != cluster.Running
	}
}

// list names nodes for people.
func list(nodes []cluster.Node) string {
	return strings.Join(lists.Map(nodes, cluster.Node.String), ", ")
}

func findNode(c cluster.Cluster, name string, want condition) (cluster.Node, error) {
	if name == "controller" {
		return findController(c, want)
	}
	if id, ok := strings.CutPrefix(name, "controller:"); ok {
		n, err := ParseID(id)
		if err != nil {
			return nil, badRequest("%q is not a controller id", id)
		}
		for _, ctl := range c.Controllers() {
			if ctl.ID() == n {
				return ctl, nil
			}
		}
		return nil, badRequest("unknown controller %d", n)
	}
	id, err := ParseID(name)
	if err != nil {
		return nil, badRequest(`%q is not a node: write a broker id, TOPIC/PARTITION for its leader, "controller" or "controller:ID"`, name)
	}
	return c.Broker(id)
}

func findController(c cluster.Cluster, want condition) (cluster.Node, error) {
	all := c.Controllers()
	if len(all) == 1 {
		return all[0], nil
	}
	if want == isActive {
		return c.Controller()
	}
	fitting := slices.DeleteFunc(slices.Clone(all), func(n cluster.Node) bool { return !fits(n, want) })
	switch len(fitting) {
	case 0:
		return all[0], nil // it is in the wanted state already
	case 1:
		return fitting[0], nil
	default:
		return nil, badRequest("%d of %d controllers are %s: choose one with controller:ID", len(fitting), len(all), want)
	}
}
