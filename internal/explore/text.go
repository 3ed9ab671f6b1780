package explore

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/escape"
	"github.com/minikafka/minikafka/server/audit"
)

const (
	valuesShown = 3
	linesShown  = 15
)

// phrases complete "9 runs ...".
var phrases = map[Outcome]string{
	"lost": "lost records", "duplicated": "duplicated records", "reordered": "reordered records", "skipped": "skipped records",
	"hung": "hung", "check": "failed the check", "redelivered": "processed input again", "broken-promise": "met a bug of minikafka",
	GaveUp: "reported a failure", Unfinished: "left input for the next start", NotReached: "did not reach the point",
	NotStaged: "could not be staged", Fine: "were fine",
}

// String is the summary.
func (r *Report) String() string {
	parts := []string{strings.TrimSpace(r.Normal() + "\n" + r.Tally())}
	for _, f := range r.Findings {
		parts = append(parts, f.String())
	}
	return strings.TrimSpace(strings.Join(append(parts, printable(strings.Join(r.Scope(), "\n"))), "\n\n"))
}

// untried reports whether the exploration has ended before the first accident.
func (r *Report) untried() bool { return len(r.Runs) == 0 || r.Runs[0].Name == withoutFaults }

// Normal says what the program writes without faults.
func (r *Report) Normal() string {
	var parts []string
	for _, topic := range slices.Sorted(maps.Keys(r.WithoutFaults)) {
		parts = append(parts, plural(r.WithoutFaults[topic], "record")+" in "+topic)
	}
	return only(parts != nil || !r.untried(), "Without faults: "+cmp.Or(strings.Join(parts, ", "), "no records")+".")
}

// Tally counts the runs by outcome.
func (r *Report) Tally() string {
	interrupted := only(r.Interrupted, "Interrupted. ")
	if r.untried() {
		return interrupted + "No accident was tried."
	}
	counts, ranks := map[Outcome]int{}, map[Outcome]int{Fine: 1}
	for _, run := range r.Runs {
		if counts[run.Outcome]++; run.Fails() {
			ranks[run.Outcome] = -1
		}
	}
	var parts []string
	for _, o := range slices.SortedFunc(maps.Keys(counts), func(a, b Outcome) int { return cmp.Or(ranks[a]-ranks[b], cmp.Compare(b, a)) }) {
		parts = append(parts, fmt.Sprint(counts[o], " ", cmp.Or(only(o == Fine && counts[o] == 1, "was fine"), phrases[o], "had "+string(o)+" records")))
	}
	return fmt.Sprintf("%s%s with an accident%s: %s.", interrupted, plural(len(r.Runs), "run"), only(len(r.Runs) > 1, " each"), strings.Join(parts, ", "))
}

// Scope says what was tried, and what was not.
func (r *Report) Scope() []string {
	if r.untried() {
		return r.Notes
	}
	g := r.grid()
	var places []string
	for _, row := range g.Rows {
		places = append(places, cmp.Or(row.Point.Request, "records of "+row.Point.Topic))
	}
	tried := fmt.Sprintf("Tried: %s at %s (%s), with outages of %v, in %v.",
		plural(len(g.Kinds), "accident"), plural(len(g.Rows), "point"), strings.Join(slices.Compact(places), ", "), r.Outage, r.Took.Round(100*time.Millisecond))
	return append([]string{tried}, r.Notes...)
}

// Verdict is the findings of a run, or else its outcome.
func (r *Run) Verdict() string {
	var parts []string
	for _, f := range r.Findings {
		parts = append(parts, f.String())
	}
	return cmp.Or(strings.Join(parts, "\n\n"), fmt.Sprintf("%s: %s", r.Outcome, cmp.Or(r.Error, r.Story)))
}

// Details are the audit of a run, and the end of its output.
func (r *Run) Details() string { return r.Audit + "\nThe program " + r.How + "." + quote(r.Output) }

func (f Finding) String() string {
	text := f.Title
	for _, line := range [][2]string{
		{"when", f.When + only(len(f.Runs) > 1, " (and in "+plural(len(f.Runs)-1, "more run")+")")}, {"why", f.Why}, {"fix", f.Fix}, {"replay", f.Replay},
	} {
		text += only(line[1] != "", fmt.Sprintf("\n  %-7s %s", line[0], line[1]))
	}
	return printable(text)
}

func (f Finding) title(e Ending) string {
	what := plural(f.Count, "record") + " of " + f.Topic
	if len(f.Values) > 0 {
		var quoted []string
		for _, v := range f.Values {
			quoted = append(quoted, fmt.Sprintf("%.40q", v)+only(len([]rune(v)) > 40, "…"))
		}
		more := f.Count - int64(len(quoted))
		what = strings.Join(quoted, ", ") + only(more > 0, fmt.Sprintf(" and %d more", more))
	}
	switch {
	case f.Kind == Hung:
		what = "the program " + e.How
	case f.Kind == FailedCheck:
		what = e.Objection
	case f.Kind != audit.BrokenPromise && !e.GaveUp && !e.Hung:
		what += ", though the program " + e.How
	}
	kind := string(cmp.Or(includedIn[f.Kind], f.Kind))
	return strings.ToUpper(kind[:1]) + kind[1:] + only(!f.Fails, " (accepted)") + ": " + what
}

// quote returns the last lines of a program's output, for the end of a message.
func quote(output string) string {
	lines := strings.Split(printable(strings.TrimSpace(output)), "\n")
	return only(lines[0] != "", "\n  | "+strings.Join(lines[max(0, len(lines)-linesShown):], "\n  | "))
}

// printable escapes what a terminal would obey, except line ends and tabs.
func printable(text string) string {
	parts := strings.Split(text, "\t")
	for i, part := range parts {
		parts[i] = escape.Lines(part)
	}
	return strings.Join(parts, "\t")
}

func plural[N int | int64](n N, noun string) string {
	return fmt.Sprint(n, " ", noun, only(n != 1, "s"))
}

// only returns the text if cond holds.
func only(cond bool, text string) string {
	if cond {
		return text
	}
	return ""
}
