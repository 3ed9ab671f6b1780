package explore

import (
	"cmp"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// place is a sample of the points of a topic or of a kind of request, or it is a moment.
type place struct {
	// distinct has one point for each request. repeats are further records of those requests.
	distinct, repeats []point
	total             int
	// state is set for a topic of the program's framework, such as a changelog.
	state bool
}

// places returns those of each topic, and then those of each kind of request. Each has up to limit points of either sort.
// Without byRequest, all points are distinct, and no topic is state.
func (n *baseline) places(limit int, byRequest bool) (all []place) {
	byTopic := map[string][]accident.Target{}
	byPartition := func(a, b accident.Target) int { return cmp.Compare(a.Partition, b.Partition) }
	for _, t := range slices.SortedFunc(maps.Keys(n.last), byPartition) {
		anywhere := t.Partition == accident.AnyPartition
		if t.Topic != "" && anywhere == n.scattered[t.Topic] && !n.noise[t.Topic] {
			byTopic[t.Topic] = append(byTopic[t.Topic], t)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		p := n.placeOf(limit, byTopic[topic]...)
		if distinct := n.onePerRequest(limit, byTopic[topic]); byRequest && len(distinct) > 0 {
			p.repeats = slices.DeleteFunc(p.distinct, func(at point) bool { return slices.Contains(distinct, at) })
			p.distinct = distinct
			p.state = n.Sorts[topic] == judge.State
		}
		all = append(all, p)
	}
	for _, name := range requests {
		all = append(all, n.placeOf(limit, accident.Target{Request: name}))
	}
	return slices.DeleteFunc(all, func(p place) bool { return p.total == 0 })
}

// placeOf samples all points of some targets.
func (n *baseline) placeOf(limit int, targets ...accident.Target) (p place) {
	size := func(t accident.Target) int { return max(0, n.last[t]-n.skipped[t]) }
	for _, t := range targets {
		p.total += size(t)
	}
	for _, i := range spread(p.total, limit) {
		rest := targets
		for ; i >= size(rest[0]); rest = rest[1:] {
			i -= size(rest[0])
		}
		p.distinct = append(p.distinct, point{Target: rest[0], nth: n.skipped[rest[0]] + i + 1})
	}
	return p
}

// onePerRequest samples the requests that have written to some targets in the first run. It takes the last record of each.
func (n *baseline) onePerRequest(limit int, targets []accident.Target) (sample []point) {
	var points []point
	taken := map[int]bool{}
	for _, t := range targets {
		before := n.skipped[t]
		for _, b := range n.batches[t] {
			nth := min(b.last, n.last[t])
			if nth > before && !taken[b.request] {
				taken[b.request] = true
				points = append(points, point{Target: t, nth: nth})
			}
			before = max(before, nth)
		}
	}
	for _, i := range spread(len(points), limit) {
		sample = append(sample, points[i])
	}
	return sample
}

// position is an index into the result of spread.
type position int

const (
	lastPoint position = iota
	firstPoint
	middlePoint
)

// spread returns up to limit of count indexes, so that each beginning is an even sample: the last, the first, the middle,
// the quarters.
func spread(count, limit int) []int {
	if count < 2 {
		return make([]int, count)
	}
	type gap struct{ from, to int } // to is excluded
	out := []int{count - 1, 0}
	for gaps := []gap{{1, count - 1}}; len(gaps) > 0 && len(out) <= max(limit, int(middlePoint)); gaps = gaps[1:] {
		if g := gaps[0]; g.from < g.to {
			half := g.from + (g.to-g.from)/2
			out = append(out, half)
			gaps = append(gaps, gap{g.from, half}, gap{half + 1, g.to})
		}
	}
	return out
}
