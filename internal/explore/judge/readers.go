package judge

import (
	"cmp"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/callsite"
)

// A test that reads what it has sent may be checking its producer, or feeding its consumer. No request shows which, so the
// advice in this file names both. The test decides with FirstRun, Produce or Ignore.

// InputTopics counts the topics from which a test reads records, unless it may only be checking its own sends there.
func (h *History) InputTopics() (count int) {
	for topic, source := range h.Sources {
		if source.Records.Len() > 0 && !slices.Contains(h.ReadBack, topic) {
			count++
		}
	}
	return count
}

// isOwnFailure reports whether a test has failed, panicked or hung during an accident, and nothing else has failed its run.
func (j *judge) isOwnFailure(f Finding) bool {
	isOwn := f.Kind == FailedCheck || f.Kind == Hung
	return j.rules.Test && j.Accident.Happened && isOwn && f.Fails && f.Mistake.Defect == "" && !j.verdict.Fails()
}

// suggestFirstRun tells a test how to keep the checks that need a healthy cluster out of the runs with an accident.
func (j *judge) suggestFirstRun(f Finding) Finding {
	if !j.isOwnFailure(f) {
		return f
	}
	site := j.rules.Site
	readBack := j.normal.ReadBack
	mayReturnEarly := !j.normal.AskedFirstRun && j.normal.InputTopics() == 0 // The line would end the test of a consumer.
	lacksLine := len(readBack) > 0 && mayReturnEarly
	if lacksLine && f.Kind == FailedCheck { // A hang may be caused by a run beside this one.
		f.Witnessed = true
	}
	switch {
	case slices.Contains(f.Causes, ObjectedToRepeat): // The line would hide a consumer that counts a record twice.
	case len(j.Stack) > 0: // The stack explains a panic, which may be in the code under test.
		if lacksLine {
			f.addStep("If the panic is in a check of the records, add `" + callsite.ReturnUnlessFirstRun(site) + "` before the test reads them.")
		}
	case lacksLine:
		// One line cures both the hangs and the failed checks, so the summary shows them as one mistake.
		f.Mistake = Mistake{LacksFirstRun: true}
		f.Why = "The test reads its own records from " + j.Names.Real(readBack[0]) + ", and an accident can refuse a record or delay a consumer"
		f.Fix = advice.Join(j.addFirstRun("the assertions and the consumer"), advice.Do(j.rules.HowToMarkAsInput(readBack[0]))).In("")
	case j.reportedRefusal():
		line := j.addFirstRun("any check or wait that needs each send to succeed")
		if j.normal.AskedFirstRun {
			line = advice.Do("If a check or a wait needs each send to succeed, move it after the line with " + callsite.Method(site, "FirstRun") + ".")
		} else if !mayReturnEarly {
			line = advice.Do("If a check or a wait needs each send to succeed, run it only if " + callsite.Method(site, "FirstRun") + " is true.")
		}
		f.Why = cmp.Or(f.Why, "This accident makes a send fail on purpose, and your code has returned an error")
		f.Fix = advice.Join(advice.Do(f.Fix), line).In("")
	case len(readBack) > 0:
		start := "If the consumer of " + j.Names.Real(readBack[0]) + " only checks the records, start it only if " + callsite.Method(site, "FirstRun") + " is true."
		f.Fix = advice.Do(start, f.Fix).In("")
	}
	return f
}

// reportedRefusal reports whether the test has passed an error to Sent, in the accident that is meant to cause one.
func (j *judge) reportedRefusal() bool { return j.Accident.does(RefusesWrite) && j.FailedSends > 0 }

// suggestUsualCauses gives a test that has failed by itself a next step. Only its own error shows the cause. The summary
// has one finding for all such runs, so the steps do not depend on the accident.
func (j *judge) suggestUsualCauses(f Finding) Finding {
	site := j.rules.Site
	longerDeadline := "If the test has a deadline or a timeout of its own, make it " + advice.TimeToOutlast(j.Accident.Outage) + ", so that it outlasts the fault."
	switch {
	case !j.rules.Test || !slices.Contains(f.Causes, Objected):
	case !j.Accident.Happened:
		f.addStep("See the test's own error. If it depends on timing, or on state that an earlier run has left, remove that dependency.")
	case f.Causes[0] == ObjectedToRepeat:
		f.addStep("If only the test counts deliveries, let it wait for each id, and ignore repeats.")
		f.addStep(longerDeadline)
	case j.reportedRefusal(): // suggestFirstRun knows the cause.
	default:
		if len(j.normal.Outputs)+len(j.normal.Sent) > 0 {
			f.addStep("If a failed send ends the test before it calls " + callsite.Method(site, "Sent") + ", catch the error, and pass it to that call.")
		}
		f.addStep(longerDeadline)
		if !f.Mistake.LacksFirstRun {
			f.addStep("If a check or a teardown needs a healthy cluster, run it only if " + callsite.Method(site, "FirstRun") + " is true.")
		}
	}
	return f
}

// addFirstRun returns the remedy that puts the line before some part of the test.
func (j *judge) addFirstRun(before string) advice.Remedy {
	sent := callsite.Method(j.rules.Site, "Sent")
	return advice.Join(
		advice.Do("Pass each id and error to "+sent+".").If(len(j.normal.Sent) == 0),
		advice.Do("Add `"+callsite.ReturnUnlessFirstRun(j.rules.Site)+"` after the last call of "+sent+", and before "+before+"."),
	)
}

// suggestInput adds to the finding of a producer whose records the test reads in every run.
func (j *judge) suggestInput(f Finding) Finding {
	if j.normal != nil && f.Fails && slices.Contains(j.normal.ReadBack, f.Topic) && !j.normal.AskedFirstRun {
		f.addStep(j.rules.HowToMarkAsInput(f.Topic))
	}
	return f
}

// HowToMarkAsInput returns the sentence for a test that may fill a topic only to test its consumer.
func (r Rules) HowToMarkAsInput(topic string) string {
	return "If these records are only the input of a consumer under test, write them with the cluster's " +
		callsite.Method(r.Site, "Produce") + ", or " + r.HowToIgnore(topic) + "."
}
