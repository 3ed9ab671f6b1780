package control

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/minikafka/minikafka/server/engine"
)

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

// showing shows all groups or transactions, or the one that the argument names.
func showing[T fmt.Stringer](one func(engine.Cluster, string) (T, error), all func(engine.Cluster) ([]T, error)) action {
	return func(e *Executor, req Request) (string, any, error) {
		if len(req.Args) > 0 {
			s, err := one(e.cluster, req.Args[0])
			return s.String(), s, err
		}
		list, err := all(e.cluster)
		return shown(list, "there are no "+req.Verb), list, err
	}
}

// shown describes each element of a list. For an empty list it returns none.
func shown[T fmt.Stringer](list []T, none string) string {
	var text strings.Builder
	for _, s := range list {
		fmt.Fprintln(&text, s)
	}
	return cmp.Or(text.String(), none)
}
