package plan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// sample is some of the points of a topic or of a type of request, or it is a moment.
type sample struct {
	// distinct has one point for each request. repeats are further records of those requests.
	distinct, repeats []scenario.Point
	total             int
	// targets are those that have points, whether or not the sample has one of them.
	targets []accident.Target
	// state is set for a topic of the program's framework, such as a changelog.
	state bool
}

// samples returns one for each topic, and then one for each type of request. Each has up to limit distinct points and repeats.
// Only a command has repeats.
func samples(base *scenario.Baseline, limit int, traits scenario.Traits) (all []sample) {
	byTopic := map[string][]accident.Target{}
	for _, t := range slices.SortedFunc(maps.Keys(base.Last), byPartition) {
		anywhere := t.Partition == accident.AnyPartition
		if t.Topic != "" && anywhere == base.Scattered[t.Topic] && !base.Noise[t.Topic] {
			byTopic[t.Topic] = append(byTopic[t.Topic], t)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		p := sampleOf(base, limit, byTopic[topic]...)
		if distinct, requests := onePerRequest(base, limit, byTopic[topic]); requests > 0 {
			if traits.Command {
				p.repeats = slices.DeleteFunc(p.distinct, func(at scenario.Point) bool { return slices.Contains(distinct, at) })
			} else {
				p.total = requests
			}
			p.distinct = distinct
			p.state = base.Sorts[topic] == judge.State
		}
		all = append(all, p)
	}
	for _, name := range watch.Requests {
		all = append(all, sampleOf(base, limit, accident.Target{Request: name}))
	}
	return slices.DeleteFunc(all, func(p sample) bool { return p.total == 0 })
}

// sampleOf samples all points of some targets.
func sampleOf(base *scenario.Baseline, limit int, targets ...accident.Target) (p sample) {
	size := func(t accident.Target) int { return max(0, base.Last[t]-base.Skipped[t]) }
	p.targets = lists.Filter(targets, func(t accident.Target) bool { return size(t) > 0 })
	for _, t := range targets {
		p.total += size(t)
	}
	for _, i := range spread(p.total, limit) {
		rest := targets
		for ; i >= size(rest[0]); rest = rest[1:] {
			i -= size(rest[0])
		}
		p.distinct = append(p.distinct, scenario.Point{Target: rest[0], Nth: base.Skipped[rest[0]] + i + 1})
	}
	return p
}

// onePerRequest samples the requests that have written to some targets in the first run, and counts them.
func onePerRequest(base *scenario.Baseline, limit int, targets []accident.Target) (chosen []scenario.Point, requests int) {
	points, _ := batchEnds(base, targets...)
	for _, i := range spread(len(points), limit) {
		chosen = append(chosen, points[i])
	}
	return chosen, len(points)
}

// batchEnds returns the last record of each batch for some targets. first has one for each request, and further has the others.
func batchEnds(base *scenario.Baseline, targets ...accident.Target) (first, further []scenario.Point) {
	taken := map[int]bool{}
	for _, t := range targets {
		before := base.Skipped[t]
		for _, b := range base.Batches[t] {
			end := scenario.Point{Target: t, Nth: min(b.Last, base.Last[t])}
			switch {
			case end.Nth <= before:
			case taken[b.Request]:
				further = append(further, end)
			default:
				taken[b.Request] = true
				first = append(first, end)
			}
			before = max(before, end.Nth)
		}
	}
	return first, further
}

// furtherPartitions returns a point for each batch of a topic that one point for each request may miss.
func furtherPartitions(base *scenario.Baseline, topic string) []scenario.Point {
	whole := watch.WholeTopic(topic)
	var partitions []accident.Target
	placed := 0 // the records that their partition has got in each run
	for _, t := range slices.SortedFunc(maps.Keys(base.Last), byPartition) {
		if t.Topic == topic && t != whole {
			partitions = append(partitions, t)
			placed += base.Last[t]
		}
	}
	first, further := batchEnds(base, partitions...)
	switch {
	case !base.Scattered[topic]:
		return further
	case len(partitions) > 1 && placed == base.Last[whole]:
		// The other points count the records of the whole topic. Clients send the partitions in any order, so two of
		// those points can meet the same one.
		return slices.Concat(first, further)
	}
	_, further = batchEnds(base, whole)
	return further
}

func byPartition(a, b accident.Target) int { return cmp.Compare(a.Partition, b.Partition) }

// spread returns up to limit of count indexes, so that each beginning is an even sample: the last, the first, the middle,
// the quarters. So a [scenario.Position] is an index into the result.
func spread(count, limit int) []int {
	if count < 2 {
		return make([]int, count)
	}
	type gap struct{ from, to int } // to is excluded
	out := []int{count - 1, 0}
	for gaps := []gap{{1, count - 1}}; len(gaps) > 0 && len(out) <= max(limit, int(scenario.MiddlePoint)); gaps = gaps[1:] {
		if g := gaps[0]; g.from < g.to {
			half := g.from + (g.to-g.from)/2
			out = append(out, half)
			gaps = append(gaps, gap{g.from, half}, gap{half + 1, g.to})
		}
	}
	return out
}
