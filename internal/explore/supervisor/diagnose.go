package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/done"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

const (
	addDrive    = "if it waits for requests or tasks, add --drive 'COMMAND' that makes one"
	alsoResults = "and --results 'COMMAND' if its results are not in Kafka"
	addInput    = "if it consumes, add --input TOPIC=a,b,c, which creates the topic, " + alsoResults
	addResults  = "add --results 'COMMAND' that prints them, or --check 'COMMAND'"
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
			err = fmt.Errorf("%w, before it sent or read a record; %s", err, addInput)
		}
		return withOutput(err, r.Report.Output)
	}
	switch {
	case r.Circles() && r.Report.Fails():
		return nil
	case r.Circles():
		return judge.Undecided("the program gets the same records again and again %s: add hung to --fail-on to see why", occasion)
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
	return withOutput(c.withFurtherOptions(err, r, left), r.Report.Output)
}

// noInputError is an error that names all options for a program without input.
type noInputError struct{ error }

func (e noInputError) Unwrap() error { return e.error }

// withFurtherOptions adds to an error the options that the next try would ask for, unless it names them already.
func (c *Command) withFurtherOptions(err error, r *run.Result, left remains) error {
	if err == nil || errors.As(err, &noInputError{}) {
		return err
	}
	var further []string
	reads := slices.Sorted(maps.Keys(r.Trace.Reads))
	if len(reads) > 0 && r.Input.Records == 0 && len(c.Inputs) == 0 && c.Drive == "" {
		further = append(further, inputOptions(reads)+", because it has no input")
	}
	showsWork := slices.ContainsFunc(slices.Collect(maps.Keys(r.Outputs)), func(name string) bool { return !slices.Contains(left.restless, name) })
	if len(reads) > 0 && !showsWork && !isAtWork(r) && c.Results == "" && c.Check == "" {
		further = append(further, "--results 'COMMAND' if its results are not in Kafka")
	}
	if len(further) == 0 {
		return err
	}
	return fmt.Errorf("%w; also add %s", err, strings.Join(further, ", and "))
}

// isAtWork reports whether the program has committed some of its input, but not all.
func isAtWork(r *run.Result) bool { return r.Commits() && r.Input.Uncommitted > 0 }

// inputOptions returns an example of --input for each topic.
func inputOptions(topics []string) string {
	return "--input " + strings.Join(topics, "=a,b,c --input ") + "=a,b,c"
}

// restlessness returns an error if the program kept writing until the time limit. That may also be why it has not got
// its last work.
func (c *Command) restlessness(r *run.Result, left remains, occasion string) error {
	awaitsOtherWork := !left.holdsBack && (left.unwritten != "" || !r.AllAccepted())
	if len(left.restless) == 0 || c.Job || awaitsOtherWork {
		return nil
	}
	ignore := "leave out heartbeats with --ignore-topic " + left.restless[0]
	if len(left.restless) > 1 {
		ignore = "name those with heartbeats in --ignore-topic"
	}
	advice := ignore + ", or raise --timeout if that is its work"
	if isAtWork(r) {
		advice = fmt.Sprintf("raise --timeout, because it has committed only %d of %d records; if that does not help, %s",
			r.Input.Records-r.Input.Uncommitted, r.Input.Records, ignore)
	}
	if r.Work() == 0 && len(r.Trace.Reads) == 0 {
		advice += ", or use --expect " + left.restless[0] + "=N to say when it is done"
	}
	return judge.Undecided("the program kept writing to %s %s, and %s: %s", strings.Join(left.restless, ", "), occasion, r.Report.How, advice)
}

// refusedCalls returns why not all calls were accepted.
func refusedCalls(r *run.Result, left remains, occasion string) error {
	switch {
	case r.AllAccepted():
		return nil
	case left.failedCall == nil:
		return judge.Undecided("the program %s before all calls of --drive had returned", r.Report.How)
	case !r.Calls[0].Accepted && left.callsConnect:
		return judge.Undecided("--drive reaches the cluster, but never succeeded: its %v", left.failedCall)
	case !r.Calls[0].Accepted:
		return judge.Undecided("--drive never succeeded, and the program %s: does it listen where the call goes, as on $MINIKAFKA_PORT? Its %v",
			r.Report.How, left.failedCall)
	}
	return judge.Undecided("--drive fails %s: %v", occasion, left.failedCall)
}

func (c *Command) neverConnected(r *run.Result, left remains) error {
	const (
		address = "make it use $KAFKA_BOOTSTRAP_SERVERS, or pass its built-in address to --listen"
		slow    = "if it is slow to start, raise --timeout"
	)
	err := r.Unconnected()
	switch {
	case err == nil:
		return nil
	case r.End != judge.TimedOut:
		return fmt.Errorf("%w: %s, and make sure that it flushes before it exits", err, address)
	case c.Drive != "" || len(c.Inputs) > 0:
	case left.onlyWaited:
		return fmt.Errorf("%w: %s; otherwise %s", err, addDrive, address)
	}
	return fmt.Errorf("%w: %s; otherwise %s", err, slow, address)
}

// idleness returns why the program has not done the work that would show a mistake.
func (c *Command) idleness(r *run.Result, left remains) error {
	reads := slices.Sorted(maps.Keys(r.Trace.Reads))
	topics := strings.Join(reads, ", ")
	switch {
	case left.unwritten != "":
		return judge.Undecided("the program has not read its input in %s; %s", left.unwritten, whyUnread(r.End, reads, left.atMarker))
	case r.Input.Delivered || r.ShowsWork():
		return nil
	case left.refusals != "":
		return judge.Undecided("the program has sent no record and read none")
	case len(reads) > 0 && r.Input.Records > 0:
		return judge.Undecided("the program has not read its input in %s, because it starts at the end of the log: use %s, which waits for it", topics, inputOptions(reads))
	case len(reads) > 0:
		return noInputError{judge.Undecided("the program has no input in %s: add %s (or =@FILE), %s; %s", topics, inputOptions(reads), alsoResults, addDrive)}
	case len(c.Inputs) > 0 && r.End == judge.TimedOut:
		return judge.Undecided("the program has not read its input in time: if it was still starting, raise --timeout")
	case c.Drive != "":
		return judge.Undecided("the calls of --drive have caused no record: make a call that causes the program to send one")
	case r.End != judge.Succeeded || r.Trace.Count(watch.Joins...) > 0:
		return judge.Undecided("the program has sent no record and read none: %s; %s", addInput, addDrive)
	}
	return nil
}

// whyUnread returns what may have kept the program from fetching its input. reads are the topics that it has fetched.
func whyUnread(end judge.End, reads []string, atMarker string) string {
	if atMarker != "" && end != judge.Succeeded {
		return fmt.Sprintf("it has read %s, and gone no further. The last offset there is a transaction marker, so a program "+
			"that waits for a record at the end offset minus one hangs: compare the consumer's position with the end offset", atMarker)
	}
	why := "it reads " + strings.Join(reads, ", ") + ": if that is its input, name it in --input"
	if len(reads) == 0 {
		why = "it reads nothing: --input waits for its first fetch, so write records that must be there before " +
			"with --setup 'minikafka produce TOPIC a b c'; also check that --input names the topic that the program subscribes to"
	}
	switch end {
	case judge.Stopped:
		return why + "; if it was still starting, raise --quiet-for"
	case judge.TimedOut:
		return why + "; if it was still starting, raise --timeout"
	default:
		return why
	}
}

// lackOfResults returns why --results has shown nothing.
func (c *Command) lackOfResults(r *run.Result, left remains) error {
	const idle = "the program was idle for a long time, but had neither results nor a commit for its input: " +
		"if it collects records for longer, raise --quiet-for; otherwise check --results."
	mayCollect := c.Results != "" && r.End == judge.Stopped && left.uncommitted > 0 && !r.ShowsWork()
	switch {
	case mayCollect && left.err != nil:
		return judge.Undecided("%s %v", idle, left.err)
	case mayCollect:
		return judge.Undecided("%s", idle)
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
		return fmt.Errorf("%w: raise --timeout", err)
	}
	return fmt.Errorf("%w, and never became idle: raise --timeout if it needs more time; "+
		"otherwise see whether it retries a record forever, or --results keeps growing", err)
}

// CheckBaseline implements explore.Program. It fails if the program works on input, and nothing shows what becomes of it.
func (c *Command) CheckBaseline(b *scenario.Baseline, rules judge.Rules, runs []run.Result) error {
	first := &runs[0]
	keepsResults := slices.ContainsFunc(runs, func(r run.Result) bool { return !c.beginAlike(r.Behavior.Leftovers, b.Leftovers) })
	switch {
	case keepsResults && b.Sorts[judge.Results] != judge.Events && c.Setup != "":
		return judge.Undecided("--results prints other lines after each --setup: make --setup remove the results of the last run, " +
			"and leave columns that it fills with random values out of --results")
	case keepsResults && b.Sorts[judge.Results] != judge.Events:
		return judge.Undecided("--results still prints the results of the last run: remove them with --setup 'COMMAND'")
	case c.Results != "" && b.Outputs[judge.Results].Records.Len() == 0:
		return judge.Undecided("--results has printed no new line after a run without faults: "+
			"make it print what the program has done, and remove old results with --setup 'COMMAND'%s", report.Quote(first.Report.Output))
	case c.Check != "" || b.Work() == 0 || seesWork(b, rules, first):
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(b.Sorts)) {
		if b.Sorts[name] == judge.Varying && !b.Noise[name] {
			return report.Varies(name)
		}
	}
	return judge.Undecided("explore cannot see the program's results, because they are not in Kafka: %s", addResults)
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
		return judge.Undecided("%d of %d accidents could not be staged: lower --parallel", unstaged, len(r.Runs))
	}
	knownService := c.Service || b.Endless || c.Quiet != done.DefaultQuiet || len(rules.Expected) > 0
	if b.Service && b.Work() == 0 && b.StopCode != 0 && !knownService {
		return judge.Undecided("the program has no input, and was killed by SIGTERM after it had become idle: " +
			"add --job if it would have ended by itself, as a test suite does, or else --service")
	}
	return nil
}
