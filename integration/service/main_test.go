// Package service gives minikafka.TestService correct and faulty services, with three client libraries.
package service

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

var all = flag.Bool("all", false, "try each design with each client and each fault, not only a sample")

// unlessSampled leaves a slow test to the flag -all.
func unlessSampled(t *testing.T, isInSample bool) {
	t.Helper()
	if !isInSample && !*all {
		t.Skip("it needs the flag -all")
	}
}

// The kinds of runs.
var (
	liveKinds = []string{"timeout-before", "timeout-after", "outage", "deploy-at-once", "slow", "rebalance"}
	kinds     = append([]string{
		"redelivery", "crash-before-replication", "kill-before", "no-leader", "write-refused", "crash-before-answer", "crash-before-write",
		"kill-after", "deploy",
	}, liveKinds...)
)

// allBut returns the value of Skip that leaves some kinds.
func allBut(kept ...string) []string {
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return slices.Contains(kept, kind) })
}

// sampled shortens a test, unless the flag -all is set. The kinds that it leaves out have tests of their own.
func sampled(o *minikafka.Options) {
	if !*all {
		o.Explore = minikafka.ExploreOptions{Outage: 3 * time.Second, Skip: liveKinds}
	}
}

// childVariable is set in a process that runs one test for its parent.
const childVariable = "SERVICE_TEST_CHILD"

func isChild() bool { return os.Getenv(childVariable) != "" }

// runAlone runs this test in a new process, and returns its output, and whether it has passed. Later flags replace the usual ones.
func runAlone(t *testing.T, flags ...string) (output string, hasPassed bool) {
	t.Helper()
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{fmt.Sprint("-all=", *all), "-test.run=" + pattern}, flags...)...)
	cmd.Env = append(os.Environ(), childVariable+"=1")
	text, err := cmd.CombinedOutput()
	return string(text), err == nil
}

// expect requires a test to pass, or to fail with some texts.
func expect(t *testing.T, failure []string, test func()) {
	t.Helper()
	if len(failure) == 0 || isChild() {
		test()
		return
	}
	output, hasPassed := runAlone(t)
	if hasPassed {
		t.Error("the test passes")
	}
	requireAll(t, output, failure...)
}

// expectPass requires a test to pass, and returns its output. In the child, it ends the test instead.
func expectPass(t *testing.T, test func()) (output string) {
	t.Helper()
	if isChild() {
		test()
		t.SkipNow()
	}
	output, hasPassed := runAlone(t)
	if !hasPassed {
		t.Fatal("the test fails:\n" + output)
	}
	return output
}

func requireNone(t *testing.T, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(output, part) {
			t.Errorf("the output has %q:\n%s", part, output)
		}
	}
}

func requireAll(t *testing.T, output string, parts ...string) {
	t.Helper()
	t.Log("\n" + output)
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("the output lacks %q", part)
		}
	}
}
