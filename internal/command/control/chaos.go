package control

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/server/cluster"
)

// chaosResult is the result of chaos.
type chaosResult struct {
	Verb  string   `json:"verb"`
	Seed  uint64   `json:"seed"`
	Steps []string `json:"steps"`
}

// RunsChaos reports whether the chaos of the command chaos has yet to end.
func (e *Executor) RunsChaos() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.runsChaos()
}

// runsChaos needs e.mu.
func (e *Executor) runsChaos() bool { return e.run != nil && !notify.Closed(e.run.Done()) }

// chaos starts chaos, or ends it early.
func (e *Executor) chaos(req Request) (string, any, error) {
	d, err := time.ParseDuration(req.Args[0])
	if err != nil {
		return "", nil, badRequest("%q is not a time such as 30s or 5m", req.Args[0])
	}
	seed := uint64(1)
	if len(req.Args) > 1 {
		seed, err = strconv.ParseUint(req.Args[1], 10, 64)
		if err != nil {
			return "", nil, badRequest("the seed %q is not a number", req.Args[1])
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if d == 0 {
		if e.run != nil {
			e.run.Stop()
		}
		return "the chaos has ended", result{Verb: req.Verb}, nil
	}
	if e.runsChaos() {
		return "", nil, errors.New("chaos is already running: end it with chaos 0")
	}
	e.run, err = e.cluster.Chaos(seed, cluster.ChaosOptions{For: d})
	if err != nil {
		return "", nil, err
	}
	answer := chaosResult{Verb: req.Verb, Seed: seed, Steps: []string{}}
	for _, s := range e.run.Steps() {
		answer.Steps = append(answer.Steps, strings.Join(strings.Fields(s.String()), " "))
	}
	return e.run.String(), answer, nil
}
