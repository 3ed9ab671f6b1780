package recovery

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"testing/synctest"
	"time"
)

var installed = flag.String("installed", "", "the directory in which .ci/packages has installed the programs")

// shopEnv names the variable that chooses the behaviour of the shop, in each language.
const shopEnv = "MINIKAFKA_TEST_SHOP"

var shops = []struct {
	kind string
	// failingTest is the first word of the test that finds the shop's bug. A correct shop has none, and runs all tests.
	failingTest string
	want        string // in the output
}{
	{kind: "waits"},
	{kind: "fails-fast"},
	{kind: "refuses-to-start", want: "the shop refuses to start"},
	{kind: "aborts"}, // It also waits for the brokers before it starts.
	{"turns-off", "starts", `Lost: "late-\d-order"`},
	{"keeps-failed-connect", "starts", "the late order fails"},
	{"never-aborts", "continues", "the next order fails"},
	{"hangs-in-close", "stops", "the close hangs"},
	{"hangs-unconnected", "stops", "the close hangs"},
}

// runner runs the page's tests in one language.
type runner struct {
	// command runs the tests whose names contain a word.
	command func(shop, word string) []string
	// allPassed matches the output if three tests have passed.
	allPassed string
}

func goRunner(clock string) runner {
	return runner{
		command: func(_, word string) []string {
			return []string{os.Args[0], "-test.v", "-test.run=TestPage/" + clock + "/" + word}
		},
		allPassed: `(\s+--- PASS: TestPage/.*){3}`,
	}
}

var realTimeRunners = map[string]runner{
	"go": goRunner("real"),
	"python": {
		command: func(shop, word string) []string {
			file := "test_recovery.py"
			if shop == "aborts" || shop == "never-aborts" {
				file = "test_two_attempts.py" // as the page advises for librdkafka
			}
			return []string{".venv/bin/pytest", "-rs", "--tb=short", "-k", word, file}
		},
		allPassed: "3 passed",
	},
	"node": {
		command: func(_, word string) []string {
			return []string{"node", "--test", "--test-force-exit", "--test-name-pattern=^" + word, "recovery.test.js"}
		},
		allPassed: "pass 3",
	},
	"java": {
		command: func(_, word string) []string {
			return []string{
				"java", "-XX:TieredStopAtLevel=1", "-cp", "classes:jars/*", "org.junit.platform.console.ConsoleLauncher",
				"execute", "--select-class=RecoveryTest", "--include-methodname=.*#" + word + ".*",
			}
		},
		allPassed: "3 tests successful",
	},
}

func TestPage(t *testing.T) {
	if os.Getenv(shopEnv) == "" {
		t.Skip("other tests run this one in a process of its own")
	}
	for name, test := range map[string]func(*testing.T){
		"starts":    testStartsWithoutBrokers,
		"continues": testContinuesAfterRefusal,
		"stops":     testStopsWithoutBrokers,
	} {
		t.Run("real/"+name, test)
		t.Run("virtual/"+name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

func TestVerdictsInVirtualTime(t *testing.T) {
	t.Parallel()
	goRunner("virtual").checkVerdicts(t)
}

func TestVerdictsInRealTime(t *testing.T) {
	if *installed == "" {
		t.Skip("it needs -installed: run .ci/packages recovery")
	}
	t.Parallel()
	for language, r := range realTimeRunners {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			r.checkVerdicts(t)
		})
	}
}

func (r runner) checkVerdicts(t *testing.T) {
	for _, shop := range shops {
		t.Run(shop.kind, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			command := r.command(shop.kind, shop.failingTest)
			cmd := exec.CommandContext(ctx, command[0], command[1:]...)
			cmd.Dir = *installed
			cmd.Env = append(cmd.Environ(), shopEnv+"="+shop.kind)
			cmd.WaitDelay = time.Minute
			out, err := cmd.CombinedOutput()
			if ctx.Err() != nil {
				t.Fatalf("timed out waiting for the tests:\n%s", out)
			}
			passed := err == nil
			isCorrect := shop.failingTest == ""
			if want := cmp.Or(shop.want, r.allPassed); passed != isCorrect || !regexp.MustCompile(want).Match(out) {
				t.Errorf("got the error %v, want passed=%v and %q in:\n%s", err, isCorrect, want, out)
			}
			if isCorrect && bytes.Contains(out, []byte("a producer has given up")) {
				t.Errorf("a correct shop has got a warning:\n%s", out)
			}
		})
	}
}
