package judge

import (
	"slices"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// offsets returns the places of some records of the input.
func offsets(all ...int64) (places []Place) {
	for _, offset := range all {
		places = append(places, Place{Topic: "in", Offset: offset})
	}
	return places
}

func TestWhichChangesAreCombined(t *testing.T) {
	t.Parallel()
	withheld := func(weight float64, at ...int64) part { return part{Change{Withheld: offsets(at...)}, weight, 1} }
	repeated := func(weight float64, at ...int64) part { return part{Change{Repeated: offsets(at...)}, weight, 1} }
	// The weights must add up to 10, and the last part must be among them.
	for name, c := range map[string]struct {
		parts []part
		want  Change
	}{
		"the fewest records":             {[]part{withheld(7, 1), withheld(7, 2, 3), withheld(3, 4)}, Change{Withheld: offsets(1, 4)}},
		"the fewest, in another order":   {[]part{withheld(7, 2, 3), withheld(7, 1), withheld(3, 4)}, Change{Withheld: offsets(1, 4)}},
		"a lost record is not repeated":  {[]part{repeated(7, 1), withheld(3, 1)}, Change{}},
		"a repeated record is not lost":  {[]part{withheld(7, 1), repeated(3, 1)}, Change{}},
		"a record may be repeated twice": {[]part{repeated(7, 1, 2), repeated(3, 1)}, Change{Repeated: offsets(1, 2, 1)}},
	} {
		if got := combine(c.parts, 10); got.String() != c.want.String() {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestWhatRestartsMayHaveChanged(t *testing.T) {
	t.Parallel()
	in := &lane{}
	for _, at := range offsets(0, 1, 2, 3) {
		in.inputs = append(in.inputs, input{Place: at})
	}
	resumedAt := func(instance, next int) moment {
		return moment{lane: in, next: next, received: 3, resumed: true, instance: instance}
	}
	onset := moment{lane: in, next: 1}
	moments := []moment{onset, resumedAt(2, 1), resumedAt(3, 1), resumedAt(3, 2)}
	if got := mostTimes(Change{Repeated: offsets(1)}, moments); got != 2 {
		t.Errorf("two restarts at a record may have repeated it %d times", got)
	}
	if forgotten, _ := atLastRestart(moments); forgotten.String() != (Change{Withheld: offsets(0)}).String() {
		t.Errorf("an instance that began at offset 1 may have forgotten %v", forgotten)
	}
	if forgotten, _ := atLastRestart([]moment{resumedAt(1, 2)}); len(forgotten.Withheld) > 0 {
		t.Errorf("the first instance may have forgotten %v", forgotten)
	}
}

func TestLostUpdateMayHaveBeenOverwrittenFromAnotherPartition(t *testing.T) {
	t.Parallel()
	// The second record is the update. The third is always in another partition than the first.
	for update, want := range map[Place]bool{{"in", 1, 0}: true, {"in", 0, 1}: false} {
		var input match.Recorder
		input.Add(match.Record{Value: "j-1 new"})
		input.Add(match.Record{Value: "j-1 done", Partition: update.Partition, Offset: update.Offset})
		input.Add(match.Record{Value: "j-2 new", Partition: 2})
		program := all(reads("", "", ""), wrote(Results, "j-1|done", "j-2|new"),
			source("in", Source{Records: input.Records(), Foreign: true, Fed: true, Passed: map[int32]int64{0: 2, 1: 1, 2: 1}}))
		run := history(program, wrote(Results, "j-1|new", "j-2|new"), saw(Noted))
		run.Accident.Happened = true
		saved := Saved{Controls: []Control{{Change{Withheld: []Place{update}}, map[string]match.Records{Results: run.Outputs[Results].Records}}}}
		v := WithControls(&run, Learn(history(program)), Rules{}, saved.Control)
		if len(v.Findings) != 1 || slices.Contains(v.Findings[0].Causes, Unordered) != want {
			t.Errorf("with the update at %v: %s", update, summary(v))
		}
	}
}
