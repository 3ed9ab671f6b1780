// Package reportcard grades a client library. An adapter, which is a small program around the client,
// produces and consumes while a cluster fails over. docs/CLIENTS.md describes its protocol.
//
// A trial without faults checks the adapter, and finds out what its client can do (trial.go). Then each
// row that applies (rows.go) runs on a fresh cluster (run.go). The verdict compares what the adapter has
// printed with the log, and takes causes from the audit (verdict.go).
package reportcard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/lists"
	"github.com/minikafka/minikafka/internal/release"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// ErrCannotStart is the error of a command that the operating system does not start.
var ErrCannotStart = errors.New("the adapter cannot be started")

// Options say what to grade.
type Options struct {
	// Command starts the adapter, which gets its mode and the brokers' addresses as two more arguments.
	Command      []string
	KafkaVersion string
	// Only names the rows to run; nil means all.
	Only []string
	// Timeout is how long the client may need to recover; 0 means the default of each row.
	Timeout time.Duration
	// Parallel is how many rows run at the same time.
	Parallel int
	// Start starts a cluster.
	Start func(cluster.Options) (engine.Cluster, error)
	// Replay returns the command line that runs one row again.
	Replay func(row string) string
	// Progress gets a line after each step. Its calls do not overlap.
	Progress func(line string)
}

// Outcome sums up a row.
type Outcome string

// The outcomes of a row. A skipped row does not apply to the client, and an undecided one could not be carried out.
const (
	OK        Outcome = "ok"
	Failed    Outcome = "failed"
	Skipped   Outcome = "skipped"
	Undecided Outcome = "undecided"
)

// Card has the results of a client.
type Card struct {
	KafkaVersion string `json:"kafka_version"`
	// Lacks lists what the trial has looked for in the adapter, and has not found.
	Lacks []Ability `json:"lacks,omitempty"`
	Rows  []Result  `json:"rows"`
	// Undecided says why no row has run, such as a mistake in the adapter.
	Undecided string        `json:"undecided,omitempty"`
	Took      time.Duration `json:"took_ns"`
}

// Result is what came of a row.
type Result struct {
	Name        string  `json:"name"`
	Description string  `json:"description"`
	Outcome     Outcome `json:"outcome"`
	// Verdict is "ok", "not run", or a list such as "2 lost, producer stuck".
	Verdict string `json:"verdict"`
	Cause   string `json:"cause,omitempty"`
	// Recovery is the longest time in which a partition had records to deliver, and got none. It is 0 if
	// the producer has not recovered.
	Recovery time.Duration `json:"recovery_ns,omitempty"`
	Replay   string        `json:"replay,omitempty"`
	// Output is the end of the adapter's standard error, unless the row is ok.
	Output string        `json:"output,omitempty"`
	Took   time.Duration `json:"took_ns"`
}

func notRun(outcome Outcome, cause string) Result {
	return Result{Outcome: outcome, Verdict: "not run", Cause: cause}
}

// Names returns the names of all rows.
func Names() []string { return lists.Map(rows, func(r row) string { return r.name }) }

// Grade tries the adapter, and runs the rows. It returns an error if the options are wrong, or if nothing can be started.
func Grade(ctx context.Context, o Options) (*Card, error) {
	version, err := release.Find(o.KafkaVersion)
	if err != nil {
		return nil, err
	}
	chosen, err := choose(o.Only)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	card := &Card{KafkaVersion: version.Name, Rows: []Result{}}
	card.Lacks, err = try(ctx, o, chosen)
	switch {
	case ctx.Err() != nil:
		card.Undecided = "interrupted"
	case errors.Is(err, errTrial):
		card.Undecided = err.Error()
	case err != nil:
		return nil, err
	default:
		card.runRows(ctx, o, chosen)
	}
	card.Took = time.Since(began)
	return card, nil
}

func choose(only []string) ([]row, error) {
	for _, name := range only {
		if !slices.Contains(Names(), name) {
			return nil, fmt.Errorf("unknown row %q: choose from %s", name, strings.Join(Names(), ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return len(only) > 0 && !slices.Contains(only, r.name) }), nil
}

func (c *Card) runRows(ctx context.Context, o Options, chosen []row) {
	c.Rows = make([]Result, len(chosen))
	var running sync.WaitGroup
	var mu sync.Mutex // guards finished and o.Progress
	finished := 0
	slots := make(chan struct{}, min(o.Parallel, len(chosen)))
	for i, row := range slices.Backward(chosen) { // The last rows take longest.
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			began := time.Now()
			result := row.run(ctx, o, c.Lacks)
			result.Name, result.Description = row.name, row.description
			result.Took = time.Since(began)
			if result.Outcome == Failed || result.Outcome == Undecided {
				result.Replay = o.Replay(row.name)
			}
			c.Rows[i] = result
			mu.Lock()
			defer mu.Unlock()
			finished++
			o.Progress(fmt.Sprintf("[%d/%d] %s: %s", finished, len(chosen), row.name, result.Verdict))
		})
	}
	running.Wait()
	if c.Count(Skipped) == len(chosen) {
		c.Undecided = "none of these rows applies"
	}
}

// Count returns the number of rows with an outcome.
func (c *Card) Count(outcome Outcome) (n int) {
	for _, r := range c.Rows {
		if r.Outcome == outcome {
			n++
		}
	}
	return n
}
