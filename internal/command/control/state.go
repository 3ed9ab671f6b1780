package control

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// statusResult is the result of status.
type statusResult struct {
	cluster.Status
	DiskError string `json:"disk_error,omitempty"`
}

func (e *Executor) status(Request) (string, any, error) {
	s := statusResult{e.cluster.Status(), DiskTrouble(e.cluster)}
	text := s.String()
	if s.ClusterID == "" {
		text += "the partitions are unknown, because no broker responds\n"
	}
	return text + s.DiskError, s, nil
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

// coordinatorsWithin is how long a list waits for coordinators. That is enough for a failover with the default timings.
const coordinatorsWithin = 5 * time.Second

// description is a group or a transaction.
type description interface {
	fmt.Stringer
	isDead() bool
}

// listIDs waits until all coordinators have listed their groups or transactions.
func (e *Executor) listIDs(ctx context.Context, what string, list func(*engine.Stage, context.Context) ([]string, error)) (ids []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, min(coordinatorsWithin, e.stage.Patience))
	defer cancel()
	err = e.stage.AskUntil(ctx, "the coordinators that know all "+what, func() (err error) {
		ids, err = list(e.stage, ctx)
		return err
	})
	if engine.IsFinal(err) {
		return nil, fmt.Errorf("cannot list the %s: %w", what, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: try again when the brokers are back, or name one of the %s", err, what)
	}
	return ids, nil
}

// FirstGroups describes up to limit groups that match, as the command groups does, and counts all groups. Those with members come first.
// The limit does not apply to the chosen group.
func (e *Executor) FirstGroups(ctx context.Context, limit int, chosen string, matches func(cluster.GroupState) bool) (groups any, total int, err error) {
	ids, err := e.listIDs(ctx, "groups", (*engine.Stage).GroupIDsActiveFirst)
	if err != nil {
		return nil, 0, err
	}
	e.finishReplication()
	first := []groupResult{}
	for _, id := range ids {
		if len(first) >= limit && id != chosen {
			continue
		}
		g, err := e.cluster.Group(id)
		if err := cmp.Or(engine.UnlessForbidden(err), ctx.Err()); err != nil {
			return nil, 0, err
		}
		if g.State != cluster.DeadGroup && matches(g) {
			first = append(first, withLag(e.cluster, g))
		}
	}
	return first, len(ids), nil
}

// showing shows all groups or transactions, or the one that the argument names.
func showing[T description](describe func(cluster.Cluster, string) (T, error), list func(*engine.Stage, context.Context) ([]string, error)) action {
	return func(e *Executor, req Request) (string, any, error) {
		if len(req.Args) > 0 {
			s, err := describe(e.cluster, req.Args[0])
			return s.String(), s, err
		}
		ids, err := e.listIDs(req.Context(), req.Verb, list)
		if err != nil {
			return "", nil, err
		}
		all := []T{}
		for _, id := range ids {
			s, err := describe(e.cluster, id)
			if engine.UnlessForbidden(err) != nil {
				return "", nil, err
			}
			if !s.isDead() {
				all = append(all, s)
			}
		}
		return shown(all, "there are no "+req.Verb), all, nil
	}
}

// transactionResult is a transactional id in the result of transactions.
type transactionResult struct{ cluster.TransactionState }

func describeTransaction(c cluster.Cluster, id string) (transactionResult, error) {
	s, err := c.Transaction(id)
	return transactionResult{s}, err
}

func (t transactionResult) isDead() bool { return t.State == cluster.DeadTransaction }

// shown describes each element of a list. For an empty list it returns none.
func shown[T fmt.Stringer](list []T, none string) string {
	var text strings.Builder
	for _, s := range list {
		fmt.Fprintln(&text, s)
	}
	return cmp.Or(text.String(), none)
}
