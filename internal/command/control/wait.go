package control

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

func timeoutFlag(flags *pflag.FlagSet, req *Request) {
	flags.DurationVar(&req.Timeout, "timeout", 30*time.Second, "how long to wait, such as 500ms or 2m")
}

// waiting gives an action a context with the timeout of its request.
func waiting(do action) action {
	return func(e *Executor, req Request) (string, any, error) {
		ctx, cancel := context.WithTimeout(req.Context(), req.Timeout)
		defer cancel()
		return do(e, req.WithContext(ctx))
	}
}

// healthResult is the result of wait healthy.
type healthResult struct {
	Verb string `json:"verb"`
	// Partitions are those that lack in-sync replicas, because their brokers are down.
	Partitions []cluster.PartitionState `json:"partitions,omitempty"`
}

// waitHealthy waits until all that is running works, and names the partitions that refuse writes nevertheless.
func (e *Executor) waitHealthy(req Request) (string, any, error) {
	if err := e.cluster.WaitHealthyContext(req.Context()); err != nil {
		return "", nil, err
	}
	status := e.cluster.Status()
	text := "the cluster is healthy"
	if troubles := status.Troubles(); len(troubles) > 0 {
		text = "the running brokers have settled, but:\n" + strings.Join(troubles, "\n")
	}
	troubled := slices.DeleteFunc(status.Partitions, func(p cluster.PartitionState) bool { return p.Trouble == "" })
	return text, healthResult{req.Verb, troubled}, nil
}

func waitLeaderFlags(flags *pflag.FlagSet, req *Request) {
	timeoutFlag(flags, req)
	flags.BoolVar(&req.NoLeader, "none", false, "wait until the partition has no leader, as an unclean election requires")
}

// waitLeader waits for a leader of a partition, or until it has none.
func (e *Executor) waitLeader(req Request, topic string, partition int32) (string, any, error) {
	if req.NoLeader {
		err := e.stage.Await(req.Context(), req.Args[0]+" to have no leader", func() bool {
			p, err := e.cluster.Partition(topic, partition)
			return err == nil && p.Leader < 0
		})
		return req.Args[0] + " has no leader", result{Verb: req.Verb, Leader: new(int32(-1))}, err
	}
	leader, err := e.cluster.WaitLeaderContext(req.Context(), topic, partition)
	if err != nil {
		return "", nil, err
	}
	e.stage.Test(req.Test).NoteLeader(leader.ID())
	return leads(req, leader.ID())
}

// waitCoordinator waits for the coordinator of a group or a transactional id.
func (e *Executor) waitCoordinator(req Request) (string, any, error) {
	target, err := parseRole(req.Args[0])
	if err != nil {
		return "", nil, err
	}
	var n cluster.Node
	if err := within(req.Context(), func() (err error) { n, err = target.Leader(e.cluster); return err }); err != nil {
		return "", nil, fmt.Errorf("%w (the coordinator of %v)", err, target)
	}
	return leads(req, n.ID())
}

// within stops waiting for a function when ctx ends. The cluster's time limit ends the function.
func within(ctx context.Context, wait func() error) error {
	done := make(chan error, 1)
	go func() { done <- wait() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return cluster.ErrTimeout
	}
}

// isrResult is the result of wait isr.
type isrResult struct {
	Verb string  `json:"verb"`
	ISR  []int32 `json:"isr"`
}

// waitISR waits for the in-sync replicas of a partition.
func (e *Executor) waitISR(req Request) (string, any, error) {
	topic, partition, err := ParsePartition(req.Args[0])
	if err != nil {
		return "", nil, err
	}
	brokers, err := findNodes(e.cluster, req.Args[1:], isActive)
	if err != nil {
		return "", nil, err
	}
	if slices.ContainsFunc(brokers, cluster.Node.IsController) {
		return "", nil, badRequest("a controller has no replicas: name brokers")
	}
	ids := lists.Map(brokers, cluster.Node.ID)
	if err := e.cluster.WaitISRContext(req.Context(), topic, partition, ids...); err != nil {
		return "", nil, err
	}
	state, err := e.cluster.Partition(topic, partition)
	return fmt.Sprintf("brokers %v are in sync", state.ISR), isrResult{req.Verb, state.ISR}, err
}
