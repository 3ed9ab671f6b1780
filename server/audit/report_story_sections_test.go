package audit

import (
	"fmt"
	"testing"

	"github.com/minikafka/minikafka/internal/base/lists"
)

func TestFailedTestTellsEachMistakeOnce(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"send a acks=1, elect keep=0, expect a":                              "[lost]",
		"send a acks=1, elect keep=0, expect count=1":                        "[lost]",
		"send a acks=1, sent a, elect keep=0, expect a":                      "[lost]",
		"send a error=INVALID_RECORD, expect a":                              "[abandoned]",
		"send a response=none, send a conn=2, expect a":                      "[duplicated]",
		"send a acks=1, elect keep=0, expect b":                              "[lost missing]",
		"send a b acks=1, elect keep=0, expect a":                            "[lost missing]",
		"send a b acks=1, elect keep=0, send c acks=0 stored=no, expect a c": "[lost lost missing]",
	} {
		afterSteps(t, steps, func(t *testing.T, s *scene) {
			r := s.report()
			for i := range r.Findings {
				r.Findings[i].Site = "orders_test.go:31"
				r.Findings[i].Cause = fmt.Sprint("Wording ", i) // The words must not matter.
			}
			sections, _ := r.sections(len(r.Findings))
			if got := fmt.Sprint(lists.Map(sections, func(s section) Kind { return s.Kind })); got != want {
				t.Errorf("%s: the sections are %s, want %s", steps, got, want)
			}
		})
	}
}

func TestLossInAnotherPartitionHidesNoMissingRecord(t *testing.T) {
	t.Parallel()
	missing := Finding{Kind: Missing, Partition: 1, Count: 1, Site: "orders_test.go:31", explainedBy: Lost}
	for partition, want := range map[int32]bool{0: false, 1: true} {
		r := &Report{Findings: []Finding{{Kind: Lost, Partition: partition, Count: 1}, missing}}
		if got := r.repeatsAnother(missing); got != want {
			t.Errorf("a simultaneous loss in partition %d hides the record of partition 1: %t, want %t", partition, got, want)
		}
	}
}
