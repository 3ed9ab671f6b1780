package supervisor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
)

var errResults = errors.New("--results")

// The limits of what --results prints, which is kept in memory.
const (
	maxResultBytes = 256 << 20
	maxResultLines = 10_000_000
)

// results are the lines that --results prints.
type results struct {
	line      string
	shell     shell
	faultless bool
	// before is what it printed before the program started. failedBefore is set if the command failed then, as it
	// does without its file or table.
	before       []byte
	failedBefore bool
	// spent is the time of all its calls, as a time.Duration.
	spent atomic.Int64
}

// begin fails only if the command exceeds a limit.
func (r *results) begin(ctx context.Context) (err error) {
	r.before, err = r.print(ctx)
	r.failedBefore = err != nil
	if errors.Is(err, judge.ErrUndecided) {
		return err
	}
	return nil
}

// read returns the new lines. After an accident, the program may have stored nothing at all.
func (r *results) read(ctx context.Context) (out judge.Output, err error) {
	text, err := r.print(ctx)
	mayFail := r.failedBefore && !r.faultless && !errors.Is(err, judge.ErrUndecided)
	if err != nil && !mayFail {
		return out, err
	}
	old := map[string]int{}
	for line := range lines(r.before) {
		old[string(line)]++
	}
	var fresh match.Recorder
	for line := range lines(text) {
		if old[string(line)] > 0 {
			old[string(line)]--
		} else {
			fresh.Add(match.Record{Value: string(line)})
		}
	}
	return judge.Output{Records: fresh.Records()}, nil
}

func (r *results) print(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer func(begun time.Time) { r.spent.Add(int64(time.Since(begun))) }(time.Now())
	stdout := boundedText{full: cancel}
	var stderr process.Tail
	err := r.shell.run(ctx, process.Start, process.Command{Line: r.line, Stdout: &stdout, Stderr: &stderr})
	switch {
	case stdout.exceeded:
		return nil, advice.Add(judge.Undecided("%w has printed more than %d MiB or %d lines", errResults, maxResultBytes>>20, maxResultLines),
			"Make it print only the results of this run, and exit.")
	case errors.Is(err, errTooSlow) && r.faultless:
		return nil, advice.Add(judge.Undecided("%w %w", errResults, err), "Make it print the results so far, and exit.")
	case err != nil:
		return nil, fmt.Errorf("%w %w", errResults, withOutput(err, stderr.String()))
	}
	return stdout.text.Bytes(), nil
}

// beginAlike reports whether --results has printed the same before two runs. Rows that --setup inserts may have other times.
func (c *Command) beginAlike(one, other []byte) bool {
	withoutTimes := func(text []byte) []string {
		var words []string
		for _, w := range match.WordsOf(string(text)) {
			if !w.IsClock {
				words = append(words, w.Text)
			}
		}
		return words
	}
	return bytes.Equal(one, other) || (c.Setup != "" && slices.Equal(withoutTimes(one), withoutTimes(other)))
}

// boundedText keeps what is written to it, and calls full when that exceeds the limits of --results.
type boundedText struct {
	full     func()
	text     bytes.Buffer
	lines    int
	exceeded bool
}

func (b *boundedText) Write(more []byte) (int, error) {
	b.lines += bytes.Count(more, []byte("\n"))
	b.exceeded = b.exceeded || b.lines > maxResultLines || b.text.Len()+len(more) > maxResultBytes
	if b.exceeded {
		b.full()
		return len(more), nil
	}
	return b.text.Write(more)
}

// lines yields those that are not empty.
func lines(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for line := range bytes.Lines(text) {
			line = bytes.TrimRight(line, "\r\n")
			if len(line) > 0 && !yield(line) {
				return
			}
		}
	}
}
