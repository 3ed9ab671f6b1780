// Package faketest stands in for testing.T, so that a test can check how another test fails and what it logs.
package faketest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
)

// T is a test that records its log and its failure.
type T struct {
	Logs     []string
	Failure  string
	cleanups []func()
}

// Helper does nothing.
func (*T) Helper() {}

// Cleanup registers f for End.
func (t *T) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }

// Logf adds a line to Logs.
func (t *T) Logf(format string, a ...any) { t.Logs = append(t.Logs, fmt.Sprintf(format, a...)) }

// Fatalf sets Failure, and ends the calling goroutine.
func (t *T) Fatalf(format string, a ...any) {
	t.Failure = fmt.Sprintf(format, a...)
	runtime.Goexit()
}

// End runs all cleanups, as the end of a test does, even if one of them fails.
func (t *T) End() {
	for _, cleanup := range slices.Backward(t.cleanups) {
		Run(cleanup)
	}
}

// Run calls f on a goroutine of its own, which Fatalf may end, and waits for it.
func Run(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	<-done
}

// Try calls f with a new test, ends that test, and returns its failure, or nil.
func Try(f func(*T)) error {
	t := &T{}
	Run(func() { f(t) })
	t.End()
	if t.Failure == "" {
		return nil
	}
	return failure(t.Failure)
}

// failure is the message of a failed test. It wraps each error whose text it has.
type failure string

func (f failure) Error() string { return string(f) }

func (f failure) Is(target error) bool { return strings.Contains(string(f), target.Error()) }
