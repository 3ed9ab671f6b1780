package reportcard

import (
	"testing"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

func TestGroupIsStableOnlyWhenAllHaveNoticed(t *testing.T) {
	t.Parallel()
	r := &run{observer: newObserver(), consumers: make([]*Adapter, 2)}
	repaired := time.Unix(2, 0)
	r.observer.heartbeats = map[string]time.Time{"early": time.Unix(1, 0), "a": time.Unix(3, 0), "b": time.Unix(3, 0)}
	for name, test := range map[string]struct {
		state   string
		members map[string][]int32
		want    bool
	}{
		"stable":              {"Stable", map[string][]int32{"a": {0, 1}, "b": {2}}, true},
		"rebalancing":         {"Reconciling", map[string][]int32{"a": {0, 1}, "b": {2}}, false},
		"no heartbeat since":  {"Stable", map[string][]int32{"a": {0, 1}, "early": {2}}, false},
		"one has yet to join": {"Stable", map[string][]int32{"a": {0, 1, 2}}, false},
		"between two rounds":  {"Stable", map[string][]int32{"a": {0, 1}, "b": nil}, false},
	} {
		g := cluster.GroupState{State: test.state}
		for id, assigned := range test.members {
			g.Members = append(g.Members, cluster.GroupMember{ID: id, Assigned: map[string][]int32{topic: assigned}})
		}
		if got := r.isStableSince(g, repaired); got != test.want {
			t.Errorf("%s: isStableSince is %t", name, got)
		}
	}
}
