package adapter

import (
	"slices"
	"strings"
	"testing"
)

func TestSplitResults(t *testing.T) {
	t.Parallel()
	const id = "order-00000002"
	for name, test := range map[string]struct {
		log     string
		isSplit bool
	}{
		"the word alone on a line":       {id + " log\ndelivered\nlog\n", true},
		"a line end of Windows":          {id + " log\r\ndelivered\r\n", true},
		"the word at the end of the log": {id + " log\ndelivered", true},
		"a log behind the word":          {id + "log\ndeliveredlog\n", true},
		"a date behind the word":         {id + "log\ndelivered2027-01-04 log\n", true},
		"a level behind the word":        {id + "log\ndelivered[INFO] log\n", true},
		"a log between id and word":      {id + "log delivered\n", true},
		"a summary after a split result": {id + " log\ndelivered\ndelivered 3 records\n", true},
		"a summary":                      {"sending " + id + "\ndelivered 3 records\n", false},
		"a summary with a tab":           {"sending " + id + "\ndelivered\t3\n", false},
		"a summary with a colon":         {"sending " + id + "\ndelivered: 3\n", false},
		"a summary with an equals sign":  {"sending " + id + "\ndelivered=3 failed=0\n", false},
		"a summary with a comma":         {"sending " + id + "\ndelivered, closing\n", false},
		"the word before the id":         {"delivered\nsending " + id + "\n", false},
	} {
		if _, isSplit := SplitResults(test.log)[id]; isSplit != test.isSplit {
			t.Errorf("%s: a split result in %q is %t, want %t", name, test.log, isSplit, test.isSplit)
		}
	}
}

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
