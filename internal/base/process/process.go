// Package process runs a command together with all that it starts, and knows when all of it has ended.
package process

import (
	"context"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

const (
	// lingering is how long children may outlive a command that has ended by itself.
	lingering = 5 * time.Second
	// poll is the time between two looks at processes that are not our children. Their end is no event.
	poll = 25 * time.Millisecond
)

// Command says what to run.
type Command struct {
	// Args are the program and its arguments. Line is a line for the shell instead.
	Args []string
	Line string
	Env  []string
	// Dir is the working directory for [Start], or "" for the current one.
	Dir string
	// Stdin may be nil. Without Stderr, Stdout gets both streams.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Blind, if set, is called when the system does not show the processes or their sockets. The results of
	// [Instance.CPU], [Instance.Listens] and [Instance.ConnectsFrom] may then be wrong.
	Blind func(error)
}

// Instance is a command that was started. It is killed when its context ends, and when this process dies.
type Instance struct {
	cmd     *exec.Cmd
	family  family
	blind   func(error)
	copied  chan struct{} // closed when no process holds the output any more
	done    chan struct{}
	exited  atomic.Bool // the command itself has ended
	stopped atomic.Bool
	killed  chan struct{}
	kill    func() // closes killed
}

// Start starts a command.
func Start(ctx context.Context, c Command) (*Instance, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p := &Instance{cmd: command(c), blind: c.Blind, copied: make(chan struct{}), done: make(chan struct{}), killed: make(chan struct{})}
	p.kill = sync.OnceFunc(func() {
		close(p.killed)
		p.signal(syscall.SIGKILL)
	})
	// With a pipe of our own, Wait returns when the command ends, whatever its children do.
	output, input, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer input.Close()
	p.cmd.Dir = c.Dir
	p.cmd.Env, p.cmd.Stdin = c.Env, c.Stdin
	p.cmd.Stdout, p.cmd.Stderr = input, input
	if c.Stderr != nil {
		p.cmd.Stderr = c.Stderr
	}
	p.cmd.WaitDelay = time.Second
	dismiss, err := p.startGuarded()
	if err != nil {
		_ = output.Close()
		return nil, err
	}
	forget := context.AfterFunc(ctx, p.kill)
	go func() {
		defer close(p.copied)
		_, _ = io.Copy(c.Stdout, output) // it ends when the pipe is closed
	}()
	go func() {
		defer close(p.done)
		p.await()
		forget()
		dismiss()
		_ = output.Close()
		<-p.copied
	}()
	return p, nil
}

// StartWithInput is like [Start], and returns a pipe to the command's standard input. The pipe is closed when the instance has ended.
func StartWithInput(ctx context.Context, c Command) (*Instance, io.WriteCloser, error) {
	stdin, in, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer stdin.Close()
	c.Stdin = stdin
	p, err := Start(ctx, c)
	if err != nil {
		_ = in.Close()
		return nil, nil, err
	}
	go func() {
		defer in.Close()
		<-p.done
	}()
	return p, in, nil
}

// await returns when the command and its children have ended.
func (p *Instance) await() {
	_ = p.cmd.Wait() // the exit code is in cmd.ProcessState
	p.exited.Store(true)
	if !p.stopped.Load() {
		select {
		case <-p.copied:
		case <-p.killed:
		case <-time.After(lingering):
		}
	}
	// A shell dies of SIGTERM at once, while the service behind it is still shutting down.
	for p.stopped.Load() && !notify.Closed(p.killed) && p.alive() {
		time.Sleep(poll) //nolint:forbidigo // The end of the context kills the instance, which ends the loop.
	}
	for end := time.Now().Add(lingering); p.alive() && time.Now().Before(end); {
		p.signal(syscall.SIGKILL)
		time.Sleep(poll) //nolint:forbidigo // Children must also be killed after the context has ended.
	}
	select {
	case <-p.copied:
	case <-time.After(time.Second): // a process that has escaped holds the pipe
	}
}

func (p *Instance) noteBlind(err error) {
	if err != nil && p.blind != nil {
		p.blind(err)
	}
}

// Done is closed when the command and its children have ended.
func (p *Instance) Done() <-chan struct{} { return p.done }

// Exited reports whether the command itself has ended. Children that it has left behind may still be running.
func (p *Instance) Exited() bool { return p.exited.Load() }

// Stop sends SIGTERM to the main process, and SIGKILL to all after grace. It does not wait.
//
// As under an orchestrator, the workers of the main process get no signal: it ends them itself. A shell or launcher
// that does not pass SIGTERM on dies of it. The processes that it leaves behind are then the main ones, and get it too.
func (p *Instance) Stop(grace time.Duration) {
	if p.stopped.Swap(true) {
		return
	}
	signaled := map[int]bool{}
	p.terminate(signaled)
	go func() {
		deadline := time.After(grace)
		for {
			select {
			case <-p.done:
				return
			case <-deadline:
				p.kill()
				return
			case <-time.After(poll):
				p.terminate(signaled)
			}
		}
	}()
}

// Kill kills the instance, and waits for its end. It reports whether the instance was still running.
func (p *Instance) Kill() bool {
	if notify.Closed(p.done) {
		return false
	}
	p.kill()
	<-p.done
	return true
}

// Wait waits for the end, and returns the command's [ExitCode].
func (p *Instance) Wait() int {
	<-p.done
	return ExitCode(p.cmd.ProcessState)
}

// Signaled waits for the end, and reports whether the command has died of a signal.
func (p *Instance) Signaled() bool {
	<-p.done
	return !p.cmd.ProcessState.Exited()
}

// ExitCode returns the exit code of a process as a shell does: after a signal, 128 plus its number.
func ExitCode(s *os.ProcessState) int {
	if status, is := s.Sys().(syscall.WaitStatus); is && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return s.ExitCode()
}
