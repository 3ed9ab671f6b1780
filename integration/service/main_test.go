// Package service gives minikafka.TestService correct and faulty services, with three client libraries.
package service

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

var all = flag.Bool("all", false, "try each design with each client, not only a sample")

// childVariable is set in a process that runs one test for its parent.
const childVariable = "SERVICE_TEST_CHILD"

func isChild() bool { return os.Getenv(childVariable) != "" }

// runAlone runs this test in a new process, and returns its output, and whether it has passed. Later flags replace the usual ones.
func runAlone(t *testing.T, flags ...string) (output string, hasPassed bool) {
	t.Helper()
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-all", "-test.run=" + pattern}, flags...)...)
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

func requireAll(t *testing.T, output string, parts ...string) {
	t.Helper()
	t.Log("\n" + output)
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("the output lacks %q", part)
		}
	}
}
