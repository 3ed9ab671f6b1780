package explore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/process"
	"github.com/minikafka/minikafka/server/audit"
)

// The defaults of [Options] and [Program].
const (
	DefaultRuns   = 200
	DefaultBudget = 5 * time.Minute
	// DefaultQuiet is longer than the interval at which clients commit by themselves.
	DefaultQuiet = 6 * time.Second
	// DefaultCalls leaves three calls for accidents, between the first and the last.
	DefaultCalls = 5
)

// maxCalls limits [Program.Calls]. Each call starts a process, so this many take several minutes in each run.
const maxCalls = 100_000

// allKinds stands for the names of all accidents.
const allKinds = "all"

// Options say what is tried, and what fails. Zero values mean the defaults.
type Options struct {
	// Program is nil for a test, which cannot be killed, and whose runs are judged at once.
	Program *Program
	// Runs is the most runs with an accident. None begins when the Budget is spent.
	Runs   int
	Budget time.Duration
	// Only are the names of runs that replace the plan.
	Only []string
	// Also are the names of accidents that the plan has only on request, or "all".
	Also []string
	// Skip are the accidents that the plan leaves out: everywhere, or only at a moment, as in "rebalance@work".
	Skip   []string
	Outage time.Duration
	// Timeout replaces the time limit of a run, which by default follows from the first one.
	Timeout time.Duration
	// Parallel is the number of runs at a time. If ParallelIsDefault, large runs lower it.
	Parallel          int
	ParallelIsDefault bool
	FailOn            []audit.Kind
	// Expect replaces what its topics get without faults. Ignore are topics that get no accidents, and are not judged.
	Expect []audit.Expectation
	Ignore []string
	// Unlike says which defaults of the clusters are not Kafka's.
	Unlike []string
	// Save is a directory to which each run with an accident is written, or "".
	Save string
	// Replay returns the command that repeats a run, or all for "".
	Replay func(name string) string
	// Progress is called when the plan is made, and after each run. It may be nil.
	Progress func(Progress)
}

// Progress is how far an exploration has come.
type Progress struct {
	Done, Planned int
	// New are the failing findings that the last run has shown for the first time.
	New []Finding
}

// Program is a command that is explored, and its work.
type Program struct {
	Args []string
	// Stdin is the standard input of each start. It may be nil.
	Stdin io.ReaderAt
	// Setup, Drive, Results and Check are lines for the shell. Each may be empty.
	Setup, Drive, Results, Check string
	// Break and Mend are lines for the shell that begin and end the user's own accident.
	Break, Mend string
	// Calls is how often Drive is called.
	Calls  int
	Inputs []Input
	// Job says that the program ends by itself, and Service that it does not. Without either, the first run shows it.
	Job, Service bool
	// Quiet is the time without work after which a service is done, if nothing else shows that.
	Quiet time.Duration
}

// complete checks the options, fills in the defaults, and returns the scenarios of Only.
func (o *Options) complete() (scenarios []scenario, err error) {
	if min(o.Runs, o.Parallel) < 0 || min(o.Budget, o.Outage, o.Timeout) < 0 {
		return nil, errors.New("runs, parallel, budget, outage and timeout cannot be negative")
	}
	if o.Program != nil && o.Program.Calls > maxCalls {
		return nil, fmt.Errorf("--calls is %d, but the limit is %d: a few calls are enough to find most mistakes", o.Program.Calls, maxCalls)
	}
	o.Runs = cmp.Or(o.Runs, DefaultRuns)
	o.Budget = cmp.Or(o.Budget, DefaultBudget)
	o.Parallel = max(1, o.Parallel)
	o.Outage = cmp.Or(o.Outage, accident.DefaultOutage)
	if len(o.FailOn) == 0 || slices.Equal(o.FailOn, []audit.Kind{judge.RedeliveredAfterStop}) { // nobody accepts loss, but not this
		o.FailOn = slices.Concat(o.FailOn, []audit.Kind{audit.Lost, audit.Duplicated, audit.Skipped, judge.Hung})
	}
	if err := o.checkNames(); err != nil {
		return nil, err
	}
	for _, name := range o.Only {
		s, err := o.parseScenario(name)
		if err != nil {
			return nil, err
		}
		scenarios = append(scenarios, s)
		o.Parallel = min(o.Parallel, len(o.Only))
	}
	return scenarios, nil
}

// checkNames refuses unknown kinds of findings and of accidents.
func (o *Options) checkNames() error {
	for _, kind := range o.FailOn {
		if known := append(audit.Kinds(), judge.Hung, judge.RedeliveredAfterStop); !slices.Contains(known, kind) {
			return fmt.Errorf("unknown kind of finding %q: choose some of %v", kind, known)
		}
	}
	for _, name := range o.Also {
		if _, err := kindNamed(name); err != nil && name != allKinds {
			return err
		}
	}
	for _, name := range o.Skip {
		if err := checkSkip(name); err != nil {
			return err
		}
	}
	return nil
}

// checkSkip accepts the name of an accident, alone or with one of its moments.
func checkSkip(name string) error {
	accidentName, at, hasPoint := strings.Cut(name, "@")
	k, err := kindNamed(accidentName)
	switch {
	case err != nil || !hasPoint || slices.Contains(k.moments, moment(at)):
		return err
	case len(k.moments) == 0:
		return fmt.Errorf("cannot skip %q: this accident can only be skipped everywhere, so write %v", name, k)
	}
	return fmt.Errorf("cannot skip %q: write %v to skip it everywhere, or name one of its moments %v", name, k, k.moments)
}

// parseScenario refuses a run that the options cannot stage.
func (o *Options) parseScenario(name string) (scenario, error) {
	s, err := parseScenario(name)
	switch {
	case err != nil:
		return s, err
	case o.Program == nil && (s.kind.needsProgram || s.moment != ""):
		return s, fmt.Errorf("%v: a test cannot be killed, started or given work: use the command minikafka explore", s)
	case s.Request != "" && accident.StoryOf(s.kind.name).OfRecords():
		return s, fmt.Errorf("%v happens to records: name a point such as orders/0#1", s.kind)
	case o.Program == nil:
		return s, nil
	}
	return s, o.Program.checkScenario(s)
}

// checkScenario refuses a run that needs a further option, or another system.
func (p *Program) checkScenario(s scenario) error {
	switch {
	case s.kind.name == usersOwn && p.Break == "":
		return fmt.Errorf("%v needs --break 'COMMAND' and --mend 'COMMAND'", s)
	case s.timesInput() && len(p.Inputs) == 0 && p.Drive == "":
		return fmt.Errorf("%v needs --input TOPIC=a,b,c, or a --drive that produces", s)
	case s.kind.name == frozenMember && !process.CanFreeze:
		return fmt.Errorf("%v needs SIGSTOP, which this system does not have", s)
	case s.kind.name == badRecord && len(p.Inputs) == 0:
		return fmt.Errorf("%v needs --input TOPIC=a,b,c", s)
	}
	return nil
}

func (o *Options) rules() judge.Rules {
	rules := judge.Rules{FailOn: o.FailOn, Ignored: o.Ignore, Test: o.Program == nil, Checked: o.Program != nil && o.Program.Check != ""}
	for _, x := range o.Expect {
		rules.Expected = append(rules.Expected, x.Topic)
	}
	return rules
}
