package supervisor

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// callAgain is the pause before a call is repeated.
const callAgain = 250 * time.Millisecond

// callVariable matches the number of a call in a line for sh or cmd.
var callVariable = regexp.MustCompile(`\$MINIKAFKA_CALL\b|\$\{MINIKAFKA_CALL\}|%MINIKAFKA_CALL%`)

// driver makes the calls of --drive, one after the other. It repeats those that fail, as callers do. The last is kept
// until no accident is under way.
type driver struct {
	command   *Command
	faultless bool
	shell     shell
	output    *process.Tail
	cluster   run.Observer
	results   *results
	callers   *callers
	instances *instances

	// patience is for how long an instance may refuse a call when no accident is under way.
	patience time.Duration
	// afterwards gets a value when the last call may be made.
	afterwards chan struct{}
	numbers    []int                   // of the calls, in their order
	outputs    map[string]judge.Output // up to the last call
	// pacedUntil is nil unless the accident starts the calls. turns hands each of them to it, and is closed before the last.
	pacedUntil <-chan struct{}
	turns      chan *inject.Call

	mu       sync.Mutex // guards the following
	calls    []judge.Call
	accepted time.Time       // when a call last was
	took     []time.Duration // by the calls that were accepted
	failure  error           // of the last call that has failed
	over     bool
	resting  bool // only the last call is left
	// afterFirst and beforeLast are the counts of the watch.
	afterFirst, beforeLast watch.Counts
}

// prepare lists the calls. change is that of a control run, or nil.
func (d *driver) prepare(change *judge.Change) {
	d.afterwards = make(chan struct{})
	d.turns = make(chan *inject.Call)
	if d.command.Drive != "" {
		d.numbers = callNumbers(d.command.Calls, change)
	}
	for _, number := range d.numbers {
		text := callVariable.ReplaceAllLiteralString(d.command.Drive, strconv.Itoa(number))
		if text == d.command.Drive { // a script reads the variable
			text = strconv.Itoa(number)
		}
		d.calls = append(d.calls, judge.Call{Text: text})
	}
	d.over = len(d.calls) == 0
}

// callAll makes all calls. Without --input, the program is ready for its accident when it has accepted the first.
func (d *driver) callAll(ctx context.Context, s scenario.Scenario, accident inject.Injection) {
	beginsAfterFirst := len(d.command.Inputs) == 0 && s.Moment == scenario.AtReady
	for i := range len(d.calls) {
		first := i == 0
		last := i == len(d.calls)-1
		if last && !first {
			d.awaitLast(ctx)
		}
		if !d.attempt(ctx, i) && (first || !d.faultless) {
			d.repeat(ctx, i, accident)
		}
		if first || d.faultless {
			d.collect(ctx, i)
		}
		if first && beginsAfterFirst {
			select {
			case <-accident.Begin().Resumed:
			case <-ctx.Done():
			}
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.over = true
}

// attempt makes the first attempt at a call, when the accident wants it, and reports whether it was accepted.
func (d *driver) attempt(ctx context.Context, i int) bool {
	turn := inject.NewCall()
	if d.pacedUntil != nil && d.isInBetween(i) {
		select {
		case d.turns <- turn:
		case <-d.pacedUntil:
		case <-ctx.Done():
		}
	}
	accepted := ctx.Err() == nil && d.call(ctx, i)
	turn.End(accepted)
	return accepted
}

// repeat repeats a call until it is accepted. It gives up on one between the first and the last, because a service may
// rightly refuse a call forever whose first attempt has taken effect.
func (d *driver) repeat(ctx context.Context, i int, accident inject.Injection) {
	instance, since := d.instances.latest(), time.Now()
	for notify.Sleep(ctx, callAgain) && !d.call(ctx, i) {
		inOutage := accident.Status().UnderWay && d.pacedUntil == nil
		if latest := d.instances.latest(); latest != instance || inOutage {
			instance = latest
			since = time.Now()
		}
		if d.isInBetween(i) && time.Since(since) > d.patience {
			return
		}
	}
}

func (d *driver) isInBetween(i int) bool { return 0 < i && i < len(d.calls)-1 }

// Start implements [inject.Calls].
func (d *driver) Start(ctx context.Context) *inject.Call {
	select {
	case call := <-d.turns:
		return call
	case <-d.instances.latest().Done():
		return nil
	case <-ctx.Done():
		return nil
	}
}

func (d *driver) awaitLast(ctx context.Context) {
	close(d.turns)
	if !d.faultless {
		d.rest(true)
		defer d.rest(false)
		select {
		case <-d.afterwards:
		case <-ctx.Done():
		}
	}
	seen := d.cluster.Watch.Trace().Seen
	d.mu.Lock()
	defer d.mu.Unlock()
	d.beforeLast = seen
}

func (d *driver) rest(resting bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.resting = resting
}

// OnlyLastLeft reports whether the last call is waiting.
func (d *driver) OnlyLastLeft() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.resting
}

// release lets the last call be made, if it is waiting.
func (d *driver) release() {
	select {
	case d.afterwards <- struct{}{}:
	default:
	}
}

// call makes a call, and reports whether it was accepted.
func (d *driver) call(ctx context.Context, i int) bool {
	if i > 0 { // attempts at a service that is not ready are no work
		defer d.cluster.Watch.Begin()()
	}
	var output process.Tail
	begun := time.Now()
	err := d.shell.run(ctx, d.callers.start, process.Command{Line: d.command.Drive, Env: []string{fmt.Sprint("MINIKAFKA_CALL=", d.numbers[i])}, Stdout: &output})
	d.cluster.Watch.Events().Call(i+1, err == nil)
	if err == nil {
		d.cluster.Watch.Touch()
	} else if i > 0 {
		_, _ = fmt.Fprintf(d.output, "[call %d of --drive %v]\n", i+1, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.calls[i].Attempts++
	if err == nil {
		d.calls[i].Accepted = true
		d.accepted = time.Now()
		d.took = append(d.took, time.Since(begun))
	} else if ctx.Err() == nil {
		d.failure = fmt.Errorf("call %d %w", i+1, withOutput(err, output.String()))
	}
	return err == nil
}

// collect waits for what a call has caused, and notes it. A service may answer before it sends.
func (d *driver) collect(ctx context.Context, i int) {
	within := d.command.Quiet / 3
	if i == 0 { // the producer may still have to connect
		within = d.command.Quiet
	}
	var caused map[string]match.Records
	outputs := d.outputs
	for end := time.Now().Add(within); notify.Sleep(ctx, inject.PollInterval); {
		quiet, _ := d.cluster.Watch.Quiet()
		overdue := time.Now().After(end)
		if quiet < inject.PollInterval && !overdue {
			continue
		}
		outputs, caused = d.fresh(ctx)
		hasResults := d.command.Results == "" || caused[judge.Results].Len() > 0
		if overdue || (len(caused) > 0 && hasResults) {
			break
		}
	}
	d.outputs = outputs
	seen := d.cluster.Watch.Trace().Seen
	d.mu.Lock()
	defer d.mu.Unlock()
	d.calls[i].Caused = caused
	if i == 0 {
		d.afterFirst = seen
	}
}

// fresh returns the outputs, and their records that no earlier call has caused. What cannot be read now is left to a later call.
func (d *driver) fresh(ctx context.Context) (map[string]judge.Output, map[string]match.Records) {
	o := run.Observation{Trace: d.cluster.Watch.Trace()}
	err := d.cluster.AddOutputs(&o)
	if err == nil && d.command.Results != "" {
		o.Outputs[judge.Results], _ = d.results.read(ctx) // there may be no results yet
	}
	fresh := map[string]match.Records{}
	if err != nil {
		return d.outputs, fresh
	}
	for name, out := range o.Outputs {
		if records := out.Records.Without(d.outputs[name].Records); records.Len() > 0 && !out.Unprompted {
			fresh[name] = records
		}
	}
	return o.Outputs, fresh
}

// exclude takes the records of the first and last call from the points of a run, if others remain.
func (d *driver) exclude(skipped, last watch.Counts) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for target := range last {
		if len(d.calls) > 1 {
			skipped[target] = max(skipped[target], d.afterFirst[target])
		}
		if len(d.calls) > 2 && target.Topic != "" && d.beforeLast[target] > skipped[target] {
			last[target] = d.beforeLast[target]
		}
	}
}

// callTime returns the shortest time of a call that was accepted, or 0. A busy machine only makes calls longer.
func (d *driver) callTime() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.took) == 0 {
		return 0
	}
	return slices.Min(d.took)
}

func (d *driver) history() []judge.Call {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.calls)
}

func (d *driver) finished() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.over
}

// awaitsFirstCall reports whether the very first attempt is under way.
func (d *driver) awaitsFirstCall() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.calls) > 0 && d.calls[0].Attempts == 0
}

func (d *driver) sinceAccepted() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Since(d.accepted)
}

func (d *driver) lastFailure() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failure
}
