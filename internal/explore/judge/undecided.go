package judge

import (
	"errors"
	"fmt"
)

// ErrUndecided means that there is no evidence either way. An error that wraps it names the cause, and usually has a remedy.
var ErrUndecided = errors.New("could not tell")

// Undecided returns an error that wraps [ErrUndecided]. docs/reference/EXPLORE.md has a row for each message.
func Undecided(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrUndecided, fmt.Errorf(format, args...))
}
