package judge

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/golden"
)

func TestEachRemedyIsASentence(t *testing.T) {
	t.Parallel()
	sentence := regexp.MustCompile(`^[A-Z].*\.$`)
	var text strings.Builder
	for _, table := range []map[Cause]explanation{advices, adviceWithoutInput} {
		for _, cause := range slices.Sorted(maps.Keys(table)) {
			fmt.Fprintln(&text, strings.TrimSpace(string(cause)+": "+table[cause].why))
			for step := range strings.SplitSeq(table[cause].fix.In(""), "\n") {
				fmt.Fprintln(&text, "  "+step)
				if !sentence.MatchString(step) {
					t.Errorf("%s has the step %q", cause, step)
				}
			}
		}
	}
	golden.File{Path: "testdata/remedies.txt"}.Check(t, text.String())
}
