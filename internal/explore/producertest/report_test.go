package producertest_test

import (
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/audit"
)

func both(habits ...habit) habit {
	return func(s *shop) {
		for _, h := range habits {
			h(s)
		}
	}
}

// reportsNoErrors is code without results, whose calls count as successful.
func reportsNoErrors(s *shop) {
	firesAndForgets(s)
	s.report = func(workload.Record, error) {}
}

// endsWithoutFlush loses the results that are still on their way, as a process does.
func endsWithoutFlush(s *shop) {
	var hasEnded atomic.Bool
	s.opts = append(s.opts, kgo.ProducerLinger(time.Millisecond))
	s.report = func(r workload.Record, err error) {
		time.AfterFunc(500*time.Millisecond, func() {
			if !hasEnded.Load() {
				s.to.Result(r.ID, err)
			}
		})
	}
	s.close = func() error {
		hasEnded.Store(true)
		return nil
	}
}

// stopsInSilence sends nothing after its first error, and reports success for all records.
func stopsInSilence(s *shop) {
	var hasFailed atomic.Bool
	s.report = func(_ workload.Record, err error) { hasFailed.CompareAndSwap(false, err != nil) }
	s.send = func(records []workload.Record) {
		s.answer(records, nil)
		if !hasFailed.Load() {
			s.produce(records)
		}
	}
}

func ignoresItsTransactions(s *shop) {
	checksItsCommits(s)
	send := s.send
	s.send = func(records []workload.Record) {
		s.answer(records, nil)
		send(records)
	}
}

var (
	givesUpEarly = with(kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(5*time.Second))
	trustsLeader = with(kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()))
)

func failingKinds(r *producertest.Report) string {
	var kinds []string
	for _, f := range r.Findings {
		if f.Fails {
			kinds = append(kinds, string(f.Kind))
		}
	}
	slices.Sort(kinds)
	return strings.Join(slices.Compact(kinds), " ")
}

var causes = map[string]struct {
	habit habit
	runs  string
	// findings counts those of the text, and kinds are those of JSON.
	findings int
	kinds    string
	says     []string
}{
	"ignored results": {
		both(givesUpEarly, reportsNoErrors), "single/no-leader single/write-refused long-outage close-in-accident/no-leader silent-lookup", 1, "lost",
		[]string{"replay  single/no-leader@2", "also    Lost while brokers fail", "replay  single/write-refused@1", "Lost at a close", "A safe config"},
	},
	"a missing flush": {
		endsWithoutFlush, "close-at-once close-in-accident", 1, "hung lost",
		[]string{"without a flush (client.Flush)", "replay  close-at-once/try-1", "also    Hung: ", "replay  first/healthy"},
	},
	"no acknowledgements": {
		with(kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck())), "single/crash-before-replication single/no-leader single/write-refused", 1, "lost",
		[]string{"fix     Use kgo.RequiredAcks(kgo.AllISRAcks())."},
	},
	"no idempotence": {
		with(kgo.DisableIdempotentWrite()), "single/crash-before-answer steady/pauses/20", 1, "duplicated",
		[]string{"fix     Remove kgo.DisableIdempotentWrite"},
	},
	"ignored errors of transactions": {
		ignoresItsTransactions, "single/write-refused@3 commits/refused", 1, "lost",
		[]string{"do not retry (and in 1 more run)", "only after the commit has succeeded"},
	},
	"an error that is kept": {
		both(givesUpEarly, keepsItsError), "after-refusal/write-refused@2/6 long-outage", 1, "unrecovered",
		[]string{"after a refused record", "after a long outage", "replay  long-outage/down"},
	},
	"ignored results and a missing flush": {
		both(reportsNoErrors, lacksFlush), "single/write-refused@1 close-at-once/try-1", 1, "lost",
		[]string{"without a flush", "replay  close-at-once/try-1", "return its error", "replay  single/write-refused@1"},
	},
	"ignored results and acks=1": {
		both(trustsLeader, reportsNoErrors), "single/crash-before-replication single/write-refused@1", 2, "lost",
		[]string{"fix     Use kgo.RequiredAcks", "return its error"},
	},
	"no acknowledgements and a wrong order": {
		both(with(kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck())), rearranges(slices.Reverse)),
		"growing/calls/6 single/crash-before-replication", 2, "lost reordered",
		[]string{"fix     Use kgo.RequiredAcks", "fix     Send the records of each key", "ask for acknowledgements"},
	},
	"acks=1 and no idempotence": {
		trustsLeader, "single/crash-before-replication single/crash-before-answer", 2, "duplicated lost",
		[]string{"fix     Use kgo.RequiredAcks", "fix     Remove kgo.DisableIdempotentWrite"},
	},
	"short retries and a missing flush": {
		both(givesUpEarly, lacksFlush), "single/no-leader close-at-once/try-1", 2, "lost undelivered",
		[]string{"Retry for 30 s", "without a flush"},
	},
}

func TestOneCauseIsOneFinding(t *testing.T) {
	t.Parallel()
	const screen = 35
	title := regexp.MustCompile(`(?m)^[A-Z][a-z]+: .*\n  work `)
	for name, c := range causes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			named := 0
			count := func(test *producertest.Test) {
				test.Progress = func(p explore.Progress) { named += len(p.New) }
			}
			r := testShop(t, c.habit, only(strings.Fields(c.runs)...), count)
			mustSay(t, r, c.says...)
			mustSay(t, r, "FAIL: "+english.Plural(c.findings, "finding")+",")
			if shown := len(title.FindAllString(r.String(), -1)); shown != c.findings || named != c.findings {
				t.Errorf("the text has %d findings, and progress %d, want %d:\n%s", shown, named, c.findings, r)
			}
			if kinds := failingKinds(r); kinds != c.kinds {
				t.Errorf("the shop fails for %q, want %q:\n%s", kinds, c.kinds, r)
			}
			if lines := strings.Count(r.String(), "\n") + 1; c.findings == 1 && lines > screen {
				t.Errorf("one mistake takes %d lines:\n%s", lines, r)
			}
		})
	}
}

func TestEachStepStandsAtItsSituation(t *testing.T) {
	t.Parallel()
	r := testShop(t, both(reportsNoErrors, lacksFlush), only("single/write-refused@1", "close-at-once/try-1"))
	atClose, atRefusal, _ := strings.Cut(r.String(), "also    Lost at a refusal")
	for step, isForClose := range map[string]bool{"return its error": false, "without a flush": true} {
		if strings.Contains(atRefusal, step) == isForClose || strings.Contains(atClose, step) != isForClose {
			t.Errorf("%q is misplaced in:\n%s", step, r)
		}
	}
}

func TestRunWithoutAFaultComesFirst(t *testing.T) {
	t.Parallel()
	runs := only("growing/calls/6", "after-refusal/write-refused@2/6", "several/write-refused@4", "single/crash-before-answer")
	for name, mistake := range map[string]func([]workload.Record) []workload.Record{
		"Lost":       func(records []workload.Record) []workload.Record { return records[len(records)-1:] },
		"Duplicated": func(records []workload.Record) []workload.Record { return slices.Concat(records, records[1:]) },
	} {
		r := testShop(t, func(s *shop) {
			s.opts = append(s.opts, kgo.SoftwareNameAndVersion("kgo", "9.0.0"))
			s.report = func(workload.Record, error) {}
			s.send = func(records []workload.Record) {
				s.produce(mistake(records))
				s.answer(records, nil)
			}
		}, runs)
		first, _, _ := strings.Cut(r.String(), "replay  ")
		for _, part := range []string{name + ": ", "when    there is no fault", "try its latest version"} {
			if !strings.Contains(first, part) {
				t.Errorf("%q is missing at the beginning of:\n%s", part, r)
			}
		}
		mustSay(t, r, "Workloads that failed: growing, several")
		mustOmit(t, r, "--skip")
		for _, f := range r.Findings {
			if strings.Contains(f.Fix, "--skip") {
				t.Errorf("JSON has the fix %q", f.Fix)
			}
		}
	}
}

func TestCrashAtAStartComesLast(t *testing.T) {
	t.Parallel()
	timesOut := func(s *shop) { s.open = func() error { return errShop } }
	r := testShop(t, trustsLeader, only("first-calls/try-1", "single/crash-before-replication"), inRuns("first-calls", timesOut))
	mustSayBefore(t, r, "Lost: ", "Crashed: ")
	mustSay(t, r, "the machine is busy, lower --parallel")
}

func TestAdviceCanApply(t *testing.T) {
	t.Parallel()
	version := func(v string) habit { return both(reportsNoErrors, with(kgo.SoftwareNameAndVersion("kgo", v))) }
	neverEnds := func(s *shop) { s.close = func() error { s.hang(); return nil } }
	sendsTwice := func(s *shop) {
		s.send = func(records []workload.Record) { s.produce(slices.Concat(records, records)) }
	}
	inGo := func(test *producertest.Test) { test.Site = "shop_test.go:1" }
	for name, c := range map[string]struct {
		habit  habit
		change change
		says   string
		omits  []string
	}{
		"an old library":              {version("1.9.0"), only("single/write-refused@1"), "upgrade it", nil},
		"a new library":               {version("9.0.0"), only("single/write-refused@3"), "ProduceSync", []string{"upgrade", "a flush", "retries"}},
		"a close in an outage":        {lacksFlush, only("close-in-accident/no-leader"), "a flush", []string{"retries", "safe config", "as successful"}},
		"a close at a refusal":        {endsWithoutFlush, only("close-in-accident/write-refused"), "a flush", []string{"--skip", "up to your code"}},
		"a loss after a refusal":      {stopsInSilence, only("single/write-refused@1"), "replace it", []string{"a flush"}},
		"a drop before later sends":   {dropsWithoutBrokers, only("long-outage"), "keep it for a later attempt", []string{"a flush", "as successful"}},
		"an error before the close":   {givesUpEarly, only("single/no-leader"), "Retry for 30 s", []string{"closing the producer"}},
		"an error in the close":       {both(givesUpEarly, holds(100)), only("single/no-leader"), "closing the producer", nil},
		"copies without a fault":      {sendsTwice, only("first"), "repeated a send", []string{"pass an id", "Idempotent", "retries"}},
		"an adapter that stays":       {neverEnds, skip(), "wait for the results of its sends, and then exit", []string{"waits for the brokers"}},
		"a Go close that hangs":       {neverEnds, inGo, "Make the close end", []string{"adapter"}},
		"a wrong order with acks":     {rearranges(slices.Reverse), only("growing/calls/6"), "the same worker", []string{"acks=0"}},
		"a close that ends an outage": {both(reportsNoErrors, lacksFlush), only("close-pending"), "down until the code has ended", []string{"down for 35s"}},
		"a close without brokers":     {needsBrokersToClose(true), only("close-idle"), "waits for the brokers", []string{"adapter exit"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, c.habit, c.change)
			mustSay(t, r, c.says)
			for _, part := range c.omits {
				mustOmit(t, r, part)
			}
		})
	}
}

func TestOnlyAFailureLeavesOutTheTable(t *testing.T) {
	t.Parallel()
	const header = "runs  records  result"
	runs := only("first-calls/try-1", "single/write-refused@1")
	mustSay(t, testShop(t, safe, runs), header)

	r := testShop(t, reportsNoErrors, runs)
	mustSay(t, r, "Workloads that failed: single.\nWorkloads without a finding: first, first-calls.\n")
	mustOmit(t, r, header)
	if text := r.Verbose(); !strings.Contains(text, header) || !strings.Contains(text, "1 FAILED: lost") {
		t.Errorf("the table is missing in:\n%s", text)
	}
}

func TestOptionsKnowTheKindsOfThisTest(t *testing.T) {
	t.Parallel()
	failOn := func(kinds ...audit.Kind) change { return func(test *producertest.Test) { test.FailOn = kinds } }
	mustPass(t, testShop(t, safe, only("first"), failOn("unrecovered", "crashed", "skipped"), accept("redelivered")))
	for says, c := range map[string]change{
		"undelivered unrecovered hung crashed": accept("unrecoverd"),
		`unknown kind of finding "crash"`:      failOn("crash"),
		`"crashed" cannot be accepted`:         accept("crashed"),
	} {
		if _, err := tryShop(t, safe, c); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}
