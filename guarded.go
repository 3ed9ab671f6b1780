package minikafka

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"strings"
	"sync"
)

// guarded is a TB for goroutines that may outlive their test: one that has ended must
// neither be failed nor written to.
type guarded struct {
	TB
	test    string      // its testFunction
	checked checkedTest // nil if it only guards the log

	mu    sync.Mutex // guards ended, and is held while TB is used
	ended bool
}

func (g *guarded) end() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ended = true
}

// hasEnded reports whether t belongs to a test that has ended.
func hasEnded(t TB) bool {
	g, is := t.(*guarded)
	if !is {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.ended
}

func (g *guarded) Logf(format string, args ...any) {
	g.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.ended {
		g.TB.Logf(format, args...)
	}
}

// Skipf skips the test, or fails it if it cannot be skipped.
func (g *guarded) Skipf(format string, args ...any) {
	g.Helper()
	if s, can := g.TB.(skipper); can {
		g.stop(s.Skipf, format, args)
	}
	g.stop(g.TB.Fatalf, format, args)
}

// Fatalf fails the test.
func (g *guarded) Fatalf(format string, args ...any) { g.Helper(); g.stop(g.TB.Fatalf, format, args) }

// stop ends the test with how. Once the test has ended it only ends the goroutine, unless
// that runs a test: a late cleanup of this one, or another one.
func (g *guarded) stop(how func(string, ...any), format string, args []any) {
	g.Helper()
	now := testFunction()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ended && now == "" {
		runtime.Goexit()
	}
	if now != "" && now != g.test && !strings.HasPrefix(now, "testing.") {
		format += ": the cluster belongs to another test: use c.For(t), or New if the cluster is to outlive that test"
		if g.ended {
			panic(fmt.Sprintf(format, args...)) // package testing would not print it
		}
	}
	how(format, args...)
}

// Write writes a line of the nodes' log.
func (g *guarded) Write(line []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ended {
		return len(line), nil
	}
	if tb, ok := g.TB.(interface{ Output() io.Writer }); ok {
		// Logf would say that the line comes from this file.
		_, err := fmt.Fprintf(tb.Output(), "minikafka: %s", line)
		return len(line), err
	}
	g.TB.Logf("minikafka: %s", bytes.TrimSuffix(line, []byte("\n")))
	return len(line), nil
}

func testLogger(g *guarded, level slog.Level) *slog.Logger {
	return slog.New(slog.NewTextHandler(g, &slog.HandlerOptions{Level: level}))
}

// testFunction is the name of the test function that this goroutine runs, "" on
// goroutines that run none.
func testFunction() string {
	pcs := make([]uintptr, 1000)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(1, pcs)])
	called := ""
	for {
		f, more := frames.Next()
		switch {
		case f.Function == "testing.tRunner":
			return called
		case !more:
			return ""
		}
		called = f.Function
	}
}
