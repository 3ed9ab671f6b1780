package explore

import (
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/server/engine"
)

// DefaultQuiet is longer than the interval at which clients commit by themselves.
const DefaultQuiet = 6 * time.Second

// Program is a command that is explored.
type Program struct {
	Args []string
	// Input is the standard input of each start. It may be nil.
	Input io.ReaderAt
	// Setup and Check are lines for the shell, before and after each run.
	Setup, Check string
	// Quiet is the time without work after which a service is done.
	Quiet time.Duration
}

// Run runs the program for a trial. env leads it to the cluster.
func (p *Program) Run(ctx context.Context, t *Trial, c engine.Cluster, env []string) error {
	limit := max(t.Limit, firstLimit)
	if failure, output := script(ctx, p.Setup, env, limit); failure != "" {
		return fmt.Errorf("%w: --setup %s%s", ErrProgram, failure, quote(output))
	}
	if err := t.Begin(c); err != nil {
		return err
	}
	var output tail
	var ending *Ending
	for ending == nil {
		var input io.Reader
		if p.Input != nil {
			input = io.NewSectionReader(p.Input, 0, math.MaxInt64)
		}
		child, err := start(ctx, p.Args, env, input, &output)
		if err != nil {
			return err
		}
		if ending = p.supervise(t, child); ending == nil {
			output = append(output, "[minikafka kills the program, and starts it again]\n"...)
			t.watch.settle(moment)
			t.evict(ctx)
			t.watch.restart()
		}
	}
	if close(t.exited); ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ending.Output = string(output)
	t.End(*ending, func(e *Ending) {
		failure, output := script(ctx, p.Check, env, limit)
		lines := strings.Split(strings.TrimSpace(output), "\n")
		e.Objection = only(failure != "", "--check "+failure+only(lines[0] != "", fmt.Sprintf(" (%.200s)", lines[len(lines)-1])))
		e.Output += only(output != "", "[--check]\n"+output)
	})
	return nil
}

// supervise waits for the end of the program. It returns nil if the accident has killed it.
func (p *Program) supervise(t *Trial, child *process) *Ending {
	look, late := time.NewTicker(250*time.Millisecond), time.After(t.Limit)
	defer look.Stop()
	var stopped *service
	stop := func() {
		stopped, late = t.progress(), time.After(t.options.Outage+grace)
		look.Stop()
		child.signal(syscall.SIGTERM)
	}
	for {
		select {
		case dead := <-t.kill:
			child.end(0)
			close(dead)
			return nil
		case <-look.C:
			if t.mayBeService() && t.done(p.Quiet) {
				stop()
			}
		case <-late:
			switch {
			case stopped != nil:
				return t.stop(stopped, child.end(0))
			case !t.Faultless() && t.normal.service != nil && (t.caughtUp() || t.lacksOnlyCommit()):
				stop()
			default:
				child.end(0)
				return new(t.overdue())
			}
		case <-child.ended:
			code := child.end(grace)
			if stopped != nil {
				return t.stop(stopped, code)
			}
			return &Ending{How: fmt.Sprint("exited with ", code), GaveUp: code != 0}
		}
	}
}

// script runs a line in the shell. failure is "" if it succeeds.
func script(ctx context.Context, line string, env []string, limit time.Duration) (failure, output string) {
	if line == "" {
		return "", ""
	}
	var out tail
	child, err := start(ctx, shell(line), env, nil, &out)
	if err != nil {
		return "did not start: " + err.Error(), ""
	}
	code := child.end(limit)
	return only(code != 0, fmt.Sprint("exited with ", code)), string(out)
}
