package producertest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/audit"
)

// lack is why a run is no evidence. why follows the word "because", and remedy is a sentence.
type lack struct {
	why, remedy string
	// isExcused is set if not even a run of the ten rules must take place.
	isExcused bool
}

const raiseTimeout = "Raise the -timeout of go test to two minutes or more."

var (
	noTime          = lack{why: "the -timeout of go test leaves no time", remedy: raiseTimeout}
	cutOff          = lack{why: "the -timeout of go test came first, so the code may hang", remedy: raiseTimeout}
	firstHasFailed  = lack{why: "the first run went wrong", remedy: "Correct that first."}
	notReached      = lack{why: "too few records reached the brokers for the accident to begin", remedy: "Let the code send each record by itself."}
	unread          = lack{why: "some records could not be read", remedy: "Give the topic a retention that keeps them, and no compaction."}
	needsOwnBrokers = lack{"the accident needs minikafka's own brokers", "Run the test on those too.", true}
	needsReplicas   = lack{"the topic has only one replica", "Give it three.", true}
)

// lack returns why the run is no evidence, or zero.
func (j *job) lack() lack {
	switch {
	case j.ended == nil:
		return j.leftOut
	case j.ended.Fails():
		return lack{}
	case j.ended.Outcome == judge.NotStaged:
		why, _, _ := strings.Cut(j.ended.Error, "\n")
		return lack{why: "the accident could not be staged: " + why, remedy: "Repeat the test on a less busy machine."}
	case j.missedAccident:
		return notReached
	case j.sends.Unread:
		return unread
	}
	return lack{}
}

// lackOfEvidence returns an error if a run was cut off, or if a pass would leave one of the ten rules unchecked.
func (x *tester) lackOfEvidence() error {
	for _, j := range x.jobs {
		l := j.lack()
		isRequired := j.Workload == workload.Single || len(x.Only) > 0
		if l == cutOff || l == firstHasFailed || (isRequired && l != lack{} && !l.isExcused) {
			return advice.Add(judge.Undecided("a pass needs the run %s, but %s", j.name(), l.why), l.remedy)
		}
	}
	return nil
}

// gaps says what the test has not shown.
func (x *tester) gaps() (gaps []report.Gap) {
	for _, jobs := range groupBy(x.jobs, (*job).lack) {
		l := jobs[0].lack()
		gaps = append(gaps, report.Gap{What: runsInWords(jobs), Why: l.why, Remedy: l.remedy})
	}
	for _, j := range x.jobs {
		if j.ended != nil && !j.ended.Fails() {
			gaps = slices.Concat(gaps, j.outcome.Gaps, x.gapsOfTraffic(j))
		}
	}
	if unsafe := x.first.Requested[x.Topic].Unsafe(); unsafe != "" && !x.accepts(judge.Unsafe) {
		gaps = append(gaps, report.Gap{
			What: "settings of " + x.Topic, Why: "your code would have created it with " + unsafe + ", but it existed already",
			Remedy: "Correct that setting, or give it to the topic of this test.",
		})
	}
	return slices.Compact(gaps)
}

// gapsOfTraffic returns what the traffic of a run has failed to reach.
func (x *tester) gapsOfTraffic(j *job) (gaps []report.Gap) {
	isFirstOfRow := strings.HasPrefix(j.Runs, j.word)
	if j.Workload == workload.LongLife && j.volume < workload.OverQueue && len(x.Only) == 0 {
		gaps = append(gaps, report.Gap{
			What: fmt.Sprintf("behaviour after more than %d sends", j.volume), Why: fmt.Sprintf("the code makes only about %.0f in a second", x.pace.Sends.PerSecond),
			Remedy: "To send more, run only " + j.name() + fmt.Sprint("/", workload.OverQueue, "."), NeverFails: true,
		})
	}
	if j.Partitions > 1 && isFirstOfRow && j.sends.Delivered > 1 && j.partitions < 2 {
		gaps = append(gaps, report.Gap{
			What: "calls with records for several partitions", Why: "all records went to one partition",
			Remedy: "Let the code use the key of each record, and leave the number of partitions to the test.", NeverFails: j.sends.Partitions == 1,
		})
	}
	if j.Workload == workload.First && j.partitions > 1 && !x.accepts(audit.Reordered) {
		gaps = append(gaps, report.Gap{
			What: "order", Why: "records with the same key went to several partitions",
			Remedy: "Choose the partition by the key of each record, or leave the number of partitions to the test.",
		})
	}
	return gaps
}

func (x *tester) accepts(kind audit.Kind) bool { return slices.Contains(x.Accept, string(kind)) }
