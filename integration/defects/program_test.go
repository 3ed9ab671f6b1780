package defects_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/child"
)

// output is what a program prints: a line for each record.
type output struct {
	t     *testing.T
	lines <-chan string
}

// start starts one of the programs, which sends the records that are written to in.
func start(t *testing.T, env []string, command ...string) (in io.WriteCloser, out output) {
	t.Helper()
	program := child.Start(t, command, env, t.Output())
	return program.In, output{t, program.Lines}
}

// expect waits for the next line, which must contain a word.
func (o output) expect(word string) {
	o.t.Helper()
	select {
	case line, running := <-o.lines:
		if !running {
			o.t.Fatalf("the program has ended; %s was expected", word)
		}
		if !strings.Contains(line, word) {
			o.t.Fatalf("%q instead of %s", line, word)
		}
	case <-time.After(time.Minute):
		o.t.Fatalf("timed out waiting for the program to print %s", word)
	}
}
