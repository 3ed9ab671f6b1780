package explore

import (
	"cmp"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/process"
)

// series is one accident at all points of a place.
type series struct {
	kind *kind
	place
}

// The ranks of series, with those first that find most.
const (
	rankStrong   = iota
	rankIndirect // it happens to a coordinator or to a framework's state
	rankWeak
)

func (s series) rank() int {
	switch p := s.distinct[0]; {
	case !s.kind.strong || (p.Request != "" && !p.writes()):
		return rankWeak
	case s.state || (p.Request != "" && s.kind.effect == judge.BreaksCluster):
		return rankIndirect
	}
	return rankStrong
}

// ordered returns the distinct points. A strong series begins where its accident does most harm: by default at the last
// point, where a program has the least time to recover. The others begin with the first.
func (s series) ordered() []point {
	begins := s.kind.begins
	if s.rank() == rankWeak {
		begins = firstPoint
	}
	i := min(int(begins), len(s.distinct)-1)
	return slices.Concat(s.distinct[i:i+1], s.distinct[:i], s.distinct[i+1:])
}

// plan returns up to limit scenarios, and how many there are in all. Each series has a turn before any has its next one.
// Further records of a request that has had its turn come last.
func (e *explorer) plan(limit int) (scenarios []scenario, total int) {
	all := e.series(limit)
	slices.SortStableFunc(all, func(a, b series) int { return a.rank() - b.rank() })
	for _, s := range all {
		total += s.total
	}
	scenarios = append(takeTurns(all, series.ordered), takeTurns(all, func(s series) []point { return s.repeats })...)
	return scenarios[:min(limit, len(scenarios))], total
}

func takeTurns(all []series, pointsOf func(series) []point) (scenarios []scenario) {
	var turns [][]scenario
	for _, s := range all {
		for turn, p := range pointsOf(s) {
			if turn == len(turns) {
				turns = append(turns, nil)
			}
			turns[turn] = append(turns[turn], scenario{s.kind, p})
		}
	}
	return slices.Concat(turns...)
}

// series returns each accident at each place where it is wanted and can happen.
func (e *explorer) series(limit int) (all []series) {
	add := func(k *kind, p place) {
		if at := p.distinct[0]; e.wants(k) && k.applies(e.normal, at) && e.possible(k, at) {
			all = append(all, series{k, p})
			e.planned = append(e.planned, k)
		}
	}
	// A test that asks for nothing new keeps the order of its runs.
	for _, p := range e.normal.places(limit, e.Program != nil || len(e.Also) > 0) {
		for _, k := range kinds {
			add(k, p)
		}
	}
	for _, k := range kinds {
		for _, m := range k.moments {
			at := point{moment: m}
			if e.Program != nil && !e.skips(scenario{k, at}) {
				add(k, place{distinct: []point{at}, total: 1})
			}
		}
	}
	return all
}

// wants reports whether the options have an accident in the plan.
func (o *Options) wants(k *kind) bool {
	switch {
	case slices.Contains(o.Skip, k.String()):
		return false
	case k.name == usersOwn:
		return o.Program != nil && o.Program.Break != ""
	case slices.Contains(o.Also, k.String()) || slices.Contains(o.Also, allKinds):
		return true
	}
	return k.planned == always || (k.planned == forCommands && o.Program != nil)
}

// skips reports whether the options name a run to leave out.
func (o *Options) skips(s scenario) bool { return slices.Contains(o.Skip, s.String()) }

// possible reports whether an accident can be staged, and notes why not.
func (e *explorer) possible(k *kind, p point) bool {
	switch {
	case k.needsProgram && e.Program == nil:
		e.report.note("Left out: a test is not killed and started again. The command minikafka explore does that.")
	case accident.StoryOf(k.name).Replicas > cmp.Or(e.normal.replicas[p.Topic], e.normal.brokers):
		e.report.note("Left out: accidents that need a second replica of %s.", cmp.Or(p.Topic, "a coordinator"))
	case k.name == frozenMember && !process.CanFreeze:
		e.report.note("Left out: %v needs SIGSTOP.", k)
	case slices.Contains(e.normal.unsupported, k.name):
		e.report.note("Left out: %v needs minikafka's own brokers.", k)
	default:
		return true
	}
	return false
}
