package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// quietStart is how long a start shows no progress.
	quietStart = 2 * time.Second
	// redrawStart is the time between two updates of that line.
	redrawStart = 250 * time.Millisecond
)

// startLine is the last line of a terminal while a slow cluster starts. Other output passes through it, and appears above.
type startLine struct {
	terminal io.Writer

	mu    sync.Mutex // guards the following, and the terminal
	step  string
	width int // of the line on the screen
}

// startShowing starts a cluster, and shows the line if the output is a terminal.
func startShowing(l *startLine, options cluster.Options) (cluster.Cluster, error) {
	if isTerminal(l.terminal) {
		options.Advice = slog.New(stepHandler{options.Logger.Handler(), l})
		defer l.show()()
	}
	return startCluster(options)
}

// show keeps the line up to date until end is called.
func (l *startLine) show() (end func()) {
	ended := make(chan struct{})
	begun := time.Now()
	var drawing sync.WaitGroup
	drawing.Go(func() {
		for pause := quietStart; ; pause = redrawStart {
			select {
			case <-time.After(pause):
				l.draw(time.Since(begun))
			case <-ended:
				_, _ = l.Write(nil)
				return
			}
		}
	})
	return func() {
		close(ended)
		drawing.Wait()
	}
}

func (l *startLine) draw(elapsed time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := fmt.Sprintf("minikafka: starting for %v", elapsed.Truncate(time.Second))
	if l.step != "" {
		text += ": " + l.step
	}
	l.width = max(l.width, len(text))
	_, _ = fmt.Fprintf(l.terminal, "\r%-*s", l.width, text)
}

// Write erases the line, and writes other output.
func (l *startLine) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.width > 0 {
		_, _ = fmt.Fprintf(l.terminal, "\r%*s\r", l.width, "")
		l.width = 0
	}
	return l.terminal.Write(p)
}

// stepHandler passes the steps of a start to the line, and all other records to a handler.
type stepHandler struct {
	slog.Handler
	line *startLine
}

// Enabled is always true, because steps have the lowest level.
func (stepHandler) Enabled(context.Context, slog.Level) bool { return true }

// Handle takes the step from a record that has one.
func (h stepHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Message == engine.StartStep {
		h.line.mu.Lock()
		for attr := range r.Attrs {
			h.line.step = attr.Value.String()
		}
		h.line.mu.Unlock()
	}
	if !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}
