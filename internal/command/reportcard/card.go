// Package reportcard grades a client library. An adapter, which is a small program around the client,
// produces and consumes while a cluster fails over. docs/CLIENTS.md describes its protocol.
//
// A trial without faults checks the adapter, and finds out what its client can do (trial.go). Then each
// row that applies (rows.go) runs on a fresh cluster (pass.go). The verdict compares what the adapter has
// printed with the log, and with what the brokers have seen (observer.go). It takes causes and advice from the audit.
package reportcard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/server/cluster"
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
	Start func(cluster.Options) (cluster.Cluster, error)
	// Environ returns the variables in which an adapter finds the brokers, and the directory with its configs.
	Environ func(bootstrap, clientFiles string) []string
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
	// Unsafe lists the settings of the producer with which a failover can lose or duplicate records, such as acks=1.
	Unsafe []string `json:"unsafe,omitempty"`
	Rows   []Result `json:"rows"`
	// Undecided says why no row has run, such as a mistake in the adapter.
	Undecided string        `json:"undecided,omitempty"`
	Took      time.Duration `json:"took_ns"`
}

// Result is what came of a row.
type Result struct {
	// Name is a value for --only. Title is what the card prints, which for a row is its Name.
	Name        string  `json:"name"`
	Title       string  `json:"title"`
	Description string  `json:"description"`
	Outcome     Outcome `json:"outcome"`
	// Verdict is "ok", "not run", or a list such as "2 lost, producer stuck".
	Verdict string `json:"verdict"`
	// Problems are the parts of that list, without their numbers.
	Problems []Problem `json:"problems,omitempty"`
	Cause    string    `json:"cause,omitempty"`
	// Recovery is the longest time in which a partition had records to deliver, and got none. It is 0 if
	// the producer has not recovered.
	Recovery time.Duration `json:"recovery_ns,omitempty"`
	// ConsumerRecovery is the longest time for which a delivered record was not read. It is 0 if some were never read.
	ConsumerRecovery time.Duration `json:"consumer_recovery_ns,omitempty"`
	// ConsumerStarved is set if ConsumerRecovery says nothing, because some partition got no record after the failover.
	ConsumerStarved bool `json:"consumer_starved,omitempty"`
	// Produced and Consumed say whether the adapter ran as a producer, and as a consumer.
	Produced bool   `json:"produced,omitempty"`
	Consumed bool   `json:"consumed,omitempty"`
	Replay   string `json:"replay,omitempty"`
	// BrokerErrors are the last errors that brokers gave the client, and Output is the adapter's last output. A row that is ok has neither.
	BrokerErrors []string      `json:"broker_errors,omitempty"`
	Output       string        `json:"output,omitempty"`
	Took         time.Duration `json:"took_ns"`

	// mayStillWait is set if the client might have passed with more time.
	mayStillWait bool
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
	client, err := try(ctx, o, chosen)
	card.Lacks, card.Unsafe = client.lacks, client.unsafe
	switch {
	case ctx.Err() != nil:
		card.Undecided = "interrupted"
	case errors.Is(err, errTrial):
		card.Undecided = err.Error()
	case err != nil:
		return nil, err
	default:
		card.runRows(ctx, o, chosen, client)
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

func (c *Card) runRows(ctx context.Context, o Options, chosen []row, client traits) {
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
			result := row.run(ctx, o, client)
			result.Name = row.name
			result.Title, result.Description = row.name, row.description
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
		c.Undecided = "none of these rows applies to this adapter"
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
