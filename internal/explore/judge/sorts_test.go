package judge

import "testing"

// Each row has an output "side" that comes close to a table, a status or a heartbeat.
func TestSortDependsOnTheProgram(t *testing.T) {
	t.Parallel()
	early := func(n int) change { return marked("side", func(o *Output) { o.Early = n }) }
	keyed, table := wrote("side", "k:one", "k:two"), all(wrote("side", "k:one", "k:two"), compacted("side"))
	beats, otherBeats := wrote("side", "up 1", "up 2"), wrote("side", "up 3")
	afterFirstCall := all(keyed, func(h *History) { h.Calls[0].Caused["side"] = h.Outputs["side"].Records })
	exits := ended(Succeeded)
	for name, c := range map[string]struct {
		program, second change
		want            Sort
	}{
		"a compacted topic whose keys vary":       {all(consumer, table), wrote("side", "j:one", "j:two"), Masked},
		"other keys than those of a changelog":    {all(consumer, keyed, wrote("app-changelog", "j:1"), compacted("app-changelog")), nil, Events},
		"the only output is no heartbeat":         {all(reads("x"), beats), otherBeats, Varying},
		"a job has no heartbeats":                 {all(consumer, exits, beats), otherBeats, Varying},
		"nor has a service without work":          {all(job, ended(Stopped), beats), otherBeats, Varying},
		"results with markers, however early":     {all(consumer, wrote("side", "a", "b", "c"), early(3)), nil, Events},
		"a status where no output has markers":    {all(reads("x", "y"), keyed, early(2)), nil, State},
		"a job may write before it reads":         {all(consumer, exits, keyed, early(2)), nil, Events},
		"and that may be a table":                 {all(consumer, exits, table, early(1)), nil, Table},
		"an empty topic is no status":             {all(consumer, wrote("side")), nil, Events},
		"written only until the second call":      {all(serves("/orders/1", "/orders/2"), afterFirstCall), nil, State},
		"unless no other output shows the work":   {all(endpoint, afterFirstCall), nil, Events},
		"state that is the only sign of the work": {all(reads("x", "y"), table, isRead("side")), nil, Table},
	} {
		if got := Learn(history(c.program), history(c.program, c.second)).Sorts["side"]; got != c.want {
			t.Errorf("%s is compared as %s, want %s", name, got, c.want)
		}
	}
}

func TestTopicsThatOnlyResembleThoseOfMirrorMaker(t *testing.T) {
	t.Parallel()
	for _, topic := range []string{"orders.internal", "mm2-orders"} {
		if hasFrameworkName(topic) {
			t.Errorf("%s is not compared", topic)
		}
	}
}

func TestHasBacklog(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		output change
		want   bool
	}{
		"some results":       {out("bill o-1", "bill o-2"), true},
		"all results":        {out("bill o-1", "bill o-2", "bill o-3"), false},
		"all in one record":  {out("bill o-1 o-2 o-3"), false},
		"no result":          {out(), false},
		"a heartbeat":        {out("alive"), false},
		"a periodic summary": {out("seen o-1", "seen o-1"), false},
	} {
		h := history(reads("o-1", "o-2", "o-3"), c.output)
		if got := h.HasBacklog("out"); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
