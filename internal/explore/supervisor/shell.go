package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// exitError is the exit code of a command that has failed.
type exitError int

func (code exitError) Error() string { return exited(int(code)) }

func exited(code int) string { return fmt.Sprint("exited with ", code) }

// errTooSlow means that a line has reached its time limit. Like the other errors of a shell, it follows the name of the
// option in a message.
var errTooSlow = errors.New("was not done")

// shell runs the user's lines, such as --setup and --drive.
type shell struct {
	env   []string
	limit time.Duration
}

// starter is [process.Start], or a function that calls it.
type starter func(context.Context, process.Command) (*process.Instance, error)

// run runs a line, which may be empty.
func (s shell) run(ctx context.Context, start starter, c process.Command) error {
	if c.Line == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.limit)
	defer cancel()
	c.Env = slices.Concat(s.env, c.Env)
	child, err := start(ctx, c)
	if err != nil {
		return s.failure(ctx, 0, err)
	}
	return s.failure(ctx, child.Wait(), nil)
}

// script runs a line. Its error ends with the output.
func (s shell) script(ctx context.Context, line string) error {
	var output process.Tail
	err := s.run(ctx, process.Start, process.Command{Line: line, Stdout: &output})
	return withOutput(err, output.String())
}

// leave is like script, but a server that the line starts lives on.
func (s shell) leave(line string) error {
	ctx, cancel := context.WithTimeout(context.Background(), s.limit)
	defer cancel()
	var output process.Tail
	code, err := process.Leave(ctx, process.Command{Line: line, Env: s.env, Stdout: &output})
	return withOutput(s.failure(ctx, code, err), output.String())
}

func (s shell) failure(ctx context.Context, code int, startErr error) error {
	switch {
	case startErr != nil:
		return fmt.Errorf("did not start: %w", startErr)
	case code == 0:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("%w after %v", errTooSlow, s.limit.Round(time.Second))
	}
	return exitError(code)
}

// withOutput adds the last lines of some output to an error. It returns nil for nil.
func withOutput(err error, output string) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w%s", err, report.Quote(report.Shorten(output)))
}
