package supervisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/done"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// shutdownWithin is the time between SIGTERM and SIGKILL, beyond an outage.
	shutdownWithin = 10 * time.Second
	// maxRestarts is how often the supervisor starts a program again in one run. An accident may start further instances.
	maxRestarts = 3
)

// supervisor takes a command through one run. It owns the parts of that run, and none of them refers back to it.
type supervisor struct {
	command *Command
	spec    run.Spec
	run     *run.Run // nil until the accident is armed
	shell   shell
	output  *process.Tail

	instances *instances
	positions *positions
	feeder    *feeder
	driver    *driver
	callers   *callers
	results   *results
	observer  observer

	restarts int
	// lack is nil unless the last instance was started only to see whether it adds output that is missing.
	lack *lack
	last instanceEnd
}

// instanceEnd is what is known about an instance when it has ended.
type instanceEnd struct {
	report.Ending
	exitCode int
	// uncommitted is the number of such records when it got SIGTERM.
	uncommitted int
	// longestSilence is the longest after which it went on with its work.
	longestSilence time.Duration
	// endless is set if it was stopped while it was still sending, and onlyWaited if it was killed because no work came.
	endless, onlyWaited bool
	// rested is set if it was stopped when it would have sent no more. restless are the topics that it still wrote to when
	// it was late.
	rested   bool
	restless []string
}

// Execute runs the command on a fresh cluster. env leads it there.
func (r *Run) Execute(ctx context.Context, c cluster.Cluster, env []string) error {
	ctx, abandon := context.WithCancelCause(ctx)
	defer abandon(nil)
	s := newSupervisor(ctx, r.command, r.Spec, c, r.watch, env)
	blind := func(err error) { abandon(judge.Undecided("the processes of the program cannot be observed: %v", err)) }
	s.instances.blind = blind
	s.callers.blind = blind
	if err := s.prepare(ctx, c, r.watch); err != nil {
		return err
	}
	err := cmp.Or(s.work(ctx), context.Cause(ctx))
	if err == nil {
		r.result, r.remains, err = s.finish(ctx)
	}
	s.run.Accident.End() // it undoes what it has done outside the cluster, also if the run is abandoned
	if unmended := s.run.Accident.Status().Unmended; unmended != nil && ctx.Err() != nil {
		r.result.Warning = fmt.Sprint("Not undone: --break has run, but --mend ", unmended)
	}
	if latest := s.instances.latest(); latest != nil {
		latest.Kill() // an accident may have started it at the last moment
	}
	return cmp.Or(context.Cause(ctx), err)
}

func newSupervisor(ctx context.Context, command *Command, spec run.Spec, c cluster.Cluster, w *watch.Watch, env []string) *supervisor {
	s := &supervisor{command: command, spec: spec, output: &process.Tail{}, callers: &callers{}}
	cluster := run.NewObserver(spec, c, w)
	s.shell = shell{env: env, limit: max(spec.Limit, time.Minute)}
	s.positions = newPositions(command, cluster)
	s.instances = &instances{ctx: ctx, command: command, env: env, watch: w, output: s.output, forget: s.positions.forgetInstance}
	s.feeder = newFeeder(command.Inputs, c, w)
	s.feeder.change = spec.InputChange
	s.results = &results{line: command.Results, shell: s.shell, faultless: spec.Faultless()}
	s.driver = &driver{
		command: command, faultless: spec.Faultless(), shell: s.shell, output: s.output,
		cluster: cluster, results: s.results, callers: s.callers, instances: s.instances,
		patience: min(waitsOf(command, spec).Restart, spec.Limit/2),
	}
	s.driver.prepare(spec.InputChange)
	s.observer = observer{command: command, cluster: cluster, driver: s.driver, results: s.results, instances: s.instances, positions: s.positions}
	return s
}

// prepare does all that comes before the first instance.
func (s *supervisor) prepare(ctx context.Context, c cluster.Cluster, w *watch.Watch) (err error) {
	if err := s.shell.script(ctx, s.command.Setup); err != nil {
		return judge.Undecided("--setup %v", err)
	}
	for topic, source := range s.spec.Baseline.Sources {
		if s.spec.InputChange != nil && source.Fed && !s.command.isInput(topic) {
			if err := rewrite(c, topic, *s.spec.InputChange); err != nil {
				return fmt.Errorf("change the input in %s: %w", topic, err)
			}
		}
	}
	if err := s.feeder.prepare(s.spec.Scenario, s.spec.Baseline.Service); err != nil {
		return err
	}
	if err := s.results.begin(ctx); err != nil {
		return err
	}
	s.run, err = run.Arm(s.spec, c, w, s.forAccident(ctx))
	if err != nil {
		return err
	}
	accident := s.run.Accident
	if !s.spec.Faultless() && s.spec.Scenario.Accident.Effect == judge.BreaksCluster {
		s.feeder.awaitCluster = func() error { return accident.Await(ctx) }
	}
	return s.run.Begin(&workload{
		command: s.command, spec: s.spec, watch: w, accident: accident, feeder: s.feeder, callers: s.callers, positions: s.positions,
	})
}

// forAccident returns the hold that the accident gets on the command. ctx ends --break, but not --mend.
func (s *supervisor) forAccident(ctx context.Context) inject.Command {
	command, shell, observer, feeder, spec := s.command, s.shell, s.observer, s.feeder, s.spec
	waits := waitsOf(command, spec)
	return inject.Command{
		Instances: s.instances,
		Input:     feeder,
		Calls:     s.driver,
		HasBacklog: func() bool {
			if feeder.hasPending() {
				return true
			}
			unread, err := observer.positions.unread(observer.cluster.Watch.Trace())
			return err != nil || spec.Baseline.LeavesUnread(unread)
		},
		HasCommitted: func() bool {
			o, err := observer.cluster.Observe()
			return err == nil && o.Commits() && o.Input.Uncommitted <= spec.Baseline.Input.Uncommitted
		},
		Outputs: func(ctx context.Context) (map[string]judge.Output, bool, error) {
			o, err := observer.observe(ctx)
			return o.Outputs, err == nil && spec.Baseline.Complete(&o.History, spec.Rules), err
		},
		Break:    func() error { return shell.script(ctx, command.Break) },
		Mend:     func() error { return shell.leave(command.Mend) },
		Timeouts: inject.Timeouts{QuietFor: command.Quiet, Work: waits.Quiet, Restart: waits.Restart, Shutdown: s.grace()},
	}
}

// grace is the time between SIGTERM and SIGKILL.
func (s *supervisor) grace() time.Duration { return s.spec.Outage + shutdownWithin }

// work runs instances of the program, one after the other, until one has done the work or none will.
func (s *supervisor) work(ctx context.Context) error {
	if err := s.instances.start(); err != nil {
		return err
	}
	if s.spec.Scenario.Moment == scenario.AtBusy {
		over := s.run.Accident.Begin().Over
		if s.spec.Scenario.Accident.StartsCalls && s.spec.Baseline.WorksOnCalls() {
			s.driver.pacedUntil = over
		}
	}
	calling, stopCalls := context.WithCancel(ctx)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer stopCalls()
	calls.Go(func() { s.driver.callAll(calling, s.spec.Scenario, s.run.Accident) })
	for {
		instance := s.instances.latest()
		s.last = s.attend(ctx, instance)
		if again, err := s.recover(ctx, instance); err != nil || !again {
			return err
		}
	}
}

// attend waits for the end of an instance. It stops one that is done, and kills one that is late.
func (s *supervisor) attend(ctx context.Context, instance *process.Instance) instanceEnd {
	ticker := time.NewTicker(inject.PollInterval)
	defer ticker.Stop()
	m := newMonitor(s.spec, instance, s.run.Accident, s.feeder, s.observer)
	m.isLastRestart = s.lack != nil
	for {
		select {
		case <-instance.Done():
			return exitOf(instance)
		case <-ticker.C:
		}
		switch state := m.look(ctx); state {
		case done.Working:
		case done.Finished, done.Endless:
			end := s.stop(instance)
			end.uncommitted = m.latest.Input.Uncommitted
			end.longestSilence = m.longestSilence
			end.endless = state == done.Endless
			end.rested = m.rests
			return end
		case done.Idle:
			instance.Kill()
			return instanceEnd{Ending: report.Ending{How: "only waited for work", End: judge.TimedOut}, onlyWaited: true}
		case done.Late:
			instance.Kill()
			return instanceEnd{Ending: s.spec.Overdue(), restless: m.restlessTopics()}
		}
	}
}

// exitOf describes the end of an instance that the supervisor has not stopped.
func exitOf(instance *process.Instance) instanceEnd {
	code := instance.Wait()
	end := instanceEnd{Ending: report.Ending{How: exited(code)}, exitCode: code}
	if code != 0 {
		end.End = judge.Failed
	}
	return end
}

// stop ends a service. It has failed if it exits in another way than without faults.
func (s *supervisor) stop(instance *process.Instance) instanceEnd {
	instance.Stop(s.grace())
	code := instance.Wait()
	ending := report.Ending{How: "ran until SIGTERM", End: judge.Stopped}
	usual := []int{0, 128 + int(syscall.SIGTERM), s.spec.Baseline.StopCode}
	if !s.spec.Faultless() && !slices.Contains(usual, code) {
		ending = report.Ending{How: exited(code) + " after SIGTERM", End: judge.Failed}
	}
	return instanceEnd{Ending: ending, exitCode: code}
}
