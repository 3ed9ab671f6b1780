package explore

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/server/audit"
)

// GiveTheDialer is the remedy for a client that has not connected in virtual time.
const GiveTheDialer = "Give each client c.DialContext as its dialer, because virtual time needs it.\n" +
	"In sarama, set Net.Proxy.Enable = true and Net.Proxy.Dialer = c.\n" +
	"If your code takes no dialer, leave out VirtualTime."

// diagnose returns why a run without faults is of no use, apart from a hang, or nil.
func (r *TestRun) diagnose() error {
	result := &r.result
	switch {
	case result.Report == nil:
		return judge.Undecided("the test did not run %s", r.Occasion)
	case r.err != nil:
		return cmp.Or(result.Failure(r.Occasion), judge.Undecided("%v", r.err))
	case result.End == judge.Failed && result.Objection == "":
		return advice.Add(judge.Undecided("the test is skipped %s, which says that its code has failed", r.Occasion),
			"To skip the whole exploration, skip the test before the exploration begins.")
	case r.returnsTooEarly():
		return advice.Add(judge.Undecided("only the first run %s", r.workOfFirstRun()), moveFirstRun(r.Rules.Site))
	case !result.Trace.Connected || (r.virtual && !result.Trace.HasClient):
		return r.diagnoseUnconnected()
	case len(result.Stack) > 0:
		return nil // The finding has the stack.
	case result.End == judge.Failed && result.Report.Outcome == judge.Outcome(audit.Lost) && result.Report.Fails():
		return nil // The loss says more than the failure of a reader that has missed the record.
	}
	return cmp.Or(result.Failure(r.Occasion), result.CheckSuccess(r.Rules, result.Report.Fails()), r.unrecognized())
}

// diagnoseHang is for a run without faults that has reached its time limit. The symptoms precede the remedy, because they may name the cause.
func (r *TestRun) diagnoseHang() error {
	err := r.withSymptoms(r.result.Timeout(r.Occasion))
	if r.virtual { // One of several clients may be retrying a real socket.
		err = advice.Add(err, "Check that each client has the cluster's dialer, because virtual time needs it.")
	}
	return advice.Add(err, r.howToAllowTime())
}

// howToAllowTime is the remedy for a run without faults that has reached its time limit.
func (r *TestRun) howToAllowTime() string {
	return "If the test needs more time, as for a slow start, raise the option " + callsite.OptionName(r.Rules.Site, "Timeout", "--timeout") + "."
}

// returnsTooEarly reports whether a test has asked for FirstRun, and has then left out its clients or all calls of Sent.
func (r *TestRun) returnsTooEarly() bool {
	result := &r.result
	if r.First || !result.AskedFirstRun || result.End != judge.Succeeded || len(result.Sent) > 0 {
		return false
	}
	return len(r.Baseline.Sent) > 0 || !result.Trace.HasClient
}

func (r *TestRun) workOfFirstRun() string {
	if len(r.Baseline.Sent) > 0 {
		return "calls " + callsite.Method(r.Rules.Site, "Sent")
	}
	return "connects to its cluster"
}

// moveFirstRun is the remedy for a test that asks for FirstRun too early.
func moveFirstRun(site string) string {
	return "Move the line with " + callsite.Method(site, "FirstRun") + " after all sends and their calls of " + callsite.Method(site, "Sent") + "."
}

// withSymptoms adds the failed sends and the lagging groups to the diagnosis of a test that has failed or hung.
func (r *TestRun) withSymptoms(err error) error {
	if err == nil || !r.Connected() || r.result.End == judge.Succeeded {
		return err
	}
	for _, line := range report.Symptoms(&r.result.History, r.result.Report.Ending) {
		err = fmt.Errorf("%w\n%s", err, report.Printable(line))
	}
	if r.result.Objection != "" && r.First {
		return advice.Add(err, "Correct the test's own error first, because it must pass on a healthy cluster.")
	}
	if r.result.Objection != "" && r.result.AskedFirstRun {
		return advice.Add(err, "See the test's own error. If it needs something that only the first run does, or state that an earlier run has changed, correct that.")
	}
	return err
}

// diagnoseUnconnected is for a run to whose cluster no client has connected. Its producer may lack the cluster's address
// or dialer, or may have been closed too early.
func (r *TestRun) diagnoseUnconnected() error {
	result := &r.result
	remedy := "Give each client the addresses of its run's cluster."
	if r.virtual {
		remedy = GiveTheDialer
	}
	passed := result.End == judge.Succeeded
	if len(result.Stack) > 0 || (passed && result.Report.Fails()) {
		result.Warning = "No client has connected. The finding may explain that, but the client may also be unable to reach the cluster.\n" + remedy
		return nil
	}
	cause := judge.Undecided("the program never connected to its cluster")
	if !passed {
		cause = cmp.Or(result.Failure(r.Occasion), fmt.Errorf("%w, and %s", cause, result.Report.How))
	}
	if result.FailedSends > 0 {
		cause = fmt.Errorf("%w. Its first send has failed with %.300q", cause, result.SendError)
	}
	switch {
	case passed:
		return advice.Add(cause, remedy, judge.FlushFirst)
	case result.End == judge.TimedOut:
		return advice.Add(cause, remedy, r.howToAllowTime())
	}
	return advice.Add(cause, remedy)
}

// unrecognized returns an error if the records of a topic do not contain their ids.
func (r *TestRun) unrecognized() error {
	for _, topic := range slices.Sorted(maps.Keys(r.result.Sends)) {
		if r.result.Sends[topic].Unrecognized {
			return advice.Add(
				judge.Undecided("no record of %s contains an id that was passed to %s", report.Printable(topic), callsite.Method(r.Rules.Site, "Sent")),
				"If the payload is encoded or compressed, choose an id that stays readable in the key, the value or a header.")
		}
	}
	return nil
}
