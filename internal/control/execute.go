package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// Executor executes requests.
type Executor struct {
	cluster engine.Cluster

	mu    sync.Mutex // guards the following
	holds map[string]func()
	run   *cluster.ChaosRun // the latest one
}

// NewExecutor returns an executor for a cluster.
func NewExecutor(c engine.Cluster) *Executor {
	return &Executor{cluster: c, holds: map[string]func(){}}
}

// usageError is the error of a wrong request.
type usageError struct{ error }

func badRequest(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// result is the result of most commands.
type result struct {
	Verb string `json:"verb"`
	// Nodes are written as other commands take them.
	Nodes []string `json:"nodes,omitzero"`
	// Leader is set by elect.
	Leader *int32 `json:"leader,omitempty"`
}

// Do executes a request.
func (e *Executor) Do(req Request) Response {
	v := Verbs[req.Verb]
	if v.do == nil {
		return failure(badRequest("unknown command %q", req.Verb))
	}
	if err := v.CheckArgs(req.Verb, req.Args); err != nil {
		return failure(usageError{err})
	}
	text, value, err := v.do(e, req)
	if err != nil {
		return failure(err)
	}
	encoded, err := json.Marshal(value)
	if err != nil {
		return failure(err)
	}
	return Response{Text: strings.TrimSpace(text), Result: encoded}
}

func failure(err error) Response {
	var usage usageError
	if errors.Is(err, cluster.ErrUnknownTopic) {
		err = usageError{fmt.Errorf("%w: see minikafka topics", err)}
	}
	return Response{
		Error: strings.TrimSpace(err.Error()),
		Usage: errors.As(err, &usage) || errors.Is(err, cluster.ErrUnknownNode) || errors.Is(err, cluster.ErrArgument) ||
			errors.Is(err, engine.ErrUnsupported),
	}
}

func (e *Executor) status(Request) (string, any, error) {
	s := e.cluster.Status()
	return s.String(), s, nil
}

// stats shows the statistics of batches, or resets them.
func (e *Executor) stats(req Request) (string, any, error) {
	if len(req.Args) == 0 {
		r := e.cluster.Batches()
		return r.String(), r, nil
	}
	if req.Args[0] != "reset" {
		return "", nil, badRequest("stats %s: use stats, or stats reset", req.Args[0])
	}
	e.cluster.ResetBatches()
	return "the statistics are reset", result{Verb: req.Verb}, nil
}

// groups shows all groups, or one.
func (e *Executor) groups(req Request) (string, any, error) {
	if len(req.Args) > 0 {
		g, err := e.cluster.Group(req.Args[0])
		return g.String(), g, err
	}
	list, err := e.cluster.Groups()
	return shown(list, "there are no groups"), list, err
}

// shown describes each element of a list. For an empty list it returns none.
func shown[T fmt.Stringer](list []T, none string) string {
	if len(list) == 0 {
		return none
	}
	var text strings.Builder
	for _, s := range list {
		fmt.Fprintln(&text, s)
	}
	return text.String()
}

// transactions shows all transactional ids, or one.
func (e *Executor) transactions(req Request) (string, any, error) {
	if len(req.Args) > 0 {
		s, err := e.cluster.Transaction(req.Args[0])
		return s.String(), s, err
	}
	list, err := e.cluster.Transactions()
	return shown(list, "there are no transactions"), list, err
}

// onNodes executes a command on each node. If one of them is unknown, it does nothing.
func (e *Executor) onNodes(req Request) (string, any, error) {
	nodes, err := findNodes(e.cluster, req.Args, wanted(req.Verb))
	if err != nil {
		return "", nil, err
	}
	var text strings.Builder
	for _, n := range nodes {
		now, err := change(req.Verb, n)
		if err != nil {
			return "", nil, err
		}
		fmt.Fprintln(&text, n, now)
	}
	if len(nodes) == 0 {
		text.WriteString("nothing to " + req.Verb) // TOPIC/PARTITION meant no node
	}
	return text.String(), result{Verb: req.Verb, Nodes: names(nodes...)}, nil
}

// change executes a command on a node, and returns what to print. If the node is in the
// wanted state already, that is no error: scripts may restart a broker that is running.
func change(verb string, n engine.Node) (now string, err error) {
	state := n.State()
	up := state == cluster.Running || state == cluster.Paused || state == cluster.Stopping
	switch verb {
	case "crash", "shutdown", "power-off":
		if !up {
			return fmt.Sprintf("is already %s", state), nil
		}
	case "restart":
		if state == cluster.Running {
			return "is already running", nil
		}
	}
	switch verb {
	case "crash":
		return "crashed", n.Crash()
	case "shutdown":
		return "has shut down", n.Shutdown()
	case "restart":
		return "is running again", n.Restart()
	case "power-off":
		return "lost power", n.PowerOff()
	case "pause":
		return "is paused", n.Pause()
	default: // resume
		return "is running again", n.Resume()
	}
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
		return "", nil, badRequest("%v", err)
	}
	return fmt.Sprintf("broker %d has left the cluster", id), result{Verb: req.Verb, Nodes: req.Args}, e.cluster.RemoveBroker(id)
}

// elect elects a partition's leader.
func (e *Executor) elect(req Request) (string, any, error) {
	topic, partition, err := ParsePartition(req.Args[0])
	if err != nil {
		return "", nil, usageError{err}
	}
	leader, err := e.cluster.Elect(topic, partition, req.Unclean)
	if err != nil {
		return "", nil, err
	}
	return leads(req, leader.ID())
}

// leads says which broker leads a partition.
func leads(req Request, id int32) (string, any, error) {
	return fmt.Sprintf("broker %d leads %s", id, req.Args[0]), result{Verb: req.Verb, Leader: &id}, nil
}

// hold stops the followers of a partition from copying.
func (e *Executor) hold(req Request) (string, any, error) {
	name := req.Args[0]
	topic, partition, err := ParsePartition(name)
	if err != nil {
		return "", nil, usageError{err}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.holds[name] == nil {
		release, err := e.cluster.HoldReplication(topic, partition)
		if err != nil {
			return "", nil, err
		}
		e.holds[name] = release
	}
	return "the followers of " + name + " have stopped copying", result{Verb: req.Verb}, nil
}

// release ends a hold.
func (e *Executor) release(req Request) (string, any, error) {
	name := req.Args[0]
	if _, _, err := ParsePartition(name); err != nil {
		return "", nil, usageError{err}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	free := e.holds[name]
	if free == nil {
		return "", nil, fmt.Errorf("%s is not held", name)
	}
	free()
	delete(e.holds, name)
	return "the followers of " + name + " copy again", result{Verb: req.Verb}, nil
}
