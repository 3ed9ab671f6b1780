package producertest

import (
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// diagnose returns an error if a run shows that the code cannot be tested. It ends with the adapter's output.
func (x *tester) diagnose(j *job, result *run.Result) error {
	o := &j.outcome
	isHealthy := j.Workload == workload.Growing || j.Workload == workload.First
	var problem string
	var remedy string
	switch {
	case o.Stranger != "":
		problem = fmt.Sprintf("the run %s got the record %s of another run", j.name(), o.Stranger)
		remedy = x.giveEachItsOwn() + " If the runs must share something, set " + x.option("Parallel", "--parallel") + " to 1."
	case isHealthy && result.Report.Outcome == judge.NotStaged:
		problem = result.Report.Error
	case j.Workload == workload.First:
		problem, remedy = x.diagnoseFirst(o, result)
	case isHealthy && !result.Trace.Connected && o.Crash == "":
		problem = "the code connected to the cluster of the first run, but not to that of " + j.name()
		remedy = x.giveEachItsOwn()
	}
	if problem == "" {
		return nil
	}
	return advice.Add(judge.Undecided("%s%s", report.Printable(problem), report.Quote(o.Output)), remedy)
}

// diagnoseFirst returns no problem for a hang or a panic, because these are findings.
func (x *tester) diagnoseFirst(o *workload.Outcome, result *run.Result) (problem, remedy string) {
	sends := result.Sends[x.Topic]
	others := slices.DeleteFunc(result.UsedTopics(), func(topic string) bool { return topic == x.Topic })
	others = append(others, result.UnknownTopics...)
	switch {
	case o.Hang != "" || o.IsPanic:
	case o.Crash != "":
		problem = "the code fails without faults: " + o.Crash
	case o.Results == 0:
		problem = "the code reported no result for its " + english.Plural(o.Records, "record")
		remedy = x.option("Call Done of each Message", `Let the adapter print "ID delivered" or "ID failed: REASON" for each record`) +
			". If the code has no results, report success when its call returns."
	case result.Trace.Written(x.Topic) == 0 && len(others) > 0:
		problem = fmt.Sprintf("the code sent nothing to %s, but used %s", x.Topic, english.Enumerate(others))
		remedy = "Name its topic in " + x.option("the call of TestProducer", "--topic") + "."
	case sends.Delivered == 0 && !advice.LacksFlush(result.SendError):
		problem = fmt.Sprintf("all sends fail without faults. The first error was %.300q", result.SendError)
	case sends.Unrecognized:
		problem = "no record of " + x.Topic + " contains its id"
		remedy = "Put the id into the key, the value or a header, so that it stays readable if the payload is encoded or compressed."
	}
	if problem != "" && remedy == "" && !result.Trace.Connected {
		remedy = x.neverConnected()
	}
	return problem, remedy
}

func (x *tester) neverConnected() string {
	return "The code never connected to its cluster. Unless it has failed before that, check that it uses " +
		x.option("the addresses of the cluster that open gets.", "the brokers in $KAFKA_BOOTSTRAP_SERVERS.")
}

func (x *tester) giveEachItsOwn() string {
	return x.option("Create a new client in each call of open, with the addresses of its cluster.", "Take the brokers from $KAFKA_BOOTSTRAP_SERVERS.")
}

// option returns one text in a Go test, and another for the command.
func (x *tester) option(inGo, inCommand string) string {
	return callsite.OptionName(x.Site, inGo, inCommand)
}
