package process

import (
	"context"
	"io"
	"os"
	"syscall"
)

// Leave runs a command, and returns its [ExitCode]. What the command has started lives on, unlike with [Start], unless
// ctx ends first. Stdout gets both streams, at the end.
func Leave(ctx context.Context, c Command) (code int, err error) {
	// A server that wrote to a pipe would die when its reader has gone.
	output, err := os.CreateTemp("", "minikafka-output-")
	if err != nil {
		return 0, err
	}
	defer os.Remove(output.Name())
	defer output.Close()
	cmd := command(c)
	cmd.Env = c.Env
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	p := &Instance{cmd: cmd}
	defer p.letRun()()
	defer context.AfterFunc(ctx, func() { p.signal(syscall.SIGKILL) })()
	_ = cmd.Wait() // the exit code is in cmd.ProcessState
	info, err := output.Stat()
	if err == nil {
		_, err = io.Copy(c.Stdout, io.NewSectionReader(output, 0, info.Size()))
	}
	return ExitCode(cmd.ProcessState), err
}
