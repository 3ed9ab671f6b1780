//go:build unix

package generated

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/command/fixtures"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/supervisor"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

// The mistakes that need no accident.
const (
	outlastsPoll = "outlasts-poll" // takes more records at a time than it can handle within its poll interval
	lastWins     = "last-wins"     // keeps the update of a row that happens to finish last
	sendsTwice   = "sends-twice"
)

var (
	unprovokedPlants = []plant{
		{mistake: outlastsPoll, outcome: "hung", cause: judge.SlowBatch},
		{mistake: lastWins, outcome: "lost", cause: judge.Unordered},
		{mistake: sendsTwice, outcome: "duplicated", cause: judge.Unexpected},
	}
	// statuses are those that the orders give to their accounts.
	statuses = [orders + 1]string{1: "invited", 2: "trial", 3: "active", 4: "overdue", 5: "blocked", 6: "closed"}

	errAccepted = errors.New("explore has accepted the runs without faults")
)

// unprovoked is what a seed has chosen for a program whose mistake needs no accident. A correct version keeps the cause
// of its plant, which selects the program.
type unprovoked struct {
	busy
	settings
	// parallel is --parallel. With 2, some runs without faults overlap.
	parallel int
}

// settings are the switches that other busy programs lack.
type settings struct {
	// pollInterval and maxPollRecords are the settings of a consumer that can be evicted. If it is idempotent, it stores
	// nothing for an order that it gets again.
	pollInterval   time.Duration
	maxPollRecords int
	idempotent     bool
	// accounts is the number of rows that the orders update.
	accounts int
}

func chooseUnprovoked(seed uint64) unprovoked {
	random := rand.New(rand.NewPCG(seed, 2))
	u := unprovoked{parallel: 1 + random.IntN(2)}
	u.plant = unprovokedPlants[seed%uint64(len(unprovokedPlants))]
	if random.IntN(2) == 0 {
		u.mistake = none
	}
	u.source = fromGroup
	u.encoding = []string{plain, noisy}[random.IntN(2)]
	u.handler = handlers[random.IntN(len(handlers)-1)]
	switch u.cause {
	case judge.SlowBatch:
		u.chooseBatches(random)
	case judge.Unordered:
		u.toFile = true
		u.accounts = 2 + random.IntN(2)
	default:
		u.source = []string{fromGroup, fromCalls, fromOutbox}[random.IntN(3)]
		u.sentTwice = 1 + random.IntN(orders)
	}
	return u
}

// chooseBatches sets the switches of a consumer that can be evicted. Its correct version follows one of the pieces of advice.
func (u *unprovoked) chooseBatches(random *rand.Rand) {
	u.handler = handlers[2+random.IntN(len(handlers)-2)] // franz-go allows no interval below 100 ms
	u.toFile = random.IntN(2) == 0
	u.idempotent = random.IntN(2) == 0
	fitting := 1 + random.IntN(3)
	u.maxPollRecords = fitting + 1 + random.IntN(orders-fitting)
	switch {
	case u.has(outlastsPoll):
	case random.IntN(2) == 0:
		u.maxPollRecords = fitting
	default:
		fitting = u.maxPollRecords
	}
	u.pollInterval = time.Duration(fitting) * u.handler
}

func (s settings) accountOf(order int) string { return fmt.Sprint("acct-", 701+order%s.accounts) }

func (u unprovoked) String() string {
	return fmt.Sprintf("%s or not: %s, %s, %s, handler %v, to file %v, sent twice %d, %+v, parallel %d",
		u.cause, u.source, u.encoding, u.mistake, u.handler, u.toFile, u.sentTwice, u.settings, u.parallel)
}

func TestUnprovokedMistakesAgreeWithTheBooks(t *testing.T) {
	t.Parallel()
	seed.SkipUnlessGiven(t)
	seeds := quickSeeds(t, func(n uint64) bool { return chooseUnprovoked(n).isQuick() })
	total := trySeeds(t, seeds, tryUnprovoked)
	if len(seeds) >= longSearch && (total.showsTooFew() || total.undecided*20 > len(seeds)) {
		t.Error("too few runs have shown their mistake, or more than one seed in twenty could not tell")
	}
}

func tryUnprovoked(t *testing.T, n uint64) trial {
	u := chooseUnprovoked(n)
	t.Logf("MINIKAFKA_SEED=%d: %v", n, u)
	var started atomic.Int32
	var mu sync.Mutex // guards ledgers
	var ledgers []ledger
	command := u.command()
	command.WithCluster = func(ctx context.Context, r *supervisor.Run) error {
		if !r.Faultless() || r.InputChange != nil {
			return errAccepted
		}
		l, err := carryOut(ctx, r, u.switches(), u.readLedger, fmt.Sprint(unprovokedSeedEnv, "=", n), fmt.Sprint(runEnv, "=", started.Add(1)))
		mu.Lock()
		defer mu.Unlock()
		ledgers = append(ledgers, l)
		return err
	}
	r, err := explore.Explore(t.Context(), command, u.options())
	result := trial{planted: !u.has(none)}
	switch {
	case errors.Is(err, judge.ErrUndecided):
		result.undecided = r.Undecided
	case err != nil && !errors.Is(err, errAccepted):
		t.Fatal(err)
	}
	if slices.ContainsFunc(ledgers, u.isStarved) {
		result.undecided = "a busy machine has held up a run without faults"
		return result
	}
	result.shows = u.shows(ledgers)
	if wrong := u.disagreement(r, result); wrong != "" {
		t.Errorf("%s; the books say %+v", wrong, ledgers)
		for _, run := range r.Runs {
			t.Logf("%s\n%s", run.Verdict(), run.Output)
		}
	}
	return result
}

// disagreement returns how a report is wrong, or "".
func (u unprovoked) disagreement(r *report.Report, result trial) string {
	switch {
	case result.shows && !result.planted:
		return "a correct program has made the mistake"
	case result.undecided != "":
		return "explore could not tell, although the program has had enough time"
	case !result.shows && r.Fails():
		return "a false alarm"
	case !result.shows:
		return ""
	case !r.Fails() || r.Runs[0].Outcome != u.outcome:
		return "no finding says " + string(u.outcome)
	case len(r.Findings) != 1 || r.Findings[0].Cause != u.cause:
		return "the only cause should be " + string(u.cause)
	}
	return ""
}

func (u unprovoked) command() *supervisor.Command {
	command := u.busy.command()
	if u.cause == judge.Unordered {
		command.Inputs[0].Records = u.updates
	}
	return command
}

func (u unprovoked) updates(yield func(cluster.Record) bool) {
	for order := 1; order <= orders; order++ {
		value := fmt.Appendf(nil, `{"account":%q,"status":%q}`, u.accountOf(order), statuses[order])
		if !yield(cluster.Record{Value: value, Partition: fixtures.AnyPartition}) {
			return
		}
	}
}

func (u unprovoked) options() explore.Options {
	o := explore.Options{Runs: 1, Parallel: u.parallel, Replay: func(string) string { return "" }}
	if u.cause == judge.Unexpected {
		o.Expect = []auditor.Expectation{{Topic: "out", Count: orders}}
	}
	if u.has(outlastsPoll) { // it never ends, and two batches are enough
		o.Timeout = 8*time.Second + 2*orders*u.handler
	}
	return o
}

// ledger is what the books say about a run without faults.
type ledger struct {
	// seen are the orders that were handled, and batches has the first order of each batch.
	seen, batches []int
	// statuses has the final status of each account.
	statuses map[string]string
	// sent is the number of output records, and sending the time from the first to the last.
	sent    int
	sending time.Duration
}

func (u unprovoked) readLedger(c cluster.Cluster, b books) (ledger, error) {
	l := ledger{seen: b.read("seen"), batches: b.read("batches"), statuses: map[string]string{}}
	for _, order := range b.read("applied") {
		l.statuses[u.accountOf(order)] = statuses[order]
	}
	records, err := c.Records("out")
	l.sent = len(records)
	if l.sent > 0 {
		l.sending = records[l.sent-1].Timestamp.Sub(records[0].Timestamp)
	}
	return l, err
}

// circles reports whether the last batch has come before.
func (l ledger) circles() bool {
	last := len(l.batches) - 1
	return last > 0 && l.batches[last] == l.batches[last-1]
}

// isStarved reports whether a very busy machine has made the program so slow that no verdict is wrong.
func (u unprovoked) isStarved(l ledger) bool {
	seemsEndless := u.cause == judge.Unexpected && l.sending > 2*u.command().Quiet
	switch {
	case u.has(outlastsPoll):
		return !l.circles()
	case seemsEndless:
		return true
	}
	return len(l.seen) < orders
}

// shows reports whether the books of the runs without faults show the mistake.
func (u unprovoked) shows(ledgers []ledger) bool {
	return slices.ContainsFunc(ledgers, func(l ledger) bool {
		switch u.cause {
		case judge.SlowBatch:
			return l.circles()
		case judge.Unordered:
			return !maps.Equal(l.statuses, ledgers[0].statuses)
		default:
			return l.sent > orders
		}
	})
}
