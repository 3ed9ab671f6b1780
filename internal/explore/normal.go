package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// ErrProgram means that the program cannot be explored as it is.
var ErrProgram = errors.New("cannot explore")

// normal is what the program does without faults.
type normal struct {
	observation
	took    time.Duration
	service *service // nil if the program ends by itself
	// From run to run, topics can be scattered over other partitions, have random values, or an erratic number of records.
	scattered, random, erratic map[string]bool
}

// learn runs the program without faults: alone, and then again to see what varies.
func (e *explorer) learn(ctx context.Context) error {
	first := e.trial(step{})
	if err := e.faultless(ctx, first, "without faults"); err != nil {
		return err
	}
	e.normal = &normal{
		observation: first.observed, took: first.run.Took, service: first.stopped,
		scattered: map[string]bool{}, random: map[string]bool{}, erratic: map[string]bool{},
	}
	if first.note != "" {
		e.report.note("%s", first.note)
	}
	others, err := e.repeat(ctx)
	if err != nil {
		return err
	}
	for _, t := range others {
		e.normal.add(t.observed)
	}
	e.describe()
	return nil
}

// repeat returns further runs without faults. It finds out whether runs can share the machine.
func (e *explorer) repeat(ctx context.Context) ([]*Trial, error) {
	var pair []*Trial
	var failed error
	if e.Parallel > 1 {
		pair = []*Trial{e.trial(step{}), e.trial(step{})}
		if failed = e.together(ctx, pair); failed == nil && e.normal.distance(pair...) == 0 {
			return pair, nil
		}
	}
	alone := e.trial(step{})
	if err := e.faultless(ctx, alone, "when it runs again without faults (does it keep state that must be reset?)"); err != nil {
		return nil, err
	}
	if failed != nil || e.normal.distance(pair...) > e.normal.distance(alone) {
		e.Parallel, pair = 1, nil
		e.report.note("One run at a time: runs without faults disturb each other, as by a port or a file that they share.")
	}
	return append(pair, alone), nil
}

// together runs two trials. Neither gets its first work done before the other has come as far, or has ended.
func (e *explorer) together(ctx context.Context, pair []*Trial) error {
	var wg sync.WaitGroup
	var errs [2]error
	there := [2]chan struct{}{make(chan struct{}), make(chan struct{})}
	for i, t := range pair {
		arrive := sync.OnceFunc(func() { close(there[i]) })
		if !e.InTest {
			t.meet = func() { arrive(); <-there[1-i] }
		}
		wg.Go(func() {
			defer arrive()
			errs[i] = e.faultless(ctx, t, "beside another run")
		})
	}
	wg.Wait()
	return cmp.Or(errs[:]...)
}

// foundAtOnce ends an exploration whose program has a finding without faults.
type foundAtOnce struct{ *Run }

func (f foundAtOnce) Error() string { return f.Verdict() }

// faultless runs a trial that must succeed.
func (e *explorer) faultless(ctx context.Context, t *Trial, when string) error {
	if err := cmp.Or(e.runner(ctx, t), ctx.Err()); err != nil {
		return err
	}
	r, why := t.run, ""
	switch {
	case r == nil:
		return fmt.Errorf("%w: the test did not run %s", ErrProgram, when)
	case r.Error != "":
		why = r.Error
	case r.GaveUp:
		why = fmt.Sprintf("the program fails %s: it %s", when, r.How) + only(!t.observed.connected, ", and never connected to its cluster")
	case r.Objection != "":
		why = r.Objection + " " + when
	case !t.observed.connected && (r.Hung || !r.Fails()):
		why = "the program never connected to its cluster, and " + r.How +
			only(!e.InTest, ": let it use $KAFKA_BOOTSTRAP_SERVERS or give its address to --listen, and let it flush before it exits")
	case r.Hung:
		why = fmt.Sprintf("the program %s %s", r.How, when) + only(!e.InTest, ", and was not quiet: raise --timeout, or say with --expect TOPIC=N when it is done")
	case r.Fails():
		return foundAtOnce{r}
	default:
		return nil
	}
	return fmt.Errorf("%w: %s%s", ErrProgram, why, quote(r.Output))
}

// distance is 0 if runs have the normal output, 1 if values differ, and 2 if their numbers do.
func (n *normal) distance(trials ...*Trial) (d int) {
	for _, t := range trials {
		if !maps.EqualFunc(n.outputs, t.observed.outputs, func(a, b output) bool { return a.count == b.count }) {
			return 2
		}
		if !maps.EqualFunc(n.outputs, t.observed.outputs, func(a, b output) bool { return maps.Equal(a.values, b.values) }) {
			d = 1
		}
	}
	return d
}

// add keeps what another run has in common with the earlier ones.
func (n *normal) add(o observation) {
	n.committed = min(n.committed, o.committed)
	for target, count := range n.seen {
		n.seen[target] = min(count, o.seen[target])
	}
	for topic, a := range n.outputs {
		b := o.outputs[topic]
		n.erratic[topic] = n.erratic[topic] || a.count != b.count || a.thinned || ofStreams(topic)
		n.random[topic] = n.random[topic] || !maps.Equal(a.values, b.values)
		n.scattered[topic] = n.scattered[topic] || n.random[topic] || a.spare || !maps.Equal(a.placement, b.placement)
	}
}

// describe adds to the report what is normal, and what follows from it.
func (e *explorer) describe() {
	n, r := e.normal, e.report
	for _, topic := range slices.Sorted(maps.Keys(n.outputs)) {
		switch r.WithoutFaults[topic] = n.outputs[topic].count; {
		case e.expects(topic):
		case n.erratic[topic]:
			r.note("Not compared: the number of records in %s varies without faults. If it should not, flush before exit, and say what to expect.", topic)
		case n.random[topic]:
			r.note("The values in %s differ from run to run, so only their numbers are compared.", topic)
		}
	}
	if n.service != nil {
		r.note("The program does not end by itself: it gets SIGTERM when its output is there, or when it is quiet.")
	}
	if len(n.outputs) == 0 && !e.InTest {
		r.note("The program writes no records: only --check can see what it does with those that it reads.")
	}
}
