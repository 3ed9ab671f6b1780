package done

import (
	"testing"
	"time"
)

// step is the time between two snapshots.
const step = 100 * time.Millisecond

// defaultWaits are those of the default options, after a first run of 4 s.
var defaultWaits = Pace{QuietFor: DefaultQuiet, Outage: 3 * time.Second, Limit: time.Minute, FirstRun: 4 * time.Second}.Waits()

// silentFor returns the snapshot after a silence, in which the instance has not computed either.
func (s Snapshot) silentFor(d time.Duration) Snapshot {
	s.Begun = true
	s.Quiet = d
	s.Resting = d
	s.Age = d
	s.Observed = s.NeedsProgress(defaultWaits)
	return s
}

func TestSilenceAfterWhichAServiceIsDone(t *testing.T) {
	t.Parallel()
	const s = time.Second
	var (
		commits  = Program{Service: true, Consumes: true, TakesWork: true, CommitsAtWork: true}
		onStop   = Program{Service: true, Consumes: true, TakesWork: true, CommitsOnStop: true}
		happened = Workload{Happened: true}
		again    = Activity{Restarted: true}
		worked   = Progress{HasWork: true, HasOutput: true}
		partial  = Progress{HasWork: true, HasOutput: true, WorkingOff: true}
		slow     = Activity{LongestSilence: 10 * s}
		complete = Progress{HasWork: true, HasOutput: true, Complete: true}
	)
	after := func(h Program, p Progress) Snapshot {
		return Snapshot{Run: AccidentRun, Program: h, Workload: happened, Progress: p}
	}
	for name, c := range map[string]struct {
		Snapshot
		want time.Duration
	}{
		"first: all is committed":        {Snapshot{Progress: worked}, 2 * s},
		"first: a check sees more":       {Snapshot{Program: Program{HasCheck: true}, Progress: worked}, 6 * s},
		"first: a commit may come":       {Snapshot{Progress: Progress{HasWork: true, HasOutput: true, Uncommitted: true}}, 6 * s},
		"first: a transaction is open":   {Snapshot{Progress: Progress{HasWork: true, HasOutput: true, OpenTransaction: true}}, 6 * s},
		"first: a sink collects a batch": {Snapshot{Progress: Progress{HasWork: true, Uncommitted: true}}, 30 * s},
		"first: results are to come":     {Snapshot{Program: Program{HasResults: true}, Progress: Progress{HasWork: true}}, 30 * s},
		"first: nobody sees results":     {Snapshot{Progress: Progress{HasWork: true}}, 6 * s},
		"first: input is not fetched":    {Snapshot{Workload: Workload{InputLeft: true}}, 18 * s},
		"first: it may be a job":         {Snapshot{Progress: Progress{HasOutput: true}}, 18 * s},
		"first: it is called a service":  {Snapshot{Program: Program{Service: true}, Progress: Progress{HasOutput: true}}, 6 * s},
		"first: it is called a job":      {Snapshot{Program: Program{Job: true}, Progress: Progress{HasOutput: true}}, never},
		"first: the expected is there":   {Snapshot{Progress: Progress{HasOutput: true, SentExpected: true}}, 18 * s},
		"first: it has paused before":    {Snapshot{Activity: Activity{LongestSilence: 10 * s}, Progress: Progress{SentExpected: true}}, 20 * s},
		"first: more than expected":      {Snapshot{Progress: Progress{HasOutput: true, SentExpected: true, Surplus: true}}, 18 * s},
		"first: more for its work":       {Snapshot{Progress: Progress{HasWork: true, HasOutput: true, Surplus: true}}, 18 * s},
		"first: more by the clock":       {Snapshot{Activity: Activity{Ticking: true}, Progress: Progress{HasWork: true, HasOutput: true, Surplus: true}}, 2 * s},
		"first: a slow handler works":    {Snapshot{Activity: slow, Progress: partial}, 15 * s},
		"first: a slow handler is done":  {Snapshot{Activity: slow, Progress: worked}, 2 * s},
		"first: a call is left":          {Snapshot{Workload: Workload{CallsLeft: true}, Progress: worked}, never},

		"repeated: complete":           {Snapshot{Run: RepeatedRun, Program: commits, Progress: complete}, 1 * s},
		"repeated: incomplete":         {Snapshot{Run: RepeatedRun, Program: commits, Progress: worked}, 6 * s},
		"repeated: a batch is to come": {Snapshot{Run: RepeatedRun, Program: commits, Progress: Progress{HasOutput: true, Uncommitted: true}}, 30 * s},
		"repeated: input is left":      {Snapshot{Run: RepeatedRun, Program: commits, Workload: Workload{InputLeft: true}, Progress: complete}, never},

		"control: all is committed": {Snapshot{Run: ControlRun, Program: commits, Progress: worked}, 2 * s},
		"control: unread input":     {Snapshot{Run: ControlRun, Program: commits, Progress: Progress{HasOutput: true, Unread: true}}, never},

		"accident: complete":                {after(commits, complete), 1 * s},
		"accident: unread input":            {after(commits, Progress{Complete: true, Unread: true}), never},
		"accident: a client may retry":      {after(commits, worked), 12 * s},
		"accident: work is uncommitted":     {after(commits, Progress{Uncommitted: true}), never},
		"accident: a transaction is open":   {after(commits, Progress{OpenTransaction: true}), never},
		"accident: only a commit is left":   {after(commits, Progress{Complete: true, Uncommitted: true}), 12 * s},
		"accident: it commits at SIGTERM":   {after(onStop, Progress{Uncommitted: true}), 6 * s},
		"accident: not reached":             {Snapshot{Run: AccidentRun, Program: commits, Progress: worked}, 6 * s},
		"accident: a new consumer":          {Snapshot{Run: AccidentRun, Program: commits, Activity: again, Workload: happened}, 6 * s},
		"accident: a new relay":             {Snapshot{Run: AccidentRun, Program: Program{Service: true}, Activity: again, Workload: happened}, 10 * s},
		"accident: a job":                   {after(Program{Job: true, Consumes: true}, complete), never},
		"accident: a job without its input": {Snapshot{Run: AccidentRun, Program: Program{Job: true, Consumes: true, TakesWork: true}, Activity: again}, 6 * s},
	} {
		got := never
		for silence := time.Duration(0); silence < time.Minute && got == never; silence += step {
			if c.silentFor(silence).State(defaultWaits) == Finished {
				got = silence
			}
		}
		if got != c.want {
			t.Errorf("%s: done after %v, want %v", name, got, c.want)
		}
	}
}

func TestStateWithoutSilence(t *testing.T) {
	t.Parallel()
	const s = time.Second
	var (
		agent   = Program{Service: true, Endless: true}
		overdue = Activity{Begun: true, Overdue: true, Age: time.Minute, Sending: time.Minute}
		sends   = Progress{HasOutput: true}
		partial = Progress{HasWork: true, HasOutput: true, WorkingOff: true}
	)
	slowAndOverdue := func(silence time.Duration) Activity {
		return Activity{Begun: true, Overdue: true, LongestSilence: 10 * s, Quiet: silence, Resting: silence}
	}
	sending := func(d time.Duration) Activity { return Activity{Begun: true, Age: d + s, Sending: d} }
	for name, c := range map[string]struct {
		Snapshot
		want State
	}{
		"a server gets no calls":     {Snapshot{Activity: Activity{NeedsCaller: true, Resting: 12 * s}}, Idle},
		"a server is starting":       {Snapshot{Activity: Activity{NeedsCaller: true, Resting: 11 * s, Age: 50 * s}}, Working},
		"a program is slow to start": {Snapshot{Activity: Activity{Resting: 50 * s}}, Working},
		"a program never starts":     {Snapshot{Activity: Activity{Overdue: true}}, Late},
		"it computes":                {Snapshot{Activity: Activity{Begun: true, Quiet: 17 * s}}, Working},
		"it always computes":         {Snapshot{Activity: Activity{Begun: true, Quiet: 18 * s}}, Finished},
		"a long job":                 {Snapshot{Activity: sending(50 * s), Progress: sends}, Working},
		"an agent":                   {Snapshot{Activity: overdue, Progress: sends}, Endless},
		"an agent with --service":    {Snapshot{Program: Program{Service: true}, Activity: sending(18 * s), Progress: sends}, Endless},
		"an agent with --job":        {Snapshot{Program: Program{Job: true}, Activity: overdue, Progress: sends}, Late},
		"an agent with --expect":     {Snapshot{Program: Program{Expects: true}, Activity: sending(18 * s), Progress: Progress{SentExpected: true}}, Finished},
		"it may send too many":       {Snapshot{Program: Program{Expects: true}, Activity: sending(17 * s), Progress: Progress{SentExpected: true}}, Working},
		"an agent with --expect, later": {
			Snapshot{Run: RepeatedRun, Program: Program{Expects: true}, Activity: sending(6 * s), Progress: Progress{SentExpected: true}}, Finished,
		},
		"a consumer that never rests": {Snapshot{Activity: overdue, Progress: Progress{HasWork: true, HasOutput: true}}, Late},
		"an agent before the accident": {
			Snapshot{Run: AccidentRun, Program: agent, Activity: sending(30 * s), Progress: sends}, Working,
		},
		"an agent after the accident": {
			Snapshot{Run: AccidentRun, Program: agent, Activity: sending(6 * s), Workload: Workload{Happened: true}, Progress: sends}, Endless,
		},
		"an agent that has stopped sending": {
			Snapshot{Run: AccidentRun, Program: agent, Activity: Activity{Begun: true, Overdue: true, Quiet: time.Minute}, Workload: Workload{Happened: true}}, Late,
		},
		"overdue, while a result may come": {Snapshot{Activity: slowAndOverdue(14 * s), Progress: partial}, Working},
		"overdue, and no result has come":  {Snapshot{Activity: slowAndOverdue(15 * s), Progress: partial}, Finished},
		"overdue, and a result has come":   {Snapshot{Activity: slowAndOverdue(0), Progress: partial}, Late},
		"overdue in a control run":         {Snapshot{Run: ControlRun, Activity: slowAndOverdue(0), Progress: partial}, Finished},

		"overdue, with nothing left": {Snapshot{Run: AccidentRun, Activity: overdue, Progress: Progress{Complete: true}}, Finished},
		"overdue, with unread input": {Snapshot{Run: AccidentRun, Activity: overdue, Progress: Progress{Unread: true}}, Late},
	} {
		c.Observed = c.NeedsProgress(defaultWaits)
		if got := c.State(defaultWaits); got != c.want {
			t.Errorf("%s: state %d, want %d", name, got, c.want)
		}
	}
}

func TestReleaseOfTheLastWork(t *testing.T) {
	t.Parallel()
	var (
		last        = Workload{InputLeft: true, OnlyLastInput: true}
		idle        = Workload{InputLeft: true, OnlyLastInput: true, AwaitsIdle: true}
		commit      = Workload{InputLeft: true, OnlyLastInput: true, AwaitsFirstCommit: true}
		uncommitted = Progress{Uncommitted: true}
	)
	for name, c := range map[string]struct {
		Workload
		Progress
		silence time.Duration
		want    Release
	}{
		"it is working":             {last, Progress{}, 200 * time.Millisecond, ReleaseNothing},
		"it has read the rest":      {last, uncommitted, 300 * time.Millisecond, ReleaseCallAndInput},
		"it has not read the rest":  {last, Progress{Unread: true}, time.Minute, ReleaseCall},
		"its commit is to come":     {commit, uncommitted, 5 * time.Second, ReleaseCall},
		"its commit does not come":  {commit, uncommitted, 6 * time.Second, ReleaseCallAndInput},
		"it is idle":                {idle, Progress{}, time.Second, BeginAccident},
		"it is not idle yet":        {idle, uncommitted, time.Second, ReleaseNothing},
		"it is idle between calls":  {Workload{CallsLeft: true, OnlyLastCall: true, AwaitsIdle: true}, Progress{}, time.Second, BeginAccident},
		"it has further calls left": {Workload{CallsLeft: true, AwaitsIdle: true}, Progress{}, time.Second, ReleaseNothing},
	} {
		s := Snapshot{Run: AccidentRun, Workload: c.Workload, Progress: c.Progress}.silentFor(c.silence)
		if got := s.Release(defaultWaits); got != c.want {
			t.Errorf("%s: release %d, want %d", name, got, c.want)
		}
	}
}

func TestWaitsOutlastTheSilencesOfTheFirstRun(t *testing.T) {
	t.Parallel()
	w := Pace{QuietFor: DefaultQuiet, Limit: time.Minute, LongestSilence: 10 * time.Second}.Waits()
	if w.Quiet != 11*time.Second || w.Brief != time.Second {
		t.Errorf("the waits for a sink that flushes every 10 s are %+v", w)
	}
}
