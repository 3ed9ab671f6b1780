package audit

import (
	"testing"

	"github.com/minikafka/minikafka/internal/audit/basis"
)

func TestLossInAnotherPartitionHidesNoMissingRecord(t *testing.T) {
	t.Parallel()
	missing := Finding{Kind: Missing, Partition: 1, Count: 1, Site: "orders_test.go:31", Basis: basis.Finding{ExplainedBy: string(Lost)}}
	for partition, want := range map[int32]bool{0: false, 1: true} {
		r := &Report{Findings: []Finding{{Kind: Lost, Partition: partition, Count: 1}, missing}}
		if got := r.repeatsAnother(missing); got != want {
			t.Errorf("a simultaneous loss in partition %d hides the record of partition 1: %t, want %t", partition, got, want)
		}
	}
}
