package judge

import (
	"math"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/rows"
)

// A difference gets a dozen control runs, and some more for each further restart.
const (
	usualControls      = 12
	controlsPerRestart = 3
	mostControls       = 24
	// A few more confirm combinations of those that have at most largestPart records.
	mostConfirmations = 3
	largestPart       = 20
)

// experiment is a control run, and what it has changed in one output.
type experiment struct {
	*Control
	changes rows.Changes
}

// experiment returns the control run for a change. Its Control is nil if there is none.
func (j *judge) experiment(m *model, c Change) (e experiment) {
	// Without any input, a counter that starts afresh would look like lost work.
	withholdsAll := len(c.Withheld) >= len(j.normal.inputs())
	if !j.normal.HasControls() || c.String() == (Change{}).String() || withholdsAll {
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
	sums := combiner{seen: seen, moments: j.moments(), restarts: j.Restarts}
	forgotten, _ := atLastRestart(sums.moments)
	suspects := j.suspects(seen)
	for _, c := range suspects[:min(len(suspects), budget)] {
		e := j.experiment(m, c)
		if e.changes.Empty() {
			continue
		}
		// A wide change covers much by chance.
		isNarrow := len(c.places()) == 1 || c.String() == forgotten.String()
		isPart := seen.HasPart(e.changes)
		if e.changes.Covers(seen) && (isPart || isNarrow) {
			return e, true
		}
		if isPart && found.Control == nil {
			found = e
		}
		if all := j.experiment(m, sums.add(e)); all.changes.Covers(seen) {
			return all, true
		}
	}
	return found, false
}

// differsAnyway reports whether rows also differ with the usual input, so that a control run shows nothing. They do if
// they have the time in minutes, and a new minute has begun since the runs without faults.
func (j *judge) differsAnyway(m *model, control experiment) bool {
	return !j.experiment(m, Change{After: control.Change.String()}).changes.Empty()
}

// combiner predicts which changes together make up the rows that were seen.
type combiner struct {
	seen        rows.Changes
	moments     []moment
	restarts    int
	parts       []part
	predictions int
}

// add adds a control run, and returns a combination with it that is worth a control run, or no change.
func (c *combiner) add(e experiment) Change {
	weight, size := c.seen.Weight(e.changes), len(e.Change.places())
	if weight == 0 || c.predictions == mostConfirmations || size > largestPart || len(e.Change.Late) > 0 {
		return Change{}
	}
	c.parts = append(c.parts, part{e.Change, weight, mostTimes(e.Change, c.moments)})
	sum := combine(c.parts, c.seen.Weight(c.seen))
	// Losses and repeats of many records can cancel out to any number, so each must have had its own interruption.
	mayCancel := len(sum.Withheld) > 0 && len(sum.Repeated) > 0 && len(sum.places()) > c.restarts+1
	if len(sum.places()) <= size || mayCancel {
		return Change{}
	}
	c.predictions++
	return sum
}

// part is a change that may be among several which make up a difference, up to a number of times.
type part struct {
	Change
	weight float64
	times  int
}

// mostTimes returns how often a change can have happened. Each restart at a record may have repeated it.
func mostTimes(c Change, moments []moment) (times int) {
	for _, m := range moments {
		if m.resumed && len(c.Repeated) > 0 && slices.Equal(m.between(m.next, m.next+1), c.Repeated[:1]) {
			times++
		}
	}
	return max(1, times)
}

// combine returns the smallest sum of some parts that has a weight. It includes the last part, as the sums of the others
// have been tried.
func combine(parts []part, weight float64) (best Change) {
	const tolerance = 1e-10
	steps := 1 << 18
	var add func(sum Change, rest float64, i int)
	add = func(sum Change, rest float64, i int) {
		if steps--; i < 0 || steps < 0 {
			return
		}
		if i < len(parts)-1 {
			add(sum, rest, i-1)
		}
		p := parts[i]
		conflicts := slices.ContainsFunc(p.places(), func(at Place) bool {
			return slices.Contains(sum.Withheld, at) || (len(p.Withheld) > 0 && slices.Contains(sum.places(), at))
		})
		for n := 0; n < p.times && !conflicts; n++ {
			sum = Change{Withheld: slices.Concat(p.Withheld, sum.Withheld), Repeated: slices.Concat(p.Repeated, sum.Repeated)}
			rest -= p.weight
			isSmaller := len(best.places()) == 0 || len(sum.places()) < len(best.places())
			if math.Abs(rest) <= tolerance*(1+math.Abs(weight)+math.Abs(p.weight)) && isSmaller {
				best = sum
			}
			add(sum, rest, i-1)
		}
	}
	add(Change{}, weight, len(parts)-1)
	return best
}
