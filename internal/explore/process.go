package explore

import (
	"context"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// outputKept is how many bytes of a run's output are kept.
const outputKept = 16 << 10

// tail keeps the end of what is written to it.
type tail []byte

func (t *tail) Write(b []byte) (int, error) {
	*t = append(*t, b...)
	*t = (*t)[max(0, len(*t)-outputKept):]
	return len(b), nil
}

// process is a running command with all that it starts.
type process struct {
	cmd   *exec.Cmd
	ended chan struct{}
}

func start(ctx context.Context, args, env []string, in io.Reader, out io.Writer) (*process, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	p := &process{cmd, make(chan struct{})}
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = env, in, out, out, ownGroup()
	cmd.Cancel = func() error { p.signal(syscall.SIGKILL); return nil }
	cmd.WaitDelay = 5 * time.Second // a shell may end before its child has shut down
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(p.ended)
		_ = cmd.Wait() // its state says more
		p.signal(syscall.SIGKILL)
	}()
	return p, nil
}

// end kills the process unless it ends in time, and returns its [ExitCode].
func (p *process) end(within time.Duration) int {
	select {
	case <-p.ended:
	case <-time.After(within):
		p.signal(syscall.SIGKILL)
		<-p.ended
	}
	return ExitCode(p.cmd.ProcessState)
}

// ExitCode returns the exit code of a process as a shell does: after a signal, 128 plus its number.
func ExitCode(s *os.ProcessState) int {
	if status, is := s.Sys().(syscall.WaitStatus); is && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return s.ExitCode()
}
