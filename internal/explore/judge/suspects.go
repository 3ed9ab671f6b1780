package judge

import (
	"cmp"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/rows"
)

// lane is the input of one partition in the run with the accident, or its calls.
type lane struct {
	// here has the places in this run. A bad record or a new partition moves them from those of the inputs.
	here   []Place
	inputs []input
}

// moment is where a lane stood when the program was interrupted. Its numbers are indexes of the lane's inputs.
type moment struct {
	*lane
	// The program went on at next. It had received the inputs up to received, and its commit before next was previous.
	previous, next, received int
	// resumed is set if it began to fetch there anew. instance is the one that did.
	resumed  bool
	instance int
}

// suspect is a change that may explain a difference. Lower ranks are tried first.
type suspect struct {
	Change
	rank int
}

// between returns the places of the inputs from one index up to another, as far as there are any.
func (l *lane) between(from, to int) (places []Place) {
	const mostPlaces = 10_000
	for i := max(0, from); i < min(to, len(l.inputs)) && to-from <= mostPlaces; i++ {
		places = append(places, l.inputs[i].Place)
	}
	return places
}

func (l *lane) index(offset int64) int {
	i, _ := slices.BinarySearchFunc(l.here, offset, func(p Place, offset int64) int { return cmp.Compare(p.Offset, offset) })
	return i
}

// findLanes finds the inputs of the first run in this one. Each lane is at its place with the offset 0.
func (j *judge) findLanes() map[Place]*lane {
	type contents struct{ topic, key, value string }
	lanes := map[Place]*lane{}
	add := func(here Place, in input) {
		at := Place{Topic: here.Topic, Partition: here.Partition}
		lanes[at] = cmp.Or(lanes[at], &lane{})
		lanes[at].here = append(lanes[at].here, here)
		lanes[at].inputs = append(lanes[at].inputs, in)
	}
	unfound := map[contents][]input{}
	for _, in := range j.normal.inputs() {
		if in.Topic == "" {
			add(in.Place, in)
			continue
		}
		c := contents{in.Topic, in.record.Key, in.record.Value}
		unfound[c] = append(unfound[c], in)
	}
	for topic, s := range j.Sources {
		for _, r := range s.Records.All() {
			c := contents{topic, r.Key, r.Value}
			if same := unfound[c]; len(same) > 0 {
				i := max(0, slices.IndexFunc(same, func(in input) bool { return in.Partition == r.Partition }))
				add(Place{topic, r.Partition, r.Offset}, same[i])
				unfound[c] = slices.Delete(same, i, i+1)
			}
		}
	}
	return lanes
}

// moments returns where each lane was fetched anew, and where it stood when the accident began.
func (j *judge) moments() (all []moment) {
	lanes := j.lanes()
	order := func(a, b Place) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	}
	for _, at := range slices.SortedFunc(maps.Keys(lanes), order) {
		all = append(all, j.momentsOf(at, lanes[at])...)
	}
	return all
}

func (j *judge) momentsOf(at Place, l *lane) (all []moment) {
	now := moment{lane: l}
	onset, position := -1, 0
	for _, e := range j.Events {
		switch {
		case e.Kind == Noted && (onset < 0 || at.Topic == ""): // nothing else shows where calls were interrupted
			onset = len(all)
			all = append(all, now)
		case Place{Topic: e.Topic, Partition: e.Partition} != at:
		case e.Kind == CallAccepted:
			now.previous, now.next, now.received = now.next, e.Call, e.Call+1
		case e.Kind == Committed:
			now.previous, now.next = now.next, l.index(e.Offset)
		case e.Kind == Began || e.Kind == Fetched:
			if next := l.index(e.Offset); e.Kind == Began || next != position {
				all = append(all, moment{l, min(now.previous, next), next, now.received, true, e.Instance})
			}
			position = l.index(max(e.Offset, e.End))
			now.received = max(now.received, l.index(e.End))
		}
	}
	if onset >= 0 && len(all) == 1 { // the accident may have begun before the input came
		all[0].received = now.received
	}
	return all
}

// suspects returns the changes that the history suggests for a moment, from the records next to it outwards. A record
// can have been applied twice only if the program had received it.
func (m moment) suspects(mayRepeat bool) (all []suspect) {
	const widest = 6
	add := func(rank int, c Change) {
		if mayRepeat || len(c.Repeated)+len(c.Late) == 0 {
			all = append(all, suspect{c, rank})
		}
	}
	for n := 1; n <= widest; n++ {
		rank := 2 * (n - 1)
		add(rank, Change{Withheld: m.between(m.next-n, m.next)})
		add(rank, Change{Repeated: m.between(m.next, min(m.next+n, m.received))})
		add(rank, Change{Withheld: m.between(m.next+n-1, m.next+n)})
		add(rank+1, Change{Withheld: m.between(m.next, m.next+n)})
		add(rank+2, Change{Withheld: m.between(m.next-n, m.next-n+1)})
		add(rank+2, Change{Repeated: m.between(m.next+n-1, min(m.next+n, m.received))})
		add(rank+2, Change{Late: m.between(m.next+n-1, min(m.next+n, m.received))})
	}
	add(1, Change{Withheld: m.between(m.previous, m.next)})
	add(3, Change{Repeated: m.between(m.next, m.received)})
	add(3, Change{Withheld: m.between(m.next, m.received)})
	return all
}

// atLastRestart returns two changes: the one in which the last instance has forgotten all that came before it, and the
// one in which it has repeated all that it received again.
func atLastRestart(moments []moment) (forgotten, replayed Change) {
	last := 1
	for _, m := range moments {
		last = max(last, m.instance)
	}
	seen := map[*lane]bool{}
	for _, m := range moments {
		if m.instance == last && last > 1 && !seen[m.lane] {
			seen[m.lane] = true
			forgotten.Withheld = append(forgotten.Withheld, m.between(0, min(m.next, m.received))...)
			replayed.Repeated = append(replayed.Repeated, m.between(m.next, m.received)...)
		}
	}
	return forgotten, replayed
}

// repeatedBySecondStep returns the change in which the second step of a program has got all its records again. The first
// step had committed some input, and has passed on the rest once more.
func repeatedBySecondStep(committed, replayed []Place) Change {
	c := Change{Repeated: slices.Clone(committed)}
	for _, p := range replayed {
		c.Repeated = append(c.Repeated, p, p)
	}
	return c
}

// allowed returns what the calls of the run excuse: a call that has failed may have had no effect, and one that was made
// again may have had it twice.
func (j *judge) allowed() (c Change) {
	for i, call := range j.Calls {
		if at := (Place{Offset: int64(i + 1)}); !call.Accepted {
			c.Withheld = append(c.Withheld, at)
		} else if call.Attempts > 1 && (i > 0 || j.Accident.AtStart) {
			c.Repeated = append(c.Repeated, at)
		}
	}
	return c
}

// suspects returns the changes that may explain some rows, the likeliest first.
func (j *judge) suspects(seen rows.Changes) (changes []Change) {
	moments := j.moments()
	forgotten, replayed := atLastRestart(moments)
	allowed := j.allowed()
	all := []suspect{{allowed, -1}, {Change{Withheld: allowed.Withheld}, -1}, {forgotten, 1}, {replayed, 1}}
	// What the calls excuse comes first, or a loss and two repeats would explain what one repeat does.
	for _, call := range allowed.Repeated {
		eachAttempt := slices.Repeat([]Place{call}, j.Calls[call.Offset-1].Attempts-1)
		all = append(all, suspect{Change{Repeated: []Place{call}}, -2}, suspect{Change{Repeated: eachAttempt}, -1})
	}
	if j.normal.passesWorkOn() {
		all = append(all, suspect{repeatedBySecondStep(forgotten.Withheld, replayed.Repeated), 0})
	}
	anyResumed := slices.ContainsFunc(moments, func(m moment) bool { return m.resumed })
	for _, m := range moments {
		// Without a new fetch, only a retry in the program can have repeated work.
		isExact := m.resumed || !anyResumed
		for _, s := range m.suspects(isExact) {
			if !isExact {
				s.rank += 2
			}
			all = append(all, s)
		}
	}
	// A record that shares no word with the rows comes later.
	concerned := seen.Concerned(j.normal.work)
	inputs := j.inputsByPlace()
	for i, s := range all {
		if !slices.ContainsFunc(s.places(), func(p Place) bool { return concerned[inputs[p].item] }) && s.rank >= 0 {
			all[i].rank += 5
		}
	}
	slices.SortStableFunc(all, func(a, b suspect) int { return a.rank - b.rank })
	known := map[string]bool{Change{}.String(): true}
	for _, s := range all {
		if name := s.String(); !known[name] && len(s.Withheld) < len(inputs) {
			known[name] = true
			changes = append(changes, s.Change)
		}
	}
	return changes
}

// located is an input with its place in the run with the accident.
type located struct {
	input
	here Place
}

func (j *judge) findInputsByPlace() map[Place]located {
	inputs := map[Place]located{}
	for _, l := range j.lanes() {
		for i, in := range l.inputs {
			inputs[in.Place] = located{in, l.here[i]}
		}
	}
	return inputs
}
