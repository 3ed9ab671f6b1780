package judge

import (
	"fmt"
	"testing"
)

// instances sets the events of one instance after the other. They are about the second record, and Began is behind it.
func instances(each ...[]EventKind) change {
	return func(h *History) {
		for i, kinds := range each {
			from := len(h.Events)
			saw(kinds...)(h)
			for k := from; k < len(h.Events); k++ {
				h.Events[k].Instance = i + 1
				if h.Events[k].Kind == Began {
					h.Events[k].Offset = 2
				}
			}
		}
		h.Restarts = len(each) - 1
		h.Accident.Effect = Kills
	}
}

func TestStoryKeepsTheInterruptionThatLostTheRecord(t *testing.T) {
	t.Parallel()
	hit, skips, begins := []EventKind{Fetched, Noted}, []EventKind{Fetched, Committed, Noted}, []EventKind{Began, Noted}
	for want, run := range map[string]change{
		"[2 2 3 3 3]": instances(hit, hit, skips, begins),
		"[2 2 3 3 4]": instances(hit, hit, hit, begins, begins), // the kill has hidden the commit of the third
		"[1 1 2 2 2]": instances(hit, skips),
	} {
		var h History
		run(&h)
		s := story{events: h.Events, places: []Place{{"in", 0, 1}}}.aroundPass()
		var got []int
		for _, e := range s.events {
			got = append(got, e.Instance)
		}
		if fmt.Sprint(got) != want || !s.wasSkipped() {
			t.Errorf("the story has steps of the instances %v, want %s; skipped: %v", got, want, s.wasSkipped())
		}
	}
}

func TestSlowResultsAreNoHeartbeats(t *testing.T) {
	t.Parallel()
	orders := reads("o-1", "o-2", "o-3", "o-4", "a")
	for name, c := range map[string]struct {
		run  change
		want bool
	}{
		"results":          {out("bill o-1", "bill o-2", "bill o-3"), true},
		"all results":      {out("bill o-1", "bill o-2", "bill o-3", "bill o-4", "bill a"), false},
		"heartbeats":       {out("alive 100", "alive 200", "alive 300"), false},
		"a word by chance": {all(out("a:100", "a:200", "a:300"), wrote("bills", "o-1", "o-2")), false},
	} {
		h := History{Outputs: map[string]Output{}}
		all(orders, c.run)(&h)
		if got := h.IsWorkingOff("out"); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
