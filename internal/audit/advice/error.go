package advice

import (
	"errors"
	"strings"
)

// advised is an error with its remedy.
type advised struct {
	cause  error
	remedy Remedy
}

// Error prints the remedy as a finding does.
func (e *advised) Error() string {
	return e.cause.Error() + "\n  fix     " + strings.ReplaceAll(e.remedy.In(""), "\n", "\n          ")
}

func (e *advised) Unwrap() error { return e.cause }

// Add adds the steps of a [Remedy] to an error. It leaves out sentences that are empty, or that the error has already.
// It returns nil for nil.
func Add(err error, sentences ...string) error {
	remedy := Do(sentences...)
	if err == nil || len(remedy) == 0 {
		return err
	}
	if earlier, ok := err.(*advised); ok { //nolint:errorlint // A wrapper has the remedy in its own text.
		return &advised{earlier.cause, Join(earlier.remedy, remedy)}
	}
	return &advised{err, remedy}
}

// Cause returns an error without the remedy that [Add] has given it.
func Cause(err error) error {
	if e, ok := errors.AsType[*advised](err); ok {
		return e.cause
	}
	return err
}
