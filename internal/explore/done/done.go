// Package done decides when an instance of a command has finished, and when it gets the work that was held back.
//
// A job says that it is done by exiting. A service is done when it has no lag, no call under way, no open transaction,
// and all the output that it had without faults. Where one of these is unknown or missing, the rules wait until the
// service has been silent for a while. How long depends on what it may still be doing: collecting a batch, waiting to
// retry, or starting. [Waits] has these durations.
//
// The last input and the last call are held back until the service has done the rest, so that they show whether it still
// works after its accident. [Snapshot.Release] says when they are due.
//
// The rules are pure functions of a [Snapshot]. They ask no cluster and no clock; package supervisor takes the snapshots.
package done

import "time"

// DefaultQuiet is the default of --quiet-for. It is longer than the interval at which clients commit by themselves.
const DefaultQuiet = 6 * time.Second

// never is the silence that a program needs while it still has work.
const never = time.Duration(1<<63 - 1)

// Waits are the durations of the rules.
type Waits struct {
	// Settle is the silence after which the program may have finished the work in hand.
	Settle time.Duration
	// Brief is the silence after which a program is done that has nothing left to do.
	Brief time.Duration
	// Unproven replaces Brief in the first run, where nothing says how much output is to come.
	Unproven time.Duration
	// Quiet is --quiet-for, or more if the program has worked again after such a silence in its first run.
	Quiet time.Duration
	// Pause is the time for a program to start, and for a job to take its next step.
	Pause time.Duration
	// Flush is the time for a sink to write a batch, without faults.
	Flush time.Duration
	// Retry is the time for a client to try again. The longer the outage was, the longer it waits.
	Retry time.Duration
	// Restart is the time for a new instance to do its work, if nothing shows when it is ready.
	Restart time.Duration
	// Unasked is the time for which a server may wait for its first request.
	Unasked time.Duration
}

// Pace is what the waits of a run follow from.
type Pace struct {
	QuietFor, Outage, Limit time.Duration
	// FirstRun is the duration of the first run, and LongestSilence the longest one after which it went on with its work.
	FirstRun, LongestSilence time.Duration
}

// Waits returns the durations of the rules.
func (p Pace) Waits() Waits {
	brief := p.QuietFor / 6
	quiet := max(p.QuietFor, p.LongestSilence+brief)
	return Waits{
		Settle:   p.QuietFor / 20,
		Brief:    brief,
		Unproven: 2 * brief,
		Quiet:    quiet,
		Pause:    3 * p.QuietFor,
		Flush:    max(quiet, min(5*p.QuietFor, p.Limit/2)),
		Retry:    quiet + 2*p.Outage,
		Restart:  quiet + p.FirstRun,
		Unasked:  2 * max(p.QuietFor, DefaultQuiet),
	}
}

// Run says which kind of run a snapshot is of.
type Run int

// The kinds of runs.
const (
	FirstRun    Run = iota // nothing is known about the program yet
	RepeatedRun            // a further run without faults
	ControlRun             // a run without faults whose input is changed, so that nothing says what its output will be
	AccidentRun
)

// Snapshot is what is known about an instance at one time.
type Snapshot struct {
	Run Run
	// Patient is set if missing output is awaited until the time limit.
	Patient bool
	Program
	Activity
	Workload
	// Observed is set if the cluster and --results have just been asked. Otherwise Progress is zero.
	Observed bool
	Progress
}

// Program is what the user has said about the program, and what its first run has shown.
type Program struct {
	// Job is set if the program ends by itself, and Service if it does not. In the first run, both may be false.
	Job, Service bool
	// Endless is set if it takes no work, and never stops sending.
	Endless bool
	// Consumes is set if it fetches, and TakesWork if it gets input or calls.
	Consumes, TakesWork bool
	// CommitsOnStop is set if it commits only when it gets SIGTERM, and CommitsAtWork if it does so earlier.
	CommitsOnStop, CommitsAtWork bool
	// The user has given --expect, --results or --check.
	Expects, HasResults, HasCheck bool
}

// Activity is what the instance has been doing.
type Activity struct {
	Age       time.Duration
	Overdue   bool
	Restarted bool // it is not the first instance of its run
	// Begun is set if it has shown any progress. Quiet is the time since the last progress.
	Begun bool
	Quiet time.Duration
	// LongestSilence is the longest after which it went on with its work.
	LongestSilence time.Duration
	// Resting is the time since it last used the processor for more than waiting.
	Resting time.Duration
	// Ticking is set if a topic still gets records, long after all other work has ended.
	Ticking bool
	// Sending is the time since its first record. After an accident, only later records count.
	Sending time.Duration
	// NeedsCaller is set if it listens on a port or looks for a group, and the options give it no work.
	NeedsCaller bool
}

// Workload is the state of the input, the calls and the accident.
type Workload struct {
	// InputLeft is set if some input is not written yet, and OnlyLastInput if that is just the last records.
	InputLeft, OnlyLastInput bool
	// CallsLeft is set if some call is not answered yet, and OnlyLastCall if the last one waits to be released.
	CallsLeft, OnlyLastCall bool
	Happened                bool
	// AwaitsIdle is set if the accident begins when the program is idle, and AwaitsFirstCommit if at its first commit.
	AwaitsIdle, AwaitsFirstCommit bool
}

// Progress is how far the work has come.
type Progress struct {
	// HasWork is set if the program has got input or calls, and HasOutput if something shows what it has done.
	HasWork, HasOutput bool
	// Unread, Uncommitted and OpenTransaction are set if more is left than at the end of the first run.
	Unread, Uncommitted, OpenTransaction bool
	// Complete is set if no output of the first run is missing, or the missing records are known to be lost.
	Complete bool
	// WorkingOff is set if an output has the results of only some of the work, and has grown lately. It is known only
	// if [Snapshot.MayBeSlow].
	WorkingOff bool
	// SentExpected is set if all has arrived that the user expects, and Surplus if more has.
	SentExpected, Surplus bool
}

// State is how far an instance has come.
type State int

// The states of an instance.
const (
	Working  State = iota
	Finished       // a service has done all that it will do
	Endless        // it will never be done, and has been watched for long enough
	Idle           // it waits for work that never comes
	Late           // it has reached its time limit
)

// State decides what becomes of the instance.
func (s Snapshot) State(w Waits) State {
	// After a restart, even a job may wait forever: it does not get again what it has committed.
	mayWait := !s.Job || (s.Restarted && s.Consumes)
	mayBeDone := mayWait && s.Begun && !s.CallsLeft && s.Observed
	switch {
	case mayWait && s.lacksWork(w):
		return Idle
	case mayBeDone && s.isDone(w):
		if s.awaitsNextResult() {
			return Working // This also holds after the time limit, so that the wait alone makes no instance late.
		}
		return Finished
	case mayBeDone && s.isEndless(w):
		return Endless
	case s.Overdue:
		return Late
	}
	return Working
}

// NeedsProgress reports whether a decision may depend on the progress, which is expensive to observe.
func (s Snapshot) NeedsProgress(w Waits) bool {
	mayNeverRest := s.Expects || s.Endless || (s.Run == FirstRun && s.Service)
	hasRunLong := mayNeverRest && s.Age > w.Quiet
	mayBeDone := !s.CallsLeft && (s.Overdue || s.Ticking || hasRunLong || s.Quiet >= w.Settle)
	mayGetLast := s.OnlyLastInput && s.Quiet >= w.Settle
	return s.Begun && (mayBeDone || mayGetLast)
}

// silence is for how long the instance has been quiet. While it computes, or waits for a busy machine, time passes
// more slowly.
func (s Snapshot) silence() time.Duration {
	const slowdown = 3
	return max(min(s.Quiet, s.Resting), s.Quiet/slowdown)
}

// lacksWork reports whether a program that has shown no work in its first run has long been ready for some.
func (s Snapshot) lacksWork(w Waits) bool {
	return s.Run == FirstRun && !s.Begun && s.NeedsCaller && s.Resting >= w.Unasked
}

func (s Snapshot) isDone(w Waits) bool {
	switch {
	case s.mayExceedExpected():
		return s.Rests(w) || s.keepsSending(w)
	case s.hasSentExpected() && s.Age > w.Quiet:
		return true
	case s.Endless:
		return false
	case s.Run == FirstRun:
		return s.silence() >= s.silenceInFirstRun(w)
	case s.Overdue:
		return s.silenceInLaterRun(w) != never
	case s.Patient && !s.Complete:
		return false
	}
	return s.silence() >= s.silenceInLaterRun(w)
}

// MayBeSlow reports whether the instance has gone on with its work after a long silence, in a run whose output is not known yet.
func (s Snapshot) MayBeSlow(w Waits) bool {
	return (s.Run == FirstRun || s.Run == ControlRun) && s.LongestSilence > w.Brief
}

// awaitsNextResult reports whether a slow handler may be at its next record. Its client may have committed that already.
func (s Snapshot) awaitsNextResult() bool {
	// An overdue control run is done without any silence, so this wait would leave it no time limit.
	mayWait := s.Run == FirstRun || !s.Overdue
	return mayWait && s.WorkingOff && s.silence() < s.LongestSilence*3/2
}

// isEndless reports whether a program that takes no work and keeps sending has shown all that it can.
func (s Snapshot) isEndless(w Waits) bool {
	switch {
	case s.Run == FirstRun:
		// Only the time limit or the user can rule out a long job.
		isNoJob := s.Overdue || s.Service
		return isNoJob && s.Sending >= w.Pause && !s.HasWork && !s.InputLeft && !s.Expects
	case !s.Endless:
		return false
	case s.Run == AccidentRun && !s.Happened:
		return s.Overdue
	}
	return s.Sending >= w.Quiet
}

// hasSentExpected reports whether a program that takes no work has sent all that the user expects.
func (s Snapshot) hasSentExpected() bool { return s.SentExpected && !s.HasWork && !s.OpenTransaction }

// mayExceedExpected reports whether the first run must show what the user has meant by the expected records: all that the
// program sends, or the point at which to stop one that keeps sending.
func (s Snapshot) mayExceedExpected() bool {
	hasSurplus := s.HasWork && s.Surplus && !s.InputLeft && !s.OpenTransaction
	return s.Run == FirstRun && (s.hasSentExpected() || hasSurplus)
}

// Rests reports whether the instance has been silent for so long that it will send no more than it has.
func (s Snapshot) Rests(w Waits) bool { return s.silence() >= max(w.Pause, 2*s.LongestSilence) }

// keepsSending reports whether a program still sends long after its work, or after its first record if it takes no work.
func (s Snapshot) keepsSending(w Waits) bool {
	if s.HasWork {
		return (s.Ticking || s.Overdue) && s.silence() >= s.silenceInFirstRun(w)
	}
	return s.Overdue || s.Sending-s.Quiet >= w.Pause
}

// silenceInFirstRun returns the silence after which the first run is done.
func (s Snapshot) silenceInFirstRun(w Waits) time.Duration {
	mayCollectBatch := s.HasWork && !s.HasOutput && (s.Uncommitted || s.HasResults)
	switch {
	case s.InputLeft:
		return w.Pause // it may still be starting
	case mayCollectBatch:
		return w.Flush
	case s.OpenTransaction:
		return w.Quiet
	case !s.HasWork && s.HasOutput && !s.Service:
		return w.Pause // it may be a job
	case s.HasWork && s.HasOutput && !s.Uncommitted && !s.HasCheck:
		return w.Unproven
	}
	return w.Quiet
}

// silenceInLaterRun returns the silence after which a later run is done.
func (s Snapshot) silenceInLaterRun(w Waits) time.Duration {
	switch {
	case s.InputLeft || s.Unread:
		return never
	case s.Run == AccidentRun:
		return s.silenceAfterAccident(w)
	case s.Run == ControlRun:
		return s.silenceInFirstRun(w)
	case s.Complete && !s.OpenTransaction && !s.HasCheck:
		return w.Brief
	case !s.Complete && s.CommitsAtWork && s.Uncommitted:
		return w.Flush // it still collects the records that it has flushed in the first run
	}
	return w.Quiet
}

// silenceAfterAccident returns the silence after which a program is done that has read all its input.
func (s Snapshot) silenceAfterAccident(w Waits) time.Duration {
	finished := s.Complete && !s.owesCommit()
	switch {
	case s.owesCommit() && !s.Complete:
		return never
	case finished && !s.HasCheck && !s.CommitsOnStop:
		return w.Brief
	case !finished && s.Restarted && !s.TakesWork:
		return w.Restart
	case finished || s.CommitsOnStop || s.Restarted || !s.Happened:
		return w.Quiet
	}
	return w.Retry
}

// owesCommit reports whether offsets or a transaction are open that the program commits without faults.
func (s Snapshot) owesCommit() bool { return (s.CommitsAtWork && s.Uncommitted) || s.OpenTransaction }

// Release is what the program gets of the work that was kept until it has done the rest.
type Release int

// The releases.
const (
	ReleaseNothing Release = iota
	ReleaseCall
	ReleaseCallAndInput
	BeginAccident // which releases the work itself, or is followed by a release
)

// Release decides whether the last work is due. It shows whether the program still works after the accident.
func (s Snapshot) Release(w Waits) Release {
	if !s.Begun || s.Quiet < w.Settle {
		return ReleaseNothing
	}
	hasRead := s.OnlyLastInput && s.Observed && !s.Unread
	hasFinished := hasRead && (!s.Uncommitted || s.silence() >= w.Quiet)
	switch {
	case s.AwaitsIdle && (hasFinished || (s.OnlyLastCall && !s.InputLeft)):
		return BeginAccident
	case s.AwaitsIdle:
		return ReleaseNothing
	// Without this wait, a first commit that comes by the clock would meet its accident when no work is left.
	case hasFinished || (hasRead && !s.AwaitsFirstCommit):
		return ReleaseCallAndInput
	}
	return ReleaseCall
}
