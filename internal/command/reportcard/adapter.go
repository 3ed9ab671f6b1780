package reportcard

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/adapter"
)

// maxReadings is how many lines of a consumer, and how many different values of any adapter, are kept. No row has so many records.
const maxReadings = 200_000

// Adapter is a running adapter. It is killed, with its children, when its context ends.
type Adapter struct {
	// In is its standard input.
	In      io.WriteCloser
	process *process.Instance
	// log has the end of its standard error, and of the lines of its standard output that are not about records.
	log process.Tail

	mu       sync.Mutex      // guards the following
	lines    map[string]line // by the value of the record
	readings []reading       // in the order in which they were printed
	first    string          // the first line that was not empty
}

// line is what an adapter has printed after a record's value: "delivered", "failed: REASON", or as a consumer nothing.
type line struct {
	outcome string
	at      time.Time
	// contradicted is set if the record was reported as both delivered and failed. It then counts as delivered.
	contradicted bool
}

// reading is a value that a consumer has printed.
type reading struct {
	value string
	at    time.Time
}

// exit says whether an adapter has exited by itself, and how.
type exit struct {
	ended bool
	code  int
}

// bySignal is added to the number of a signal, as in a shell.
const bySignal = 128

func (e exit) crashed() bool { return e.ended && e.code != 0 }

func (e exit) String() string {
	if signal := syscall.Signal(e.code - bySignal); signal > 0 && signal < 32 && runtime.GOOS != "windows" {
		return fmt.Sprintf("exited with %d (%v)", e.code, signal)
	}
	return fmt.Sprintf("exited with %d", e.code)
}

func (l line) delivered() bool { return adapter.Outcome(l.outcome).Delivered() }
func (l line) failed() bool    { return adapter.Outcome(l.outcome).Failed() }

// StartAdapter starts a command, with env in addition to the environment of this process.
func StartAdapter(ctx context.Context, command, env []string, stderr io.Writer) (*Adapter, error) {
	a := &Adapter{lines: map[string]line{}}
	var err error
	a.process, a.In, err = process.StartWithInput(ctx, process.Command{
		Args: command, Env: append(os.Environ(), env...), Stdout: &adapter.Lines{Take: a.add}, Stderr: io.MultiWriter(&a.log, stderr),
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCannotStart, err)
	}
	return a, nil
}

// add takes a line of standard output. Those that are not of the protocol, such as a library's log, go to a.log.
func (a *Adapter) add(text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.first == "" {
		a.first = text
	}
	value, outcome := adapter.Parse(text)
	l := line{outcome: string(outcome), at: time.Now()}
	reads := outcome == "" && (isNumber(value) || isMarker(value))
	reports := l.delivered() || l.failed()
	if !isNumber(value) || (!reads && !reports) {
		_, _ = fmt.Fprintln(&a.log, text) // A Tail takes all.
	}
	switch _, known := a.lines[value]; {
	case !known && len(a.lines) >= maxReadings:
	case reads:
		a.addReading(value, l)
	case reports:
		a.addReport(value, l)
	}
}

func (a *Adapter) addReading(value string, l line) {
	if _, known := a.lines[value]; !known {
		a.lines[value] = l
	}
	if len(a.readings) < maxReadings {
		a.readings = append(a.readings, reading{value, l.at})
	}
}

func (a *Adapter) addReport(value string, l line) {
	old := a.lines[value]
	contradicts := (old.delivered() && l.failed()) || (old.failed() && l.delivered())
	if old.delivered() {
		l = old
	}
	l.contradicted = l.contradicted || contradicts
	a.lines[value] = l
}

func isNumber(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// isMarker reports whether a text is the value of a transaction's marker: the version 0, and the coordinator's epoch.
func isMarker(text string) bool { return len(text) == 6 && strings.HasPrefix(text, "\x00\x00") }

// consumption returns what a consumer has done so far.
func (a *Adapter) consumption() consumption {
	e := a.exit()
	a.mu.Lock()
	defer a.mu.Unlock()
	return consumption{e, slices.Clone(a.readings)}
}

func (a *Adapter) line(value string) (l line, printed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	l, printed = a.lines[value]
	return l, printed
}

func (a *Adapter) firstLine() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.first
}

// hasSaidStarted reports whether the adapter has printed the line that only test-producer asks for.
func (a *Adapter) hasSaidStarted() bool {
	return slices.Contains(strings.Split(a.log.String(), "\n"), adapter.Started)
}

// Outcome returns what the adapter has printed after the value of a record, or "".
func (a *Adapter) Outcome(value string) string {
	l, _ := a.line(value)
	return l.outcome
}

// Ended reports whether the adapter has ended, and all its output was read.
func (a *Adapter) Ended() bool { return notify.Closed(a.process.Done()) }

func (a *Adapter) running() bool { return !a.Ended() }

// exit must be called before Kill.
func (a *Adapter) exit() exit {
	if !a.Ended() {
		return exit{}
	}
	return exit{true, a.process.Wait()}
}

// Kill ends the adapter, and waits for that.
func (a *Adapter) Kill() { a.process.Kill() }
