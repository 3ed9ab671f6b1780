package adapter

import (
	"slices"
	"strings"
	"testing"
)

// FuzzLines checks that it does not matter in which pieces an adapter's output arrives, and that no line grows without end.
func FuzzLines(f *testing.F) {
	f.Add("1 deli", "vered\r\n2 failed: why\n3\n")
	f.Add(strings.Repeat("x", 2*MaxLineBytes), "x\n1 delivered\n")
	f.Fuzz(func(t *testing.T, first, second string) {
		read := func(pieces ...string) (all []string) {
			lines := Lines{Take: func(line string) { all = append(all, line) }}
			for _, piece := range pieces {
				_, _ = lines.Write([]byte(piece))
				if len(lines.partial) > MaxLineBytes {
					t.Errorf("a line has %d bytes", len(lines.partial))
				}
			}
			return all
		}
		if whole, split := read(first+second), read(first, second); !slices.Equal(whole, split) {
			t.Errorf("the lines are %q, but in two pieces %q", whole, split)
		}
	})
}
