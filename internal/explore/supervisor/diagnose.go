package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/explore/done"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// The remedies that several messages have.
const (
	addDrive   = "If the program waits for requests or tasks, add --drive 'COMMAND' that makes one."
	addInput   = "If the program consumes, add --input TOPIC=a,b,c, which also creates the topic."
	addResults = "If its results are not in Kafka, add --results 'COMMAND' that prints them."
	fromFile   = "To send the lines of a file, write --input TOPIC=@FILE."
	slowStart  = "If the program is slow to start, raise --timeout."
)

// remains is what a run has left that may explain why it is of no use.
type remains struct {
	// err is why the run could not be observed.
	err error
	// refusals is what the brokers have logged about requests that they refused.
	refusals string
	// onlyWaited is set if the program was killed because no work came.
	onlyWaited bool
	// uncommitted is the number of such records when it got SIGTERM.
	uncommitted int
	// unwritten is a partition whose input it has never fetched. atMarker is then a topic that it has read instead, and
	// that ends with a transaction marker.
	unwritten, atMarker string
	// failedCall is the last failure of --drive. callsConnect is set if a call has been a client of the cluster.
	failedCall   error
	callsConnect bool
	// restless are the topics that the program still wrote to at the time limit. holdsBack is set if its last work was
	// still waiting for it to become idle.
	restless  []string
	holdsBack bool
}

// diagnose returns why a run without faults is of no use, with the option that helps, or nil.
func (c *Command) diagnose(r *run.Result, left remains, occasion string) error {
	if err := r.Failure(occasion); err != nil {
		hadWork := len(c.Inputs) > 0 || r.Input.Delivered || len(r.Layouts) > 0
		if r.Trace.Connected && !hadWork && left.refusals == "" {
			err = advice.Add(fmt.Errorf("%w, before it sent or read a record", err), addInput, addResults)
		}
		return withOutput(err, r.Report.Output)
	}
	switch {
	case r.Circles() && r.Report.Fails():
		return nil
	case r.Circles():
		return advice.Add(judge.Undecided("the program gets the same records again and again %s", occasion), "Add hung to --fail-on to see why.")
	}
	// --results fails without its file or table, so the reason why the program has not created that comes first.
	var unobserved error
	if left.err != nil && !errors.Is(left.err, errResults) {
		unobserved = judge.Undecided("%v", left.err)
	}
	err := cmp.Or(
		c.restlessness(r, left, occasion),
		refusedCalls(r, left, occasion),
		unobserved,
		c.neverConnected(r, left),
		c.idleness(r, left),
		c.lackOfResults(r, left),
		objection(r, occasion),
		c.timeout(r, occasion),
	)
	return withOutput(advice.Add(err, c.furtherOptions(r, left)...), r.Report.Output)
}

// furtherOptions returns the remedies that the next try would ask for.
func (c *Command) furtherOptions(r *run.Result, left remains) (sentences []string) {
	reads := slices.Sorted(maps.Keys(r.Trace.Reads))
	if len(reads) == 0 {
		return nil
	}
	if r.Input.Records == 0 && len(c.Inputs) == 0 && c.Drive == "" {
		sentences = append(sentences, giveInput(reads))
	}
	showsWork := slices.ContainsFunc(slices.Collect(maps.Keys(r.Outputs)), func(name string) bool { return !slices.Contains(left.restless, name) })
	if !showsWork && !isAtWork(r) && c.Results == "" && c.Check == "" {
		sentences = append(sentences, addResults)
	}
	return sentences
}

// isAtWork reports whether the program has committed some of its input, but not all.
func isAtWork(r *run.Result) bool { return r.Commits() && r.Input.Uncommitted > 0 }

// giveInput returns the remedy for a program that finds nothing to read in some topics.
func giveInput(topics []string) string {
	return "Give the program its input with --input " + strings.Join(topics, "=a,b,c --input ") + "=a,b,c, which waits for its first fetch."
}

// restlessness returns an error if the program kept writing until the time limit. That may also be why it has not got
// its last work.
func (c *Command) restlessness(r *run.Result, left remains, occasion string) error {
	awaitsOtherWork := !left.holdsBack && (left.unwritten != "" || !r.AllAccepted())
	if len(left.restless) == 0 || c.Job || awaitsOtherWork {
		return nil
	}
	err := judge.Undecided("the program kept writing to %s, and %s %s", strings.Join(left.restless, ", "), r.Report.How, occasion)
	if isAtWork(r) {
		err = advice.Add(err, fmt.Sprintf("Raise --timeout, because the program has committed only %d of %d records.",
			r.Input.Records-r.Input.Uncommitted, r.Input.Records))
	}
	for _, topic := range left.restless {
		err = advice.Add(err, fmt.Sprintf("If %s only gets heartbeats, add --ignore-topic %[1]s.", topic))
	}
	if !isAtWork(r) {
		err = advice.Add(err, "If these records are the program's work, raise --timeout.")
	}
	if r.Work() == 0 && len(r.Trace.Reads) == 0 {
		err = advice.Add(err, "If the program never stops writing, say when it is done with --expect "+left.restless[0]+"=N.")
	}
	return err
}

// refusedCalls returns why not all calls were accepted.
func refusedCalls(r *run.Result, left remains, occasion string) error {
	switch {
	case r.AllAccepted():
		return nil
	case left.failedCall == nil:
		return judge.Undecided("the program %s before all calls of --drive had returned", r.Report.How)
	case !r.Calls[0].Accepted && left.callsConnect:
		return judge.Undecided("--drive reaches the cluster, but never succeeded: %v", left.failedCall)
	case !r.Calls[0].Accepted:
		return advice.Add(judge.Undecided("--drive never succeeded, and the program %s: %v", r.Report.How, left.failedCall),
			"Check that the program listens where the call goes, such as on $MINIKAFKA_PORT.")
	}
	return judge.Undecided("--drive fails %s: %v", occasion, left.failedCall)
}

func (c *Command) neverConnected(r *run.Result, left remains) error {
	const address = "If the program has another address, make it use $KAFKA_BOOTSTRAP_SERVERS, or pass its built-in address to --listen."
	err := r.Unconnected()
	switch {
	case r.End != judge.TimedOut:
		return advice.Add(err, address, judge.FlushFirst)
	case left.onlyWaited && c.Drive == "" && len(c.Inputs) == 0:
		return advice.Add(err, addDrive, address)
	}
	return advice.Add(err, slowStart, address)
}

// idleness returns why the program has not done the work that would show a mistake.
func (c *Command) idleness(r *run.Result, left remains) error {
	reads := slices.Sorted(maps.Keys(r.Trace.Reads))
	topics := strings.Join(reads, ", ")
	switch {
	case left.unwritten != "":
		return unreadInput(r.End, reads, left)
	case r.Input.Delivered || r.ShowsWork():
		return nil
	case left.refusals != "":
		return judge.Undecided("the program has sent no record and read none")
	case len(reads) > 0 && r.Input.Records > 0:
		return advice.Add(judge.Undecided("the program has not read its input in %s, perhaps because it starts at the end of the log", topics), giveInput(reads))
	case len(reads) > 0:
		return advice.Add(judge.Undecided("the program has no input in %s", topics), giveInput(reads), fromFile, addResults, addDrive)
	case len(c.Inputs) > 0 && r.End == judge.TimedOut:
		return advice.Add(judge.Undecided("the program has not read its input in time"), slowStart)
	case c.Drive != "":
		return advice.Add(judge.Undecided("the calls of --drive have caused no record"), "Make a call for which the program sends a record.")
	case r.End != judge.Succeeded || r.Trace.Count(watch.Joins...) > 0:
		return advice.Add(judge.Undecided("the program has sent no record and read none"), addInput, addResults, addDrive)
	}
	return nil
}

// unreadInput returns the error for a program that has never fetched its input. reads are the topics that it has fetched.
func unreadInput(end judge.End, reads []string, left remains) error {
	err := judge.Undecided("the program has not read its input in %s", left.unwritten)
	switch {
	case left.atMarker != "" && end != judge.Succeeded:
		return advice.Add(fmt.Errorf("%w. It has stopped at the end of %s, whose last offset is a transaction marker", err, left.atMarker),
			"If the program waits for a record at the last offset, compare the consumer's position with the end offset instead.")
	case len(reads) > 0:
		err = advice.Add(fmt.Errorf("%w, but it reads %s", err, strings.Join(reads, ", ")), "If that is its input, name it in --input.")
	default:
		err = advice.Add(fmt.Errorf("%w, and it reads no other topic", err),
			"Check that --input names the topic that the program subscribes to.",
			"If the records must be there before its first fetch, write them with --setup 'minikafka produce TOPIC a b c'.")
	}
	switch end {
	case judge.Stopped:
		return advice.Add(err, "If the program is slow to start, raise --quiet-for.")
	case judge.TimedOut:
		return advice.Add(err, slowStart)
	default:
		return err
	}
}

// lackOfResults returns why --results has shown nothing.
func (c *Command) lackOfResults(r *run.Result, left remains) error {
	mayCollect := c.Results != "" && r.End == judge.Stopped && left.uncommitted > 0 && !r.ShowsWork()
	switch {
	case mayCollect:
		err := judge.Undecided("the program was idle for a long time, but had neither results nor a commit for its input")
		if left.err != nil {
			err = fmt.Errorf("%w; %w", err, left.err)
		}
		return advice.Add(err, "If the program collects records for longer, raise --quiet-for.", "Check that --results looks where the program writes.")
	case left.err != nil:
		return judge.Undecided("%v", left.err)
	}
	return nil
}

func objection(r *run.Result, occasion string) error {
	if r.Objection == "" {
		return nil
	}
	return judge.Undecided("%s %s", r.Objection, occasion)
}

func (c *Command) timeout(r *run.Result, occasion string) error {
	err := r.Timeout(occasion)
	switch {
	case err == nil:
		return nil
	case c.Job:
		return advice.Add(err, "Raise --timeout.", "If the program never exits, leave out --job.")
	}
	return advice.Add(fmt.Errorf("%w, and never became idle", err),
		"If the program needs more time, raise --timeout.",
		"Check that it does not retry a record forever, and that --results does not keep growing.")
}

// CheckBaseline implements explore.Program. It fails if the program works on input, and nothing shows what becomes of it.
func (c *Command) CheckBaseline(b *scenario.Baseline, rules judge.Rules, runs []run.Result) error {
	first := &runs[0]
	keepsResults := slices.ContainsFunc(runs, func(r run.Result) bool { return !c.beginAlike(r.Behavior.Leftovers, b.Leftovers) })
	switch {
	case keepsResults && b.Sorts[judge.Results] != judge.Events && c.Setup != "":
		return advice.Add(judge.Undecided("--results prints other lines after each --setup"),
			"Make --setup remove the results of the last run.",
			"If --setup fills a column with random values, leave that column out of --results.")
	case keepsResults && b.Sorts[judge.Results] != judge.Events:
		return advice.Add(judge.Undecided("--results still prints the results of the last run"), "Remove them with --setup 'COMMAND'.")
	case c.Results != "" && b.Outputs[judge.Results].Records.Len() == 0:
		return withOutput(advice.Add(judge.Undecided("--results has printed no new line after a run without faults"),
			"Make --results print what the program has done.",
			"If it prints old results, remove them with --setup 'COMMAND'."), first.Report.Output)
	case c.Check != "" || b.Work() == 0 || seesWork(b, rules, first):
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(b.Sorts)) {
		if b.Sorts[name] == judge.Varying && !b.Noise[name] {
			return report.Varies(name)
		}
	}
	return advice.Add(judge.Undecided("explore cannot see the program's results, because they are not in Kafka"),
		"Add --results 'COMMAND' that prints them, or --check 'COMMAND' that tests them.")
}

// seesWork reports whether an output is judged that shows the program's work. What a consumer sends as it starts shows none.
func seesWork(b *scenario.Baseline, rules judge.Rules, first *run.Result) bool {
	consumes := b.Commits() && len(first.Calls) == 0
	return slices.ContainsFunc(slices.Concat(b.Compared(rules), rules.Expected), func(name string) bool {
		greeting := consumes && first.Trace.PrecedesInput(name)
		return first.Outputs[name].Records.Len() > 0 && !greeting
	})
}

// Doubt implements explore.Program.
func (c *Command) Doubt(b *scenario.Baseline, rules judge.Rules, r *report.Report) error {
	if unstaged := r.Count(judge.NotStaged); 2*unstaged > len(r.Runs) {
		return advice.Add(judge.Undecided("%d of %d accidents could not be staged", unstaged, len(r.Runs)), "Lower --parallel.")
	}
	knownService := c.Service || b.Endless || c.Quiet != done.DefaultQuiet || len(rules.Expected) > 0
	if b.Service && b.Work() == 0 && b.StopCode != 0 && !knownService {
		return advice.Add(judge.Undecided("the program has no input, and was killed by SIGTERM after it had become idle"),
			"If it would have ended by itself, as a test suite does, add --job.",
			"If it is a service, add --service.")
	}
	return nil
}
