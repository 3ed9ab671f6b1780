package adapter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/places"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// Producer is the adapter of test-producer for one run, as a [workload.Code] and a [workload.Process]. It reads a line
// "KEY:ID KEY:ID" for each call. It prints "started" once, and a result for each id.
type Producer struct {
	args, env []string
	// In is its standard input.
	In io.WriteCloser

	// opened is closed when Open has returned. instance is nil if that has failed.
	opened   chan struct{}
	instance *process.Instance
	// ended is closed when err says how the process has ended.
	ended chan struct{}
	err   error

	// log has its standard error, and the other lines of its standard output. Once it hangs, both go to stacks instead.
	log, stacks process.Tail
	hangs       atomic.Bool
}

// NewProducer returns an adapter that has yet to be opened. env is its whole environment.
func NewProducer(args, env []string) *Producer {
	return &Producer{args: args, env: append(slices.Clip(env), process.StacksEnv), opened: make(chan struct{}), ended: make(chan struct{})}
}

// Open starts the process, which is killed when ctx ends.
func (p *Producer) Open(ctx context.Context, to workload.Listener) (err error) {
	defer close(p.opened)
	lines := &Lines{Take: func(line string) { p.take(line, to) }}
	p.instance, p.In, err = process.StartWithInput(ctx, process.Command{
		Args: p.args, Env: p.env, Stdout: untilHang{p, lines}, Stderr: untilHang{p, &p.log},
	})
	if err != nil {
		return err
	}
	go func() {
		defer close(p.ended)
		code := p.instance.Wait()
		_, _ = lines.Write([]byte("\n")) // The last line may lack its end.
		p.err = exitError(code, p.log.String())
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
	switch id, outcome := Parse(line); {
	case line == "":
	case line == "started":
		to.Started()
	case outcome.Delivered() && to.Result(id, nil):
	case outcome.Failed() && to.Result(id, fmt.Errorf("%.300s", cmp.Or(outcome.Reason(), "no reason"))):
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

func (p *Producer) isOpen() bool { return notify.Closed(p.opened) && p.instance != nil }

// Kill ends the process with all its children, and waits for that.
func (p *Producer) Kill() {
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
	const limit = 10 * time.Second
	if !p.isOpen() {
		return nil
	}
	p.hangs.Store(true)
	p.instance.AskForStacks()
	poll := time.NewTicker(100 * time.Millisecond)
	defer poll.Stop()
	// A JVM lives on, and ends its list of threads with this line.
	for end := time.Now().Add(limit); time.Now().Before(end); <-poll.C {
		if notify.Closed(p.ended) || strings.Contains(p.stacks.String(), "\nJNI global ref") {
			break
		}
	}
	p.Kill()
	return places.OfDump(p.stacks.String())
}

// Output implements [workload.Process].
func (p *Producer) Output() string { return p.log.String() }

var (
	// fatalSignals are the exit codes after SIGILL, SIGABRT, SIGBUS, SIGFPE and SIGSEGV.
	fatalSignals = []int{132, 134, 135, 136, 139}
	uncaught     = regexp.MustCompile(`^(panic|fatal error|Caused by): |^Exception in thread `)
	// bugs matches the errors that a language itself raises. Any other exception or panic may be how a program reports an error.
	bugs = regexp.MustCompile(`^panic: (runtime error|interface conversion|.* (closed channel|nil map))|^fatal error: |` +
		`^(Type|Attribute|Name|UnboundLocal|Reference)Error\b|java\.lang\.NullPointerException`)
)

// exitError returns the error for an exit code, with the cause that the log shows.
func exitError(code int, log string) error {
	if code == 0 {
		return nil
	}
	text := fmt.Sprint("the adapter exited with ", code)
	log = strings.TrimSpace(log)
	cause := log[strings.LastIndexByte(log, '\n')+1:]
	// An earlier exception has been handled, unless Node's last line or its own words say that it has ended the process.
	if crash := report.LastCrash(log); strings.HasPrefix(cause, "Node.js v") || uncaught.MatchString(crash) {
		cause = crash
	}
	if cause != "" {
		text += fmt.Sprintf(": %.200s", cause)
	}
	if slices.Contains(fatalSignals, code) || bugs.MatchString(cause) {
		return &workload.Crash{Message: text, Stack: places.OfDump(log)}
	}
	return errors.New(text)
}
