package judge

import (
	"errors"
	"fmt"
)

// ErrUndecided means that there is no evidence either way. An error that wraps it names the cause, and usually has a remedy.
var ErrUndecided = errors.New("could not tell")

// Undecided returns an error that wraps [ErrUndecided]. A message without a remedy needs a row in docs/reference/EXPLORE.md.
func Undecided(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrUndecided, fmt.Errorf(format, args...))
}
