package judge

import (
	"math"
	"math/bits"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/rows"
)

// A difference gets a dozen control runs, and some more for each further restart.
const (
	usualControls      = 12
	controlsPerRestart = 3
	mostControls       = 24
)

// experiment is a control run, and what it has changed in one output.
type experiment struct {
	*Control
	changes rows.Changes
}

// experiment returns the control run for a change. Its Control is nil if there is none.
func (j *judge) experiment(m *model, c Change) (e experiment) {
	if !j.normal.HasControls() || len(c.places()) == 0 {
		return e
	}
	j.verdict.WantsControls = true
	if e.Control = j.controls(c); e.Control != nil {
		e.changes = m.table.Changes(e.Outputs[m.name])
	}
	return e
}

// search returns a control run that has the changes that were seen. It may have more, as a program that notes an id and
// then loses the work still has that id. If no control has them all, search returns one that has some, and no others.
func (j *judge) search(m *model, seen rows.Changes) (found experiment, explainsAll bool) {
	budget := min(mostControls, usualControls+controlsPerRestart*max(0, j.Restarts-1))
	forgotten, _ := atLastRestart(j.moments())
	suspects := j.suspects(seen)
	var tried []experiment
	combined := map[string]bool{}
	for _, c := range suspects[:min(len(suspects), budget)] {
		e := j.experiment(m, c)
		if e.Control == nil || e.changes.Empty() {
			continue
		}
		// A wide change covers much by chance.
		isNarrow := len(c.places()) == 1 || c.String() == forgotten.String()
		isPart := seen.Covers(e.changes)
		if e.changes.Covers(seen) && (isPart || isNarrow) {
			return e, true
		}
		if isPart && found.Control == nil {
			found = e
		}
		if sum, ok := combine(seen, e, tried); ok && !combined[sum.String()] && len(combined) < controlsPerRestart {
			combined[sum.String()] = true
			if both := j.experiment(m, sum); both.Control != nil && both.changes.Covers(seen) {
				return both, true
			}
		}
		tried = append(tried, e)
	}
	return found, false
}

// combine returns the smallest sum of the latest change and some earlier ones that is predicted to give the changes
// that were seen. No record may be in two of them.
func combine(seen rows.Changes, latest experiment, earlier []experiment) (sum Change, found bool) {
	const mostCombined, tolerance = 16, 1e-10
	var parts []Change
	var weights []float64
	for _, e := range earlier {
		if weight := seen.Weight(e.changes); weight != 0 && len(parts) < mostCombined {
			parts = append(parts, e.Change)
			weights = append(weights, weight)
		}
	}
	whole, own := seen.Weight(seen), seen.Weight(latest.changes)
	fewest := len(parts) + 1
	for subset := uint(1); subset < 1<<len(parts) && own != 0; subset++ {
		rest, size := whole-own, math.Abs(whole)+math.Abs(own)+1
		for i, weight := range weights {
			if subset>>i&1 == 1 {
				rest -= weight
			}
		}
		if math.Abs(rest) > size*tolerance || bits.OnesCount(subset) >= fewest {
			continue
		}
		c := latest.Change
		for i, part := range parts {
			if subset>>i&1 == 1 {
				c = Change{slices.Concat(part.Withheld, c.Withheld), slices.Concat(part.Repeated, c.Repeated), slices.Concat(part.Late, c.Late)}
			}
		}
		if len(setOf(c.places())) == len(c.places()) {
			sum, found, fewest = c, true, bits.OnesCount(subset)
		}
	}
	return sum, found
}
