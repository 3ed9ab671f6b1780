package explore

import (
	"cmp"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/control/accident"
)

// series is one accident at all points of a topic, or of a kind of request.
type series struct {
	kind   *kind
	points []point
}

func (s series) strong() bool { return s.kind.strong && s.points[0].writes() }

// step returns the step of a turn. Strong series begin with the last point, where a program has the least time to
// recover, and the others with the first.
func (s series) step(turn int) step {
	if !s.strong() && turn < 2 && len(s.points) > 1 {
		turn = 1 - turn
	}
	return step{s.kind, s.points[turn]}
}

// plan returns up to limit steps, and how many there are in all. Each series has a turn before any has its next one.
func (e *explorer) plan(limit int) (steps []step, total int) {
	var strong, weak []series
	for _, points := range e.normal.points() {
		for _, k := range kinds {
			if !k.applies(e.normal, points[0]) || !e.possible(k, points[0]) {
				continue
			}
			total += len(points)
			if s := (series{k, points}); s.strong() {
				strong = append(strong, s)
			} else {
				weak = append(weak, s)
			}
		}
	}
	for turn := 0; len(steps) < min(limit, total); turn++ {
		for _, s := range slices.Concat(strong, weak) {
			if turn < len(s.points) {
				steps = append(steps, s.step(turn))
			}
		}
	}
	return steps[:min(limit, total)], total
}

// possible reports whether an accident can be staged, and notes why not.
func (e *explorer) possible(k *kind, p point) bool {
	switch {
	case k.needsProgram && e.Program == nil:
		e.report.note("Left out: a test is not killed and started again. The command minikafka explore does that.")
	case k.replicas > cmp.Or(e.normal.replicas[p.Topic], e.normal.brokers):
		e.report.note("Left out: accidents that need a second replica of %s.", cmp.Or(p.Topic, "a coordinator"))
	default:
		return true
	}
	return false
}

// points returns the points of each topic, and then those of each kind of request.
func (n *baseline) points() (all [][]point) {
	byTopic := map[string][]point{}
	byPartition := func(a, b accident.Target) int { return cmp.Compare(a.Partition, b.Partition) }
	for _, t := range slices.SortedFunc(maps.Keys(n.last), byPartition) {
		anywhere := t.Partition == accident.AnyPartition
		if t.Topic != "" && anywhere == n.scattered[t.Topic] && !n.noise[t.Topic] {
			byTopic[t.Topic] = append(byTopic[t.Topic], n.pointsOf(t)...)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		all = append(all, spread(byTopic[topic]))
	}
	for _, name := range requests {
		all = append(all, spread(n.pointsOf(accident.Target{Request: name})))
	}
	return slices.DeleteFunc(all, func(points []point) bool { return len(points) == 0 })
}

func (n *baseline) pointsOf(t accident.Target) (points []point) {
	for nth := n.skipped[t] + 1; nth <= n.last[t]; nth++ {
		points = append(points, point{t, nth})
	}
	return points
}

// spread orders points so that each beginning is an even sample: the last, the first, the middle, the quarters.
func spread(points []point) []point {
	last := len(points) - 1
	if last < 1 {
		return points
	}
	out := []point{points[last], points[0]}
	for gaps := [][]point{points[1:last]}; len(gaps) > 0; gaps = gaps[1:] {
		if gap := gaps[0]; len(gap) > 0 {
			middle := len(gap) / 2
			out = append(out, gap[middle])
			gaps = append(gaps, gap[:middle], gap[middle+1:])
		}
	}
	return out
}
