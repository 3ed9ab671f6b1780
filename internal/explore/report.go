package explore

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/audit"
)

// Outcome is the result of a run in a word: one of the constants, or the kind of its worst finding.
type Outcome string

// The outcomes without a finding.
const (
	Fine       Outcome = "fine"
	GaveUp     Outcome = "gave-up"     // the program has reported a failure
	Unfinished Outcome = "unfinished"  // it has left input for its next start
	NotReached Outcome = "not-reached" // it has not come to the point
	NotStaged  Outcome = "not-staged"  // the cluster could not play or repair the accident
)

// Report is the result of an exploration.
type Report struct {
	// WithoutFaults are the numbers of records in the topics that the program writes to.
	WithoutFaults map[string]int64 `json:"without_faults"`
	// Findings has one entry for each cause.
	Findings    []Finding     `json:"findings"`
	Runs        []*Run        `json:"runs"`
	LeftOut     int           `json:"left_out"`
	Notes       []string      `json:"notes"`
	Interrupted bool          `json:"interrupted"`
	Outage      time.Duration `json:"outage_ns"`
	Took        time.Duration `json:"took_ns"`
}

// Run is the result of a trial.
type Run struct {
	Name     string    `json:"name"`
	Story    string    `json:"story"`
	Outcome  Outcome   `json:"outcome"`
	Findings []Finding `json:"findings"`
	Ending
	Audit string        `json:"audit,omitempty"`
	Error string        `json:"error,omitempty"`
	Took  time.Duration `json:"took_ns"`

	step     step
	unjudged []string
}

// Finding is a mistake, as the first of its runs shows it.
type Finding struct {
	Kind audit.Kind `json:"kind"`
	// Fails is false if the user accepts the kind.
	Fails  bool     `json:"fails"`
	Title  string   `json:"title"`
	Topic  string   `json:"topic,omitempty"`
	Count  int64    `json:"count"`
	Values []string `json:"values,omitempty"` // of the first records
	When   string   `json:"when"`
	Why    string   `json:"why,omitempty"`
	Fix    string   `json:"fix,omitempty"`
	Replay string   `json:"replay"`
	Runs   []string `json:"runs"`

	mistake string
}

func fails(f Finding) bool { return f.Fails }

// Fails reports whether there is a finding that the user does not accept.
func (r *Run) Fails() bool { return slices.ContainsFunc(r.Findings, fails) }

// Fails reports whether a run fails.
func (r *Report) Fails() bool { return slices.ContainsFunc(r.Findings, fails) }

// Happened reports whether the accident took place.
func (r *Run) Happened() bool { return r.Outcome != NotReached && r.Outcome != NotStaged }

// Err returns an error if no accident took place, so that the report shows nothing.
func (r *Report) Err() error {
	if slices.ContainsFunc(r.Runs, (*Run).Happened) {
		return nil
	}
	return errors.New("no accident took place: no point was reached, or none could be staged")
}

func (r *Report) note(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.Notes, note) {
		r.Notes = append(r.Notes, note)
	}
}

// conclude sums up the runs.
func (r *Report) conclude() {
	var unreached []string
	for _, run := range r.Runs {
		for _, f := range run.Findings {
			r.merge(f)
		}
		for _, what := range run.unjudged {
			r.note("Not judged in some runs: %s.", what)
		}
		if at := run.step.point.String(); run.Outcome == NotReached && !slices.Contains(unreached, at) {
			unreached = append(unreached, at)
		}
		if why, _, _ := strings.Cut(run.Error, "\n"); why != "" {
			r.note("Not staged: %s: %s", run.Name, why)
		}
	}
	if i := slices.IndexFunc(r.Runs, func(run *Run) bool { return run.Outcome == GaveUp }); i >= 0 {
		r.note("A failure that the program reports is no finding. To see one, replay %s.", r.Runs[i].Name)
	}
	if unreached != nil {
		r.note("Not reached: %s.", strings.Join(unreached, ", "))
	}
}

func (r *Report) merge(f Finding) {
	i := slices.IndexFunc(r.Findings, func(other Finding) bool { return other.mistake == f.mistake })
	if i < 0 {
		r.Findings = append(r.Findings, f)
		return
	}
	sum := &r.Findings[i]
	sum.Runs, sum.Fails = slices.Compact(slices.Concat(sum.Runs, f.Runs)), sum.Fails || f.Fails
	if f.Fix == checkError { // this run has ruled out the other explanation
		sum.Fix = f.Fix
	}
}
