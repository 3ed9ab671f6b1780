package explore

import (
	"cmp"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/control/accident"
)

// strongKinds is how many of the kinds find nearly all mistakes.
const strongKinds = 4

// series is one accident at all points of a topic, or of a kind of request.
type series struct {
	kind   accident.Kind
	points []point
	strong bool
}

// plan returns up to limit steps, and how many there are in all. Each series has a turn before any has its next one.
func (e *explorer) plan(limit int) (steps []step, total int) {
	var strong, weak []series
	for _, points := range e.normal.points() {
		writes := points[0].Topic != "" || slices.Contains(commits, points[0].Request)
		for i, kind := range kinds {
			if s := (step{kind, points[0]}); s.kills() && (!writes || !e.normal.inGroup()) || !e.possible(s) {
				continue
			}
			if total += len(points); writes && i < strongKinds {
				strong = append(strong, series{kind, points, true})
			} else {
				weak = append(weak, series{kind, points, false})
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

// step returns the step of a turn. Strong series begin with the last point, where a program has the least time to
// recover, and the others with the first.
func (s series) step(turn int) step {
	if !s.strong && turn < 2 && len(s.points) > 1 {
		turn = 1 - turn
	}
	return step{s.kind, s.points[turn]}
}

// possible reports whether a step can be staged, and notes why not.
func (e *explorer) possible(s step) bool {
	switch {
	case s.kills() && e.InTest:
		e.report.note("Left out: a test is not killed and started again. The command minikafka explore does that.")
	case accident.StoryOf(s.kind).Replicas > cmp.Or(e.normal.replicas[s.Topic], e.normal.brokers):
		e.report.note("Left out: accidents that need a second replica of %s.", cmp.Or(s.Topic, "a coordinator"))
	default:
		return true
	}
	return false
}

// points returns the points of each topic, and then those of each kind of request.
func (n *normal) points() (all [][]point) {
	byTopic := map[string][]point{}
	for _, t := range slices.SortedFunc(maps.Keys(n.seen), func(a, b accident.Target) int { return cmp.Compare(a.Partition, b.Partition) }) {
		if t.Topic != "" && (t.Partition == accident.AnyPartition) == n.scattered[t.Topic] {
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

func (n *normal) pointsOf(t accident.Target) (points []point) {
	for nth := n.prepared[t] + 1; nth <= n.seen[t]; nth++ {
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
		if gap, middle := gaps[0], len(gaps[0])/2; len(gap) > 0 {
			out, gaps = append(out, gap[middle]), append(gaps, gap[:middle], gap[middle+1:])
		}
	}
	return out
}
