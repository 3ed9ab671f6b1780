package supervisor

import (
	"context"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// observer adds what only a command has to the observations of the cluster: calls, restarts and --results.
type observer struct {
	command   *Command
	cluster   run.Observer
	driver    *driver
	results   *results
	instances *instances
	positions *positions
}

// observe returns what the program has done so far.
func (v observer) observe(ctx context.Context) (run.Observation, error) {
	o, err := v.cluster.Observe()
	o.Calls = v.driver.history()
	o.Restarts = v.instances.restarts()
	o.Input.Reset = v.positions.wasReset(o.Trace)
	for topic, out := range o.Outputs {
		firstHeartbeat := out.Early == 1 && o.Input.Foreign > 0 && !out.Read
		out.Unprompted = out.Unprompted || firstHeartbeat
		o.Outputs[topic] = out
	}
	if err != nil || v.command.Results == "" {
		return o, err
	}
	o.Outputs[judge.Results], err = v.results.read(ctx)
	return o, err
}

// complete adds what only a verdict needs.
func (v observer) complete(o *run.Observation) error {
	err := v.cluster.Complete(o)
	for topic, source := range o.Sources {
		source.Lookup = v.command.isLookup(topic, o.Trace)
		fromSetup := !source.Lookup && o.Trace.Seen[watch.WholeTopic(topic)] == 0
		source.Fed = v.command.isInput(topic) || fromSetup
		o.Sources[topic] = source
	}
	return err
}
