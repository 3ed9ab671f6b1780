package control

import (
	"fmt"
	"strings"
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
