package judge

import (
	"errors"
	"fmt"
)

// ErrUndecided means that there is no evidence either way. Its message names the cause, and advice.Add adds the remedy.
var ErrUndecided = errors.New("could not tell")

// Undecided returns an error that wraps [ErrUndecided]. docs/reference/EXPLORE.md has a row for each message.
func Undecided(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrUndecided, fmt.Errorf(format, args...))
}
