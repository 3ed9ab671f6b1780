package demo_test

import (
	"bytes"
	"context"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/minikafka/minikafka/internal/command/demo"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

// TestAll compares what the demos print with testdata.
func TestAll(t *testing.T) {
	t.Parallel()
	measured := regexp.MustCompile(`  +\d+\b`)
	for _, d := range demo.All() {
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			var out bytes.Buffer
			if err := d.Play(t.Context(), &out, 0); err != nil {
				t.Fatalf("%v\n%s", err, out.String())
			}
			got := measured.ReplaceAllString(out.String(), "  N")
			golden.File{Path: filepath.Join("testdata", d.Name+".txt")}.Check(t, got)
			for line := range strings.Lines(got) {
				if utf8.RuneCountInString(line) > 101 {
					t.Errorf("longer than 100 columns: %s", line)
				}
			}
		})
	}
}

// interrupter is a terminal whose user interrupts the demo when a word appears.
type interrupter struct {
	word      string
	interrupt func()
}

func (i interrupter) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(i.word)) {
		i.interrupt()
	}
	return len(line), nil
}

// TestInterrupted interrupts demos before they wait for something that cannot happen any more.
func TestInterrupted(t *testing.T) {
	t.Parallel()
	for _, word := range []string{"With", "leads", "sends"} {
		ctx, cancel := context.WithCancel(t.Context())
		begin := time.Now()
		err := demo.All()[0].Play(ctx, interrupter{word, cancel}, 0)
		if took := time.Since(begin); err == nil || err.Error() != "the demo was interrupted" || took > 20*time.Second {
			t.Errorf("interrupted at %q: ended with %v after %v", word, err, took)
		}
	}
}
