package quotas_test

import (
	"testing"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/quotas"
)

// TestLimit removes one quota after the other, the strongest first.
func TestLimit(t *testing.T) {
	t.Parallel()
	const others = election.QuotaDefault
	strongestFirst := []struct{ quota, counted election.QuotaEntity }{
		{election.QuotaEntity{"alice", "shop"}, election.QuotaEntity{"alice", "shop"}},
		{election.QuotaEntity{"alice", others}, election.QuotaEntity{"alice", "shop"}},
		{election.QuotaEntity{"alice"}, election.QuotaEntity{"alice"}},
		{election.QuotaEntity{others, "shop"}, election.QuotaEntity{"alice", "shop"}},
		{election.QuotaEntity{others, others}, election.QuotaEntity{"alice", "shop"}},
		{election.QuotaEntity{others}, election.QuotaEntity{"alice"}},
		{election.QuotaEntity{"", "shop"}, election.QuotaEntity{"", "shop"}},
		{election.QuotaEntity{"", others}, election.QuotaEntity{"", "shop"}},
	}
	var all []election.Quota
	for i, q := range strongestFirst {
		all = append(all, election.Quota{Entity: q.quota, Limits: map[string]float64{"rate": float64(i)}})
	}
	for i, want := range strongestFirst {
		if entity, limit, ok := quotas.Limit(all[i:], "rate", "alice", "shop"); !ok || entity != want.counted || limit != float64(i) {
			t.Errorf("without the %d strongest: %q has %v, want %q", i, entity, limit, want.counted)
		}
	}
	if _, _, ok := quotas.Limit(all, "another rate", "alice", "shop"); ok {
		t.Error("a quota without the limit counts")
	}
}
