package control

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/server/cluster"
)

// change does something to a node, and returns what to print. If the node is in the wanted
// state already, that is no error: scripts may restart a broker that is running.
type change func(cluster.Node) (now string, err error)

// onNodes changes each node. If one of them is unknown, it does nothing.
func onNodes(want condition, do change) action {
	return func(e *Executor, req Request) (string, any, error) {
		nodes, err := findNodes(e.cluster, req.Args, want)
		if err != nil {
			return "", nil, err
		}
		var text strings.Builder
		for _, n := range nodes {
			now, err := do(n)
			if err != nil {
				return "", nil, err
			}
			fmt.Fprintln(&text, n, now)
		}
		return cmp.Or(text.String(), "nothing to "+req.Verb), result{Verb: req.Verb, Nodes: names(nodes...)}, nil
	}
}

func saying(do func(cluster.Node) error, now string) change {
	return func(n cluster.Node) (string, error) { return now, do(n) }
}

func stopping(do func(cluster.Node) error, now string) change {
	return func(n cluster.Node) (string, error) {
		if state := n.State(); state != cluster.Running && state != cluster.Paused && state != cluster.Stopping {
			return fmt.Sprintf("is already %s", state), nil
		}
		return now, do(n)
	}
}

func restartFlags(flags *pflag.FlagSet, req *Request) {
	flags.StringVar(&req.KafkaVersion, "kafka-version", "", "restart the broker as this `version` of Kafka")
	flags.StringVar(&req.Listen, "listen", "", "restart the broker at this `host:port`; port 0 means a free one")
}

// restart also names trouble with the real disk, which a restart of a running broker does not end.
func (e *Executor) restart(req Request) (string, any, error) {
	text, value, err := e.restartNodes(req)
	return strings.TrimSpace(text) + "\n" + DiskTrouble(e.cluster), value, err
}

func (e *Executor) restartNodes(req Request) (string, any, error) {
	if req.KafkaVersion == "" && req.Listen == "" {
		return onNodes(isDown, restart)(e, req)
	}
	if nodes, err := findNodes(e.cluster, req.Args, isDown); err == nil && len(nodes) == 0 {
		return "", nil, badRequest("no such broker is down: end one first with crash or shutdown")
	}
	return onNodes(isDown, func(n cluster.Node) (string, error) {
		err := n.RestartWith(req.KafkaVersion, req.Listen)
		return "is running again on " + n.Addr(), err
	})(e, req)
}

func restart(n cluster.Node) (string, error) {
	if n.State() == cluster.Running {
		return "is already running", nil
	}
	return "is running again", n.Restart()
}

func (e *Executor) add(req Request) (string, any, error) {
	n, err := e.cluster.AddBroker()
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("%v is running on %s", n, n.Addr()), result{Verb: req.Verb, Nodes: names(n)}, nil
}

func (e *Executor) remove(req Request) (string, any, error) {
	id, err := ParseID(req.Args[0])
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("broker %d has left the cluster", id), result{Verb: req.Verb, Nodes: req.Args}, e.cluster.RemoveBroker(id)
}
