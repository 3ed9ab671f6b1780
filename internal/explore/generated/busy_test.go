//go:build unix

package generated

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/done"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/supervisor"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

// The sources of a busy program's work.
const (
	fromGroup      = "group"
	fromOwnOffsets = "own-offsets"
	fromCalls      = "calls"
	fromOutbox     = "outbox"
)

// The mistakes that only busy programs have.
const (
	passesBatch     = "passes-batch" // leaves its batch at SIGTERM, and commits all of it
	startsAtEnd     = "starts-at-end"
	fixedPartitions = "fixed-partitions"
	takesNoLock     = "takes-no-lock"
)

const (
	crashLoop     = "crash-loop@busy"
	deployLoop    = "deploy-loop@busy"
	addPartitions = "add-partitions@idle"
	secondReplica = "second-replica@busy"
)

var (
	sources  = []string{fromGroup, fromOwnOffsets, fromGroup, fromCalls, fromOutbox}
	handlers = []time.Duration{5 * time.Millisecond, 20 * time.Millisecond, 100 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second}

	busyPlants = map[string][]plant{
		fromGroup: {
			{marksEarly, crashLoop, "lost", judge.TakenForDone},
			{passesBatch, deployLoop, "lost", judge.EarlyCommit}, // a busy machine can turn its stop into a kill
			{startsAtEnd, addPartitions, "lost", judge.ResetToEnd},
		},
		fromOwnOffsets: {
			{marksEarly, crashLoop, "lost", judge.TakenForDone},
			{passesBatch, deployLoop, "lost", judge.EarlyPosition},
			{fixedPartitions, addPartitions, "hung", judge.FixedPartitions},
		},
		fromCalls:  {{marksEarly, crashLoop, "lost", judge.HalfDone}, {none, deployLoop, "", ""}},
		fromOutbox: {{marksEarly, crashLoop, "lost", judge.MarkedAsSent}, {takesNoLock, secondReplica, "duplicated", judge.BothInstances}},
	}
)

// busy is what a seed has chosen for a busy program.
type busy struct {
	source, encoding string
	plant
	// handler is the time for an order. A handler that marks an order too early does so after beforeGap.
	handler, beforeGap time.Duration
	// toFile is set if its results are rows, and inBatches if it passes its input only after each poll.
	toFile, inBatches bool
	// sentTwice is the number of orders that get two results with the mistake sendsTwice.
	sentTwice int
}

func chooseBusy(seed uint64) busy {
	random := rand.New(rand.NewPCG(seed, 1))
	b := busy{source: sources[seed%uint64(len(sources))], encoding: []string{plain, noisy}[random.IntN(2)]}
	b.plant = busyPlants[b.source][random.IntN(len(busyPlants[b.source]))]
	if random.IntN(2) == 0 { // the correct version meets the same accident
		b.mistake = none
	}
	b.handler = handlers[random.IntN(len(handlers))]
	b.beforeGap = time.Duration(random.IntN(2)) * b.handler / 2
	b.toFile = (b.source == fromGroup || b.source == fromOwnOffsets) && random.IntN(2) == 0
	b.inBatches = random.IntN(2) == 0
	return b
}

func (b busy) has(mistake string) bool { return b.mistake == mistake }

func (b busy) String() string {
	return fmt.Sprintf("%s, %s, %s, handler %v, gap after %v, to file %v, in batches %v, in %s",
		b.source, b.encoding, b.mistake, b.handler, b.beforeGap, b.toFile, b.inBatches, b.accident)
}

// switches returns those of a program with the same input and output.
func (b busy) switches() switches {
	s := switches{shape: pipe, encoding: b.encoding}
	switch b.source {
	case fromCalls:
		s.shape = service
	case fromOutbox:
		s.shape = job
	}
	return s
}

// isQuick reports whether a seed takes only seconds.
func (b busy) isQuick() bool { return b.handler <= 100*time.Millisecond && !b.has(fixedPartitions) }

func TestBusyProgramsAgreeWithTheBooks(t *testing.T) {
	t.Parallel()
	seed.SkipUnlessGiven(t)
	seeds := quickSeeds(t, func(n uint64) bool { return chooseBusy(n).isQuick() })
	total := trySeeds(t, seeds, tryBusy)
	if len(seeds) >= longSearch && (total.showsTooFew() || total.undecided*10 > len(seeds)) {
		t.Error("too few accidents have shown their mistake")
	}
}

func tryBusy(t *testing.T, n uint64) trial {
	b := chooseBusy(n)
	t.Logf("MINIKAFKA_SEED=%d: %v", n, b)
	var copies []int
	starved := false
	command := b.command()
	command.WithCluster = func(ctx context.Context, r *supervisor.Run) error {
		counted, err := carryOut(ctx, r, b.switches(), b.countCopies, fmt.Sprint(busySeedEnv, "=", n))
		starved = starved || (r.Faultless() && r.InputChange == nil && slices.Contains(counted, 0))
		if !r.Faultless() {
			copies = counted
		}
		return err
	}
	o := explore.Options{Only: []string{b.accident}, Budget: time.Hour, Replay: func(string) string { return "" }}
	o.Save = saveIn(t, fmt.Sprint("busy-", n))
	r, err := explore.Explore(t.Context(), command, o)
	if err != nil && !errors.Is(err, judge.ErrUndecided) {
		t.Fatal(err)
	}
	if starved { // a very busy machine has kept it from working for longer than --quiet-for
		r.Runs = nil
		r.Undecided = "a run without faults was stopped too early"
	}
	shows := false
	for _, run := range r.Runs {
		var wrong string
		if shows, wrong = b.check(run, copies); wrong != "" {
			t.Errorf("%s; the books have the copies %v\n%s\n%s", wrong, copies, run.Verdict(), run.Output)
		}
	}
	return trial{undecided: r.Undecided, planted: !b.has(none), shows: shows}
}

// check reports whether the books show the planted mistake, and how the verdict is wrong, or "".
func (b busy) check(run *report.Run, copies []int) (shows bool, wrong string) {
	shows = slices.Contains(copies, 0)
	if b.accident == secondReplica {
		shows = slices.Max(copies) > 1
	}
	i := slices.IndexFunc(run.Findings, func(f report.Finding) bool { return f.Fails })
	switch {
	case run.Outcome == judge.Unfinished || run.Outcome == judge.NotStaged:
		return false, ""
	case run.Outcome == judge.Unclear:
		return shows, "the judge could not tell, although each record names its order"
	case shows && b.has(none):
		return false, "a correct program has not done its work"
	case !shows && i >= 0:
		return false, "a false alarm"
	case shows && (i < 0 || run.Outcome != b.outcome):
		return true, "no finding says " + string(b.outcome)
	case shows && !slices.Contains(run.Findings[i].Causes, b.cause):
		return true, fmt.Sprintf("the causes are %v instead of %s", run.Findings[i].Causes, b.cause)
	}
	return shows, ""
}

func (b busy) command() *supervisor.Command {
	command := b.switches().command()
	command.Job, command.Service = false, true
	if !b.isQuick() {
		command.Quiet = done.DefaultQuiet
	}
	if b.toFile {
		command.Results = `cat "$` + dirEnv + `/rows"`
	}
	return command
}

// countCopies returns the number of results for each order that was promised.
func (b busy) countCopies(c cluster.Cluster, books books) (copies []int, err error) {
	var output []message
	for _, line := range books.lines("rows") {
		output = append(output, message{value: line})
	}
	records, err := c.Records("out")
	for _, r := range records {
		output = append(output, message{value: string(r.Value)})
	}
	for order := 1; order <= orders; order++ {
		if b.source != fromCalls || slices.Contains(books.read("accepted"), order) {
			copies = append(copies, b.switches().copies(output, order, "invoice"))
		}
	}
	return copies, err
}
