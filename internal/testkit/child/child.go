// Package child runs a program that a test talks to, line by line.
package child

import (
	"bufio"
	"context"
	"io"
	"os"

	"github.com/minikafka/minikafka/internal/base/process"
)

// TB is the part of testing.TB that a program needs.
type TB interface {
	Helper()
	Cleanup(func())
	Context() context.Context
	Fatalf(format string, args ...any)
}

// Program is a running program. It is killed, with its children, when its test ends.
type Program struct {
	*process.Instance
	// In is its standard input.
	In io.WriteCloser
	// Lines is its standard output. The channel is closed when the program has ended.
	Lines <-chan string
}

// Start starts a command, with env in addition to the environment of this process.
func Start(t TB, command, env []string, stderr io.Writer) *Program {
	t.Helper()
	// The system's pipe has a buffer, so the program can end before the test has read its last lines.
	out, stdout, err := os.Pipe()
	if err != nil {
		t.Fatalf("%v", err)
	}
	instance, in, err := process.StartWithInput(t.Context(), process.Command{
		Args: command, Env: append(os.Environ(), env...), Stdout: stdout, Stderr: stderr,
	})
	if err != nil {
		t.Fatalf("%v", err)
	}
	t.Cleanup(func() {
		_ = out.Close() // Output that nobody reads must not delay the end.
		instance.Kill()
	})
	go func() {
		defer stdout.Close()
		<-instance.Done()
	}()
	lines := make(chan string)
	go forward(t.Context(), out, lines)
	return &Program{Instance: instance, In: in, Lines: lines}
}

// forward passes on the lines of an output, until it or ctx ends.
func forward(ctx context.Context, out io.Reader, lines chan<- string) {
	defer close(lines)
	for scanner := bufio.NewScanner(out); scanner.Scan(); {
		select {
		case lines <- scanner.Text():
		case <-ctx.Done():
			return
		}
	}
}
