package audit_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/server/audit"
)

// totals say how often the audit differs from the books, over all runs. docs/evidence/ACCURACY.md quotes them.
type totals struct {
	mu                     sync.Mutex // guards the rest
	runs, differingRuns    int
	records, differing     int
	inBooks, differsByKind map[audit.Kind]int
	byExcuse               map[excuse]int // records
}

func newTotals() *totals {
	return &totals{inBooks: map[audit.Kind]int{}, differsByKind: map[audit.Kind]int{}, byExcuse: map[excuse]int{}}
}

// add counts a run. A record can differ in two kinds: it then counts for both, but for one excuse.
func (t *totals) add(b *books, differences []difference) {
	t.mu.Lock()
	defer t.mu.Unlock()
	excuses := map[string]excuse{}
	for _, d := range differences {
		t.differsByKind[d.kind]++
		excuses[d.value] = cmp.Or(d.excuse, "NO EXCUSE")
	}
	for _, e := range excuses {
		t.byExcuse[e]++
	}
	for kind, values := range b.truth {
		t.inBooks[kind] += len(values)
	}
	t.runs++
	if len(differences) > 0 {
		t.differingRuns++
	}
	t.records += b.sent
	t.differing += len(excuses)
}

func (t *totals) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out strings.Builder
	fmt.Fprintf(&out, "the audit differs in %d of %d runs, for %d of %d records\n", t.differingRuns, t.runs, t.differing, t.records)
	for _, kind := range audit.Kinds() {
		fmt.Fprintf(&out, "%s: %d in the books, %d differ\n", kind, t.inBooks[kind], t.differsByKind[kind])
	}
	for _, e := range slices.Sorted(maps.Keys(t.byExcuse)) {
		fmt.Fprintf(&out, "%s: %d records\n", e, t.byExcuse[e])
	}
	return out.String()
}
