package adapter

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/places"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

const (
	// stacksLimit is how long a process may take to say where it hangs. Python names its tasks within tasksLimit after its threads.
	stacksLimit = 10 * time.Second
	tasksLimit  = 2 * time.Second
	// longestLineBytes leaves room for a message, and for a result behind a long, unfinished line of a log.
	longestLineBytes = 1 << 20
)

// Producer is the adapter of test-producer for one run, as a [workload.Code] and a [workload.Process]. It reads a line
// "KEY:ID KEY:ID" for each call. It prints "started" once, and a result for each id.
type Producer struct {
	command process.Command
	// In is its standard input.
	In io.WriteCloser

	// isOpening is set when Open begins, and opened is closed when it has returned. instance is nil if it has failed.
	isOpening atomic.Bool
	opened    chan struct{}
	instance  *process.Instance
	// ended is closed when err says how the process has ended.
	ended chan struct{}
	err   error

	// log has its standard error, and the other lines of its standard output. Once it hangs, both go to stacks instead.
	log, stacks process.Tail
	hangs       atomic.Bool
}

// NewProducer returns an adapter that has yet to be opened. env is its whole environment.
func NewProducer(args, env []string) *Producer {
	command := process.Command{Args: args, Env: append(slices.Clip(env), process.StacksEnv)}
	return &Producer{command: command, opened: make(chan struct{}), ended: make(chan struct{})}
}

// Open starts the process, which is killed when ctx ends.
func (p *Producer) Open(ctx context.Context, to workload.Listener) error {
	take := func(line string) { p.take(line, to) }
	explain := func(e exit) error { return e.explain("the adapter") }
	return p.start(ctx, to, take, explain)
}

// start starts the process. take gets the lines of its standard output, and explain turns its end into an error.
func (p *Producer) start(ctx context.Context, to workload.Listener, take func(string), explain func(exit) error) (err error) {
	p.isOpening.Store(true)
	defer close(p.opened)
	lines := &Lines{Take: take, maxBytes: longestLineBytes}
	p.command.Stdout = untilHang{p, lines}
	p.command.Stderr = untilHang{p, &p.log}
	p.instance, p.In, err = process.StartWithInput(ctx, p.command)
	if err != nil {
		return judge.Undecided("the process of a run cannot be started: %w", err)
	}
	go func() {
		defer close(p.ended)
		code := p.instance.Wait()
		_, _ = lines.Write([]byte("\n")) // The last line may lack its end.
		p.err = explain(exit{code: code, isSignaled: p.instance.Signaled(), log: withoutColours(p.log.String())})
		to.Ended(p.err)
	}()
	return nil
}

// untilHang passes an output of an adapter on, until that is asked for its stacks.
type untilHang struct {
	*Producer
	to io.Writer
}

func (w untilHang) Write(output []byte) (int, error) {
	if w.hangs.Load() {
		return w.stacks.Write(output)
	}
	return w.to.Write(output)
}

// take takes a line of standard output.
func (p *Producer) take(line string, to workload.Listener) {
	line = strings.TrimSpace(withoutColours(line))
	switch id, outcome := Parse(line); {
	case line == Started:
		to.Started()
	case outcome.Delivered() && to.Result(id, nil):
	case outcome.Failed() && to.Result(id, fmt.Errorf("%.300s", cmp.Or(outcome.Reason(), "no reason"))):
		if next := ResultInLine.FindString(outcome.Reason()); next != "" { // Two threads have printed at once.
			_, _ = fmt.Fprintf(&p.log, "%.*s\n", MaxLineBytes, next)
		}
	default:
		p.addToLog(line)
	}
}

func (p *Producer) addToLog(line string) {
	switch {
	case line == "":
	case len(line) > MaxLineBytes:
		_, _ = fmt.Fprintln(&p.log, line[:MaxLineBytes/2], "...", line[len(line)-MaxLineBytes/2:])
	default:
		_, _ = fmt.Fprintln(&p.log, line) // A Tail takes all.
	}
}

// Send implements [workload.Code].
func (p *Producer) Send(records []workload.Record) {
	var line []byte
	for _, r := range records {
		line = fmt.Appendf(line, "%s:%s ", r.Key, r.ID)
	}
	line[len(line)-1] = '\n'
	_, _ = p.In.Write(line) // It fails if the process has ended, which Open reports.
}

// Close ends the input, and waits for the end of the process.
func (p *Producer) Close() error {
	_ = p.In.Close() // It is closed already if the process has ended.
	<-p.ended
	return p.err
}

// HasExited implements [workload.Process].
func (p *Producer) HasExited() bool { return notify.Closed(p.ended) }

func (p *Producer) isOpen() bool { return notify.Closed(p.opened) && p.instance != nil }

// Kill ends the process with all its children, and waits for that.
func (p *Producer) Kill() {
	if p.isOpening.Load() {
		<-p.opened // A process that is just starting has no guard yet, and would outlive an interrupted command.
	}
	if p.isOpen() {
		p.instance.Kill()
	}
}

// CPU implements [workload.Process].
func (p *Producer) CPU() time.Duration {
	if !p.isOpen() {
		return 0
	}
	return p.instance.CPU()
}

// Places asks the adapter for its stacks, and kills it.
func (p *Producer) Places() []string {
	if !p.isOpen() {
		return nil
	}
	p.hangs.Store(true)
	p.instance.AskForStacks()
	poll := time.NewTicker(100 * time.Millisecond)
	defer poll.Stop()
	// A JVM lives on, and so does Python while it waits in a library that is written in C.
	pythonBegan := sync.OnceValue(time.Now)
	for end := time.Now().Add(stacksLimit); time.Now().Before(end) && !notify.Closed(p.ended); <-poll.C {
		stacks := p.stacks.String()
		isJavaDone := strings.Contains(stacks, "\nJNI global ref")
		isPythonDone := strings.Contains(stacks, "Fatal Python error") && time.Since(pythonBegan()) > tasksLimit
		if isJavaDone || isPythonDone {
			break
		}
	}
	p.Kill()
	return places.OfDump(p.stacks.String())
}

// Output implements [workload.Process].
func (p *Producer) Output() string {
	return uncaughtInPython.ReplaceAllString(withoutColours(p.log.String()), "")
}

var colourCode = regexp.MustCompile(`\x1b\[[0-9;:]*[mK]`)

func withoutColours(text string) string { return colourCode.ReplaceAllString(text, "") }
