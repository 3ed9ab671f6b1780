package judge

import "testing"

// stores gives each call of a service one row.
func stores(rows ...string) change {
	return func(h *History) {
		wrote(Results, rows...)(h)
		for i := range h.Calls {
			h.Calls[i].Caused[Results] = list(rows[i])
		}
	}
}

func TestRowPromisesItsEvent(t *testing.T) {
	t.Parallel()
	rows := func(lines ...string) change { return wrote(Results, lines...) }
	shop := all(endpoint, stores("1|placed", "2|placed", "3|placed"))
	latestOnly := all(shop, rows("3|placed"))
	twoTopics := all(shop, wrote("users", "x", "y", "z"))
	failed := all(secondRepeated, saw(Noted), then(Event{Kind: CallFailed, Call: 2}))
	refused := all(failed, secondRefused, out("a", "c"))
	twoRows := all(failed, rows("1|placed", "2|placed", "2|placed", "3|placed"))
	tryAll(t, map[string]trial{
		"the repeat is refused":       {program: shop, run: refused, want: lostB("half-done")},
		"whatever the check says":     {program: shop, run: refused, rules: Rules{Checked: true}, want: lostB("half-done")},
		"but the event is there":      {program: shop, run: secondRefused, want: "gave-up"},
		"the row was rolled back":     {program: shop, run: all(refused, rows("1|placed", "3|placed")), want: "gave-up"},
		"the row notes the failure":   {program: shop, run: all(refused, rows("1|placed", "2|failed", "3|placed")), want: "gave-up"},
		"a further row may cancel it": {program: shop, run: all(refused, rows("1|placed", "2|placed", "2|void", "3|placed")), want: "unclear..."},
		"a later call replaces a row": {program: latestOnly, run: refused, want: "gave-up"},

		"the repeat adds a row":      {program: shop, run: twoRows, want: "unclear: --results has 4 lines instead of 3, but out has no further event..."},
		"a warning is no event":      {program: shop, run: all(twoRows, gaveUpOn("out", "b"), out("a", "error", "b", "c")), want: "unclear: --results has 4..."},
		"which the check accepts":    {program: shop, run: twoRows, rules: Rules{Checked: true}, want: "fine"},
		"each row has its event":     {program: shop, run: all(twoRows, out("a", "b", "b", "c")), want: "fine"},
		"in one of two topics":       {program: twoTopics, run: all(twoRows, out("a", "b", "b", "c")), want: "fine"},
		"the line is no row":         {program: shop, run: all(failed, rows("1|placed", "started", "2|placed", "3|placed")), want: "fine"},
		"only some calls have one":   {program: all(shop, out("a")), run: twoRows, want: "fine"},
		"a consumer writes the rows": {program: all(shop, func(h *History) { h.Input.Records = 3 }), run: twoRows, want: "fine"},
	})
}
