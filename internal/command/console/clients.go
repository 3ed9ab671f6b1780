package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// maxClients is how many producers or groups the page gets. Its filter reaches the others.
const maxClients = 200

type listQuery struct{ Filter, Chosen string }

// matches reports whether each word of the filter is in one of the names, in any case.
func (q listQuery) matches(names ...string) bool {
	text := strings.ToLower(strings.Join(names, " "))
	isMissing := func(word string) bool { return !strings.Contains(text, word) }
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(q.Filter)), isMissing)
}

// groups returns the groups whose ids or topics match. Those with members come first.
func (v views) groups(ctx context.Context, q listQuery) (object, error) {
	matches := func(g cluster.GroupState) bool {
		names := []string{g.ID}
		for _, o := range g.Offsets {
			names = append(names, o.Topic)
		}
		for _, m := range g.Members {
			names = slices.AppendSeq(names, maps.Keys(m.Assigned))
		}
		return q.matches(names...)
	}
	groups, total, err := v.executor.FirstGroups(ctx, maxClients, q.Chosen, matches)
	return object{"groups": groups, "total": total}, err
}

// activeFor is how long after its last request a producer counts as active.
const activeFor = time.Minute

// producers returns the producers whose client ids match, and their settings. The active ones come first.
func (v views) producers(_ context.Context, q listQuery) (object, error) {
	all := v.cluster.Batches().Producers
	matching := lists.Filter(all, func(p cluster.ProducerBatches) bool { return q.matches(p.ClientID) })
	slices.SortFunc(matching, func(a, b cluster.ProducerBatches) int { return b.Last.Compare(a.Last) })
	shown := head(matching, maxClients)
	active := 0
	isShown := map[string]bool{}
	for i, p := range shown {
		shown[i].Partitions = nil // The page has no use for them.
		isShown[p.ClientID] = true
		if time.Since(p.Last) < activeFor {
			active++
		}
	}
	// Sorted by time, busy producers would swap their rows at each refresh.
	slices.SortFunc(shown[:active], func(a, b cluster.ProducerBatches) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	var settings []audit.Total
	if audited := v.audited.Load(); audited != nil {
		settings = lists.Filter(*audited, func(t audit.Total) bool { return isShown[t.Producer.ClientID] })
	}
	return object{"producers": shown, "settings": settings, "total": len(all)}, nil
}
