package producer

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

var whole = flag.Bool("whole", false, "give the correct producers all workloads, in real time")

type options = minikafka.ExploreOptions

var subjects = map[string]func(*testing.T){
	"guide":           testShop,
	"waiting":         testKind(waiting, options{Strict: true, Ignore: []string{"heartbeats"}}), // These options are harmless.
	"asynchronous":    testKind(asynchronous, options{}),
	"batching":        testKind(batching, options{}),
	"fire-and-forget": testKind(fireAndForget, options{Skip: []string{"write-refused"}}),
	"ignored errors":  testKind(fireAndForget, options{}),
	"panic":           testKind(panicking, options{}),
	"twice": func(t *testing.T) {
		testShop(t)
		testShop(t)
	},
	"no send":   testKind(func(*shop, *minikafka.Producer) {}, options{}),
	"processes": testKind(waiting, options{Processes: true}),
	"outage":    testKind(waiting, options{Outage: time.Second}),
}

const subjectEnv = "MINIKAFKA_TEST_SUBJECT"

func TestShop(t *testing.T) {
	name := os.Getenv(subjectEnv)
	switch {
	case subjects[name] != nil:
		subjects[name](t)
	case virtualSubjects[name] != nil:
		virtualSubjects[name](t)
	default:
		t.Skip("other tests run this one in a process of its own")
	}
}

// command returns the process of a subject.
func command(t testing.TB, subject string, flags ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-test.run=TestShop", "-test.timeout=5m"}, flags...)...)
	cmd.Env = append(os.Environ(), subjectEnv+"="+subject)
	return cmd
}

// expect runs a subject, checks its verdict and its output, and returns that.
func expect(t *testing.T, subject string, flags []string, passes bool, patterns ...string) string {
	t.Helper()
	out, err := command(t, subject, flags...).CombinedOutput()
	for _, pattern := range patterns {
		if passes != (err == nil) || !regexp.MustCompile(pattern).Match(out) {
			t.Fatalf("got the error %v, want passes=%v and %q in:\n%s", err, passes, pattern, out)
		}
	}
	return string(out)
}

func TestEachKindOfCodePasses(t *testing.T) {
	t.Parallel()
	var running sync.WaitGroup
	defer running.Wait()
	for _, subject := range []string{"guide", "waiting", "asynchronous", "batching", "fire-and-forget"} {
		test := func(t *testing.T) {
			flags := []string{"-test.v", "-real-time"}
			if !*whole {
				flags = []string{"-test.v", "-test.run=TestShop/^(several|close-at-once|close-after-burst)$"}
			}
			expect(t, subject, flags, true, `several +\d +10 +ok`, "PASS, after")
		}
		if *whole {
			t.Run(subject, test)
		} else {
			running.Go(func() { t.Run(subject, test) })
		}
	}
}

func TestReplayMakesOneRun(t *testing.T) {
	t.Parallel()
	out := expect(t, "ignored errors", []string{"-test.run=TestShop/large-calls/write-refused"}, false, `libraries_test.go:\d+: Lost: `, "after 4 of")
	replay := regexp.MustCompile(`replay  go test -run '(.*/\^(\d+)\$)'`).FindStringSubmatch(out)
	if replay == nil {
		t.Fatalf("there is no replay with a number of records in:\n%s", out)
	}
	row := regexp.MustCompile(`large-calls +1 +\d+ `).FindString(out)
	expect(t, "ignored errors", []string{"-test.run=" + replay[1]}, false, row, "after 2 of", "seconds  broker 0")
}

func TestOnlyVerboseListsEachFailedRun(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]int{"-test.v=false": 1, "-test.v": 2} {
		out := expect(t, "ignored errors", []string{"-test.run=TestShop/single/write-refused", flag}, false, "FAIL: 1 finding")
		if got := strings.Count(out, "--- FAIL: TestShop/"); got != want {
			t.Errorf("with %s, %d runs are listed, want %d:\n%s", flag, got, want, out)
		}
	}
}

func TestEndsBeforeTheTimeout(t *testing.T) {
	t.Parallel()
	out := expect(t, "waiting", []string{"-test.timeout=20s", "-real-time"}, false, "could not tell: .*-timeout")
	if strings.Contains(out, "panic") {
		t.Error(out)
	}
}

func TestMistakesInTheTest(t *testing.T) {
	t.Parallel()
	for subject, want := range map[string]string{
		"panic":     `Crashed: panic: out of stock\n(.*\n)+ +seen +producer.panicking.func1 .*guide_test.go`,
		"no send":   "a Producer needs Close, and Send or SendAll",
		"processes": "leave out VirtualTime or Processes",
		"outage":    "cannot honour the option Outage",
	} {
		expect(t, subject, nil, false, want)
	}
	expect(t, "twice", []string{"-test.run=TestShop/first/healthy"}, false, "only once")
	expect(t, "waiting", []string{"-test.run=TestShop/sinlge"}, false, "-run names no run")
}
