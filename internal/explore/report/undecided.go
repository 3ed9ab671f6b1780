package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// howToSettle returns the remedy for a doubt, whose output may be "" for all of them.
func howToSettle(d judge.Doubt, rules judge.Rules) []string {
	const sameIDs = "Give each record an id that is the same in every run, such as order-1."
	switch {
	case rules.Test && d.State:
		return []string{"Explore the consumer as a program, with minikafka explore and --input, so that control runs can explain this."}
	case rules.Test && d.Output == "":
		return []string{sameIDs}
	case rules.Test:
		return []string{sameIDs, "If that topic does not matter, " + rules.HowToIgnore(d.Output) + "."}
	}
	steps := []string{"Add a --check 'COMMAND' that tests the result."}
	switch {
	case !d.State:
		steps = []string{"Give each input record or call an id that appears in its output, such as order-1.", orCheck}
	case d.NoControls:
		steps = []string{"Give the program its records with --input, so that control runs can explain this.", orCheck}
	}
	switch {
	case d.Output == judge.Results && d.Column != "":
		return append(steps, "Leave "+d.Column+" out of --results only if it may differ after an accident, as an automatic id does.")
	case d.Output == judge.Results && d.State:
		return append(steps, "Leave that row out of --results only if it may differ after an accident.")
	case d.Output == "" || d.Output == judge.Results:
		return steps
	}
	return append(steps, "If that topic does not matter, add --ignore-topic "+d.Output+".")
}

const orCheck = "If you cannot, add a --check 'COMMAND' that tests the result."

// undecided returns the error for a doubt about a run.
func undecided(run string, d judge.Doubt, rules judge.Rules) error {
	err := judge.Undecided("in the run %s, %s", Printable(run), Printable(d.Difference))
	if !rules.Test && d.Output == judge.Results && (d.State || d.Column != "") {
		err = fmt.Errorf("%w. Work may have been lost or applied twice", err)
	}
	return advice.Add(err, lists.Map(howToSettle(d, rules), Printable)...)
}

// Varies returns the error for an output that cannot be compared.
func Varies(output string) error {
	return advice.Add(judge.Undecided("%s differs between runs without faults", output),
		"If the program keeps state, reset it with --setup 'COMMAND'.",
		"If the output is meant to vary, add --expect TOPIC=N or --check 'COMMAND'.")
}

// CheckSensitivity fails if explore would not notice a missing record in any output that it compares. Call Describe first.
func (r *Report) CheckSensitivity(n *judge.Normal, rules judge.Rules) error {
	compared := slices.Sorted(maps.Keys(r.Noticed))
	noticesLoss := slices.ContainsFunc(compared, func(name string) bool { return r.Noticed[name].Missing })
	if noticesLoss || len(compared) == 0 || rules.Checked || len(rules.Expected)+len(n.Sent) > 0 {
		return nil
	}
	if i := slices.IndexFunc(compared, n.Varies); i >= 0 {
		return Varies(compared[i])
	}
	err := judge.Undecided("explore would not notice a missing record in %s", strings.Join(compared, ", "))
	if r.Noticed[compared[0]].State {
		return advice.Add(err, "Make it show a column that each input record changes, and that is the same in each run.", orCheck)
	}
	return advice.Add(err, howToSettle(judge.Doubt{}, rules)...)
}

// WithRefusals adds to an error what the brokers have logged about the requests that they refused. It returns nil for nil.
func WithRefusals(err error, log string) error {
	if err == nil || log == "" {
		return err
	}
	return fmt.Errorf("%w\nThe brokers have refused requests:%s", err, Quote(log))
}
