package reportcard

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/explore/process"
	"github.com/minikafka/minikafka/internal/notify"
)

// maxLineBytes is how much is kept of each line that an adapter prints.
const maxLineBytes = 1000

// Adapter is a running adapter. It is killed, with its children, when its context ends.
type Adapter struct {
	// In is its standard input.
	In      io.WriteCloser
	process *process.Instance

	mu      sync.Mutex      // guards the following
	lines   map[string]line // by the value of the record
	partial []byte          // the line that is being printed
	first   string          // the first line that was not empty
}

// line is what an adapter has printed after a record's value: "delivered", "failed: REASON", or as a consumer nothing.
type line struct {
	outcome string
	at      time.Time
}

func (l line) delivered() bool { return l.outcome == "delivered" }
func (l line) failed() bool    { return strings.HasPrefix(l.outcome, "failed") }

// StartAdapter starts a command, with env in addition to the environment of this process.
func StartAdapter(ctx context.Context, command, env []string, stderr io.Writer) (*Adapter, error) {
	stdin, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdin.Close()
	a := &Adapter{In: in, lines: map[string]line{}}
	a.process, err = process.Start(ctx, process.Command{Args: command, Env: append(os.Environ(), env...), Stdin: stdin, Stdout: a, Stderr: stderr})
	if err != nil {
		_ = in.Close()
		return nil, fmt.Errorf("%w: %w", ErrCannotStart, err)
	}
	return a, nil
}

// Write takes the adapter's standard output.
func (a *Adapter) Write(output []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for part := range bytes.Lines(output) {
		a.partial = append(a.partial, part[:min(len(part), maxLineBytes-len(a.partial))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			a.add(strings.TrimSpace(string(a.partial)))
			a.partial = a.partial[:0]
		}
	}
	return len(output), nil
}

// add ignores lines that are not of the protocol, such as a library's log. A delivery cannot be taken back.
func (a *Adapter) add(text string) {
	if a.first == "" {
		a.first = text
	}
	value, outcome, _ := strings.Cut(text, " ")
	l := line{outcome, time.Now()}
	ofProtocol := outcome == "" || l.delivered() || l.failed()
	if _, known := a.lines[value]; ofProtocol && (!known || outcome != "") && !a.lines[value].delivered() {
		a.lines[value] = l
	}
}

func (a *Adapter) line(value string) (l line, printed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	l, printed = a.lines[value]
	return l, printed
}

func (a *Adapter) firstLine() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.first
}

// Outcome returns what the adapter has printed after the value of a record, or "".
func (a *Adapter) Outcome(value string) string {
	l, _ := a.line(value)
	return l.outcome
}

// Ended reports whether the adapter has ended, and all its output was read.
func (a *Adapter) Ended() bool { return notify.Closed(a.process.Done()) }

// Kill ends the adapter, and waits for that.
func (a *Adapter) Kill() {
	a.process.Kill()
	_ = a.In.Close() // It may be closed already.
}
