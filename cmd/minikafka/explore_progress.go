package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/explore"
)

// progressEvery is the time between two lines of progress in a log.
const progressEvery = 30 * time.Second

// progressLog prints findings as they come. It keeps the last line of a terminal up to date, and adds a line to any
// other output from time to time.
type progressLog struct {
	out      io.Writer
	terminal bool
	begun    time.Time

	mu     sync.Mutex // guards status and out
	status string
}

// showProgress starts a log, and returns what it calls with each progress, and the function that ends it.
func showProgress(out io.Writer) (update func(explore.Progress), end func()) {
	l := &progressLog{out: out, terminal: isTerminal(out), begun: time.Now(), status: "Running without faults"}
	if l.terminal {
		l.redraw(l.status)
		return l.update, func() { l.redraw("") }
	}
	ended := make(chan struct{})
	var repeating sync.WaitGroup
	repeating.Go(func() { l.repeat(ended) })
	return l.update, func() {
		close(ended)
		repeating.Wait()
	}
}

func (l *progressLog) repeat(ended <-chan struct{}) {
	ticker := time.NewTicker(progressEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ended:
			return
		case <-ticker.C:
		}
		l.mu.Lock()
		_, _ = fmt.Fprintf(l.out, "After %v: %s\n", l.elapsed(), l.status)
		l.mu.Unlock()
	}
}

func (l *progressLog) update(p explore.Progress) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.redraw("")
	if p.Done < p.Planned { // or the summary follows at once
		for _, found := range p.New {
			title, _, _ := strings.Cut(found.String(), "\n")
			_, _ = fmt.Fprintf(l.out, "After %v, in %s: %s\n", l.elapsed(), found.Runs[0], title)
		}
	}
	l.status = fmt.Sprintf("%d of %d runs", p.Done, p.Planned)
	if p.Controls > 0 {
		l.status += ", and " + english.Plural(p.Controls, "control run")
	}
	if len(p.Open) > 0 {
		l.status += "; still open: " + strings.Join(p.Open, ", ")
	}
	l.redraw(l.status)
}

// redraw replaces the last line of a terminal.
func (l *progressLog) redraw(line string) {
	if l.terminal {
		_, _ = fmt.Fprintf(l.out, "\r\x1b[K%.79s", line) // A longer line may wrap, and could not be replaced.
	}
}

func (l *progressLog) elapsed() time.Duration { return time.Since(l.begun).Round(time.Second) }
