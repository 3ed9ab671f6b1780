package explore

import "testing"

func TestDeclinedRunsHideNoLackOfTime(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		missing   int // The first of these runs is declined.
		areChosen bool
		want      string
	}{
		"enough time":               {1, true, ""},
		"no time for chosen runs":   {3, true, "accidents of 2 of the .* the time was up"},
		"no time for unwanted runs": {3, false, ""},
	} {
		e := explored("orders")
		e.plan.Scenarios = e.plan.Series
		for _, s := range e.plan.Series[:test.missing] {
			notRun(s.Accident.Name, "orders")(e)
		}
		e.declined = e.plan.Series[:1]
		e.IsChosen = func(string) bool { return test.areChosen }
		if got := linesOf(e.furtherGaps()); !matches(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestDeclinedRunsHideNoExtraThatWasLeftOut(t *testing.T) {
	t.Parallel()
	e := explored("orders")
	e.plan.Scenarios = e.plan.Series
	for _, s := range e.plan.Series[:2] {
		notRun(s.Accident.Name, "orders")(e)
	}
	e.declined = e.plan.Series[:1]
	e.plan.Extras = e.plan.Series[1:2]
	e.IsChosen = func(string) bool { return true }
	if got := linesOf(e.furtherGaps()); !matches(got, "extra accidents of 1 of the .* the time was up") {
		t.Errorf("got %q", got)
	}
}
