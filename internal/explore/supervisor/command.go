package supervisor

import (
	"context"
	"io"
	"runtime/debug"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

const (
	// DefaultCalls leaves three calls for accidents, between the first and the last.
	DefaultCalls = 5
	// MaxCalls limits [Command.Calls]. Each call starts a process, so this many take several minutes in each run.
	MaxCalls = 100_000
)

// Command is a program that explore starts itself, and its work. It implements explore.Program.
type Command struct {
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

	// WithCluster starts a fresh cluster, and calls [Run.Execute] with it. An error ends the exploration.
	WithCluster func(context.Context, *Run) error
	// BuiltInAddress is where clusters listen if the program turns out to ignore the address that it is given. It may be "".
	BuiltInAddress string

	// listen is BuiltInAddress once the first run has shown that the program needs it.
	listen string
}

// Run is a run of a command that waits for its cluster.
type Run struct {
	run.Spec
	// Listen is the address for the cluster, or "" for free ports.
	Listen string
	// Refusals is for the warnings of the brokers about requests that a client must not send.
	Refusals process.Tail

	command *Command
	watch   *watch.Watch
	result  run.Result
	// remains is what the run has left that may explain why it is of no use.
	remains remains
}

// Traits implements explore.Program.
func (c *Command) Traits() scenario.Traits {
	return scenario.Traits{Command: true, Input: len(c.Inputs) > 0, Drive: c.Drive != "", Break: c.Break != "", Check: c.Check != ""}
}

// Run implements explore.Program.
func (c *Command) Run(ctx context.Context, spec run.Spec) (run.Result, error) {
	r := c.newRun(spec)
	var err error
	if spec.First && c.BuiltInAddress != "" {
		r, err = c.findAddress(ctx, r)
	} else {
		err = c.WithCluster(ctx, r)
	}
	if spec.First && r.result.Size() > run.LargeRun {
		debug.SetGCPercent(10) // only here, since the process of a test is the user's
	}
	if err != nil || !spec.Faultless() || spec.InputChange != nil {
		return r.result, err
	}
	if err := c.checkFaultless(r); err != nil {
		return r.result, err
	}
	return c.withoutRetriedRecords(ctx, spec, r.result)
}

// checkFaultless returns the diagnosis of a run without faults, together with the requests that the brokers have refused.
func (c *Command) checkFaultless(r *Run) error {
	r.remains.refusals = r.Refusals.String()
	return report.WithRefusals(c.diagnose(&r.result, r.remains, r.Occasion), r.remains.refusals)
}

func (c *Command) newRun(spec run.Spec) *Run {
	return &Run{Spec: spec, Listen: c.listen, command: c, watch: watch.New(spec.Noise())}
}

func (c *Command) isInput(topic string) bool {
	return slices.ContainsFunc(c.Inputs, func(in Input) bool { return in.Topic == topic })
}

// isLookup reports whether a topic was filled before the program started, whose work comes from elsewhere. A new
// instance need not read such a topic again.
func (c *Command) isLookup(topic string, t watch.Trace) bool {
	hasOtherWork := len(c.Inputs) > 0 || c.Drive != ""
	return hasOtherWork && !c.isInput(topic) && t.Seen[watch.WholeTopic(topic)] == 0
}
