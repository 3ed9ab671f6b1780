package audit

import (
	"strings"
	"testing"
)

func TestKindsAreComplete(t *testing.T) {
	t.Parallel()
	for _, kind := range Kinds() {
		if kind == Redelivered {
			continue // It is normal, so a report only mentions it at the end.
		}
		if kindTexts[kind].title == "" {
			t.Errorf("%s is not in kindTexts", kind)
		}
		r := &Report{Findings: []Finding{{Kind: kind, Count: 77}}}
		if verdict := strings.Join(r.verdict(), " "); !strings.Contains(verdict, "77") {
			t.Errorf("the verdict does not count %s: add it to countedInSummary\n%s", kind, verdict)
		}
	}
}
