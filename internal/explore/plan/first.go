package plan

import (
	"slices"

	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// firstRun is one of the [scenario.Accident.First] of an accident.
type firstRun struct {
	scenario.FirstRun
	accident *scenario.Accident
}

// firstRuns returns those of all accidents, by their ranks.
func firstRuns() (all []firstRun) {
	for _, a := range scenario.Accidents {
		for _, run := range a.First {
			all = append(all, firstRun{run, a})
		}
	}
	slices.SortStableFunc(all, func(a, b firstRun) int { return a.Rank - b.Rank })
	return all
}

// orderForCommand moves the series of the first runs to the front, and then one series of each other kind, because a pass needs
// each kind. It lets the other weak accidents at requests miss their first turn, because they are many, and find next to
// nothing that another run does not.
func (p *Plan) orderForCommand(all []series) (ordered []series) {
	for _, run := range firstRuns() {
		i := slices.IndexFunc(all, func(s series) bool { return s.accident == run.accident && run.At(p.baseline, s.distinct[0]) })
		if i >= 0 {
			ordered = append(ordered, all[i])
			all = slices.Delete(all, i, i+1)
		}
	}
	var later []series
	for _, s := range all {
		if !slices.ContainsFunc(ordered, func(other series) bool { return other.accident == s.accident }) {
			ordered = append(ordered, s)
			continue
		}
		if s.rank() == rankWeak && s.distinct[0].Request != "" && !s.accident.NeedsCommand {
			s.firstTurn = 1
		}
		later = append(later, s)
	}
	return append(ordered, later...)
}
