package supervisor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/done"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/audit"
)

const (
	// observeEvery limits how often the cluster and --results are asked, and how often the processor time is.
	observeEvery = 500 * time.Millisecond
	// busyPercent is the share of a processor that an idle program does not use.
	busyPercent = 8
)

// monitor takes snapshots of one instance, and releases the work that package done finds due.
type monitor struct {
	command  *Command
	spec     run.Spec
	instance *process.Instance
	accident inject.Injection
	watch    *watch.Watch
	feeder   *feeder
	driver   *driver
	observer observer
	waits    done.Waits
	started  time.Time
	// isLastRestart is set if the instance was started only to see whether it adds output that is missing.
	isLastRestart bool

	latest   run.Observation
	known    done.Progress // of latest
	observed time.Time
	// cpu was sampled at sampled. busy is when the instance last used the processor for more than waiting.
	cpu           time.Duration
	sampled, busy time.Time
	// sent is the number of records that the program had sent before sendsSince, which is zero until it sends more.
	sent       int
	sendsSince time.Time
	// quiet is that of the last look. longestSilence is the longest silence that progress has ended.
	quiet, longestSilence time.Duration
	// rests is set if the last look has found that the instance will send no more.
	rests bool
	// written has the number of records that the program has sent to each topic, and grown when that last changed.
	written map[string]int
	grown   map[string]time.Time
	// resultsGrown is when --results last printed another number of lines.
	resultsGrown time.Time
}

func newMonitor(spec run.Spec, instance *process.Instance, accident inject.Injection, f *feeder, v observer) *monitor {
	now := time.Now()
	w := v.cluster.Watch
	return &monitor{
		command: v.command, spec: spec, instance: instance, accident: accident, watch: w, feeder: f, driver: v.driver, observer: v,
		waits: waitsOf(v.command, spec), started: now, sampled: now, busy: now, sent: w.Trace().RecordsWritten(),
		written: map[string]int{}, grown: map[string]time.Time{},
	}
}

// waitsOf returns the durations of the rules for a run.
func waitsOf(c *Command, spec run.Spec) done.Waits {
	b := spec.Baseline
	return done.Pace{QuietFor: c.Quiet, Outage: spec.AccidentOutage(), Limit: spec.Limit, FirstRun: b.Took, LongestSilence: b.LongestSilence}.Waits()
}

// look gives the instance the work that is due, and returns its state.
func (m *monitor) look(ctx context.Context) done.State {
	if m.accident.Status().UnderWay {
		m.watch.Touch()
	}
	m.sampleCPU()
	m.sampleSends()
	s := m.snapshot()
	if s.NeedsProgress(m.waits) && m.isOutdated(s) {
		s.Progress, s.Observed = m.observe(ctx, s.Quiet)
		s.WorkingOff = s.Observed && s.MayBeSlow(m.waits) && m.hasBacklog()
		m.known = s.Progress
		s.Quiet, s.Begun = m.watch.Quiet() // new results are progress
	}
	if s.Quiet < m.quiet {
		m.longestSilence = max(m.longestSilence, m.quiet)
	}
	m.quiet = s.Quiet
	s.LongestSilence = m.longestSilence
	m.rests = s.Rests(m.waits)
	switch s.Release(m.waits) {
	case done.ReleaseNothing:
	case done.BeginAccident:
		m.accident.Begin()
	case done.ReleaseCall:
		m.driver.release()
	case done.ReleaseCallAndInput:
		m.driver.release()
		m.feeder.release(m.observer.positions.current(m.latest.Trace))
	}
	return s.State(m.waits)
}

// sampleCPU notes whether the instance computes while it is quiet. All progress begins a new sample, because what
// it has computed before, as at its start, says nothing about the silence that follows.
func (m *monitor) sampleCPU() {
	elapsed := time.Since(m.sampled)
	quiet, begun := m.watch.Quiet()
	hasWorked := begun && quiet < elapsed
	if elapsed < observeEvery && !hasWorked {
		return
	}
	cpu := m.instance.CPU()
	m.sampled = time.Now()
	if !hasWorked && (cpu-m.cpu)*100 > elapsed*busyPercent {
		m.busy = m.sampled
	}
	m.cpu = cpu
}

// sampleSends notes when each topic gets records, and when the instance sends its first, or its first after the accident.
func (m *monitor) sampleSends() {
	t := m.watch.Trace()
	for target := range t.Seen {
		if n := t.Written(target.Topic); target.Topic != "" && n > m.written[target.Topic] {
			m.written[target.Topic] = n
			m.grown[target.Topic] = time.Now()
		}
	}
	sent := t.RecordsWritten()
	accident := m.accident.Status()
	switch {
	case accident.UnderWay || (!m.spec.Faultless() && !accident.Happened):
		m.sent = sent
		m.sendsSince = time.Time{}
	case sent > m.sent && m.sendsSince.IsZero():
		m.sendsSince = time.Now()
	}
}

// restlessTopics returns the topics whose records keep the instance from becoming idle.
func (m *monitor) restlessTopics() []string {
	return lists.Filter(slices.Sorted(maps.Keys(m.grown)), func(topic string) bool {
		return time.Since(m.grown[topic]) < m.waits.Quiet && !m.watch.Ignores(topic)
	})
}

// snapshot returns all that is known without asking the cluster.
func (m *monitor) snapshot() done.Snapshot {
	s := done.Snapshot{Run: m.kindOfRun(), Program: m.program(), Workload: m.workload()}
	s.Age = time.Since(m.started)
	s.Overdue = min(s.Age, m.driver.sinceAccepted()) > m.spec.Limit
	s.Restarted = m.observer.instances.restarts() > 0
	s.Patient = m.spec.Patient && !m.isLastRestart
	s.Quiet, s.Begun = m.watch.Quiet()
	s.LongestSilence = m.longestSilence
	s.Resting = time.Since(m.busy)
	if !m.sendsSince.IsZero() {
		s.Sending = time.Since(m.sendsSince)
	}
	if m.spec.First {
		s.Ticking = len(m.watch.Ticking(m.waits.Quiet)) > 0
		s.NeedsCaller = !s.Begun && s.Resting >= m.waits.Unasked && m.needsCaller()
	}
	return s
}

func (m *monitor) kindOfRun() done.Run {
	switch {
	case m.spec.First:
		return done.FirstRun
	case m.spec.InputChange != nil:
		return done.ControlRun
	case m.spec.Faultless():
		return done.RepeatedRun
	}
	return done.AccidentRun
}

func (m *monitor) program() done.Program {
	c, b := m.command, m.spec.Baseline
	onlyHadCalls := m.isLastRestart && len(b.Reads) == 0 // so nothing shows when this instance is ready
	return done.Program{
		Job:           c.Job || (!m.spec.First && !b.Service),
		Service:       c.Service || b.Service,
		Endless:       b.Endless,
		Consumes:      len(b.Reads) > 0,
		TakesWork:     b.Work() > 0 && !onlyHadCalls,
		CommitsOnStop: b.CommitsOnStop,
		CommitsAtWork: b.CommitsAtWork,
		Expects:       len(m.spec.Expect) > 0,
		HasResults:    c.Results != "",
		HasCheck:      c.Check != "" && m.spec.InputChange == nil,
	}
}

func (m *monitor) workload() done.Workload {
	point, accident := m.spec.Scenario.Point, m.accident.Status()
	return done.Workload{
		InputLeft:         m.feeder.unwritten() != "",
		OnlyLastInput:     m.feeder.holdsBack(),
		CallsLeft:         !m.driver.finished(),
		OnlyLastCall:      m.driver.OnlyLastLeft(),
		Happened:          accident.Happened,
		AwaitsIdle:        point.Moment == scenario.AtIdle && !accident.Begun,
		AwaitsFirstCommit: point.Request == "OffsetCommit" && point.Nth == 1 && !accident.Happened,
	}
}

// needsCaller reports whether the instance is ready for work that no option provides. A program with --input may
// only be slow to start, and many have a port for metrics.
func (m *monitor) needsCaller() bool {
	c := m.command
	if len(c.Inputs) > 0 || m.driver.awaitsFirstCall() {
		return false
	}
	lacksTopic := m.watch.Trace().SeeksGroup && c.Setup == "" && c.Drive == ""
	return lacksTopic || m.instance.Listens()
}

// isOutdated reports whether the last observation is old, has been followed by work, or would end the instance now.
func (m *monitor) isOutdated(s done.Snapshot) bool {
	age := time.Since(m.observed)
	hasWorkedSince := s.Quiet < age && s.Quiet >= m.waits.Settle
	s.Progress = m.known
	s.Observed = true
	// Without an observation, an overdue instance would count as late.
	return s.Overdue || age >= observeEvery || hasWorkedSince || s.State(m.waits) != done.Working
}

// observe asks the cluster and --results, when the instance has been quiet for a while.
func (m *monitor) observe(ctx context.Context, quiet time.Duration) (_ done.Progress, observed bool) {
	if m.accident.Status().UnderWay {
		return done.Progress{}, false
	}
	o, err := m.observer.observe(ctx)
	m.observed = time.Now()
	if err != nil && !errors.Is(err, errResults) {
		return done.Progress{}, false
	}
	// Results that are there right after a request belong to it. Later ones are progress of their own.
	hasNewResults := o.Outputs[judge.Results].Records.Len() != m.latest.Outputs[judge.Results].Records.Len()
	if hasNewResults {
		m.resultsGrown = time.Now()
	}
	if hasNewResults && quiet > m.waits.Settle+inject.PollInterval {
		m.watch.Touch()
	}
	m.latest = o
	var ticking []string
	if m.spec.First {
		ticking = m.watch.Ticking(m.waits.Quiet)
	}
	unread, err := m.observer.positions.unread(o.Trace, ticking...) // a program may read its own heartbeats
	if err != nil || m.accident.Status().UnderWay {
		return done.Progress{}, false
	}
	if len(unread) == 0 {
		m.ignoreHeartbeats(ticking)
	}
	return m.progress(unread), true
}

// progress compares the latest observation with the end of the first run.
func (m *monitor) progress(unread map[string]int) done.Progress {
	o, b := &m.latest, m.spec.Baseline
	p := done.Progress{
		HasWork:         o.Work() > 0,
		HasOutput:       o.ShowsWork(),
		Unread:          b.LeavesUnread(unread),
		Uncommitted:     o.Input.Uncommitted > 0,
		OpenTransaction: o.OpenTransaction && !b.OpenTransaction,
		SentExpected:    o.Audit.Expected > 0 && o.Audit.Count(audit.Missing) == 0,
		Surplus:         o.Audit.Count(audit.Extra) > 0,
	}
	if !m.spec.First {
		p.Uncommitted = m.leavesInput()
		p.Complete = o.Audit.Count(audit.Lost, audit.ReadThenLost) > 0 || b.Complete(&o.History, m.spec.Rules)
	}
	return p
}

// leavesInput reports whether more input is uncommitted than at the end of the first run. Only the records of the sources,
// which are expensive to keep, tell input from state that the program restores.
func (m *monitor) leavesInput() bool {
	b := m.spec.Baseline
	if slices.ContainsFunc(slices.Collect(maps.Keys(b.Sources)), b.RestoresFrom) {
		o, err := m.completed()
		return err != nil || b.LeavesInput(&o.History)
	}
	return b.LeavesInput(&m.latest.History)
}

// ignoreHeartbeats stops waiting for topics that get the same record again and again, while there is no work.
func (m *monitor) ignoreHeartbeats(ticking []string) {
	o := &m.latest
	takesWork := len(o.Trace.Reads) > 0 || len(o.Calls) > 0
	for _, topic := range ticking {
		if takesWork && o.Outputs[topic].Records.Alike() && !m.isWorkingOff(topic) {
			m.watch.Ignore(topic)
		}
	}
}

// hasBacklog reports whether an output that has grown lately has the results of only some of the work. A filter never has
// them all, and its other topics may keep it from being silent.
func (m *monitor) hasBacklog() bool {
	const pausesForResult = 3 // Commits by the clock can divide the time for one record into several pauses.
	for name, output := range m.latest.Outputs {
		grown := m.grown[name]
		if name == judge.Results {
			grown = m.resultsGrown
		}
		if time.Since(grown) > pausesForResult*m.longestSilence || output.Records.Len() >= m.latest.Work() {
			continue
		}
		if o, err := m.completed(); err == nil && o.HasBacklog(name) {
			return true
		}
	}
	return false
}

// isWorkingOff reports whether a topic gets the results of input that the instance has fetched long ago.
func (m *monitor) isWorkingOff(topic string) bool {
	o, err := m.completed()
	return err == nil && o.IsWorkingOff(topic)
}

// completed returns a copy of the latest observation that also has the records of the sources.
func (m *monitor) completed() (run.Observation, error) {
	o := m.latest
	o.Outputs = maps.Clone(o.Outputs)
	err := m.observer.complete(&o)
	return o, err
}
