package judge

import (
	"maps"
	"slices"
)

// causesOfLoss returns the causes that fit the story of a missing record, the likeliest first. A few explain a loss by
// themselves. The others depend on the promise that was broken, and each needs its own evidence.
func (j *judge) causesOfLoss(s story) []Cause {
	switch {
	case j.beganBehind(s):
		return []Cause{ResetToEnd}
	case s.overwritten:
		return []Cause{Overtaken}
	case j.Accident.does(AbortsInput):
		return []Cause{Unknown}
	case j.usesTransactions() && !j.Accident.does(Kills, Stops, Rebalances, FailsHandler, AddsBadInput):
		return []Cause{IgnoredAbort}
	case len(s.places) > 1 && j.isRetryTopic(s.places[len(s.places)-1].Topic) && j.Restarts == 0:
		return []Cause{DroppedRetry}
	case j.isFromInput(s) && j.normal != nil && j.normal.Commits():
		return j.causesInGroup(s)
	case len(j.Calls) > 0:
		return j.causesOfCall(s)
	}
	return j.causesOfSender(s)
}

// candidates are causes, each with whether the history has its evidence.
type candidates []struct {
	cause Cause
	fits  bool
}

func (all candidates) fitting() (causes []Cause) {
	for _, c := range all {
		if c.fits && !slices.Contains(causes, c.cause) {
			causes = append(causes, c.cause)
		}
	}
	if len(causes) == 0 {
		return []Cause{Unknown}
	}
	return causes
}

// causesInGroup explains how an offset came to be committed past a record without output.
func (j *judge) causesInGroup(s story) []Cause {
	traced := len(s.places) > 0
	beforeFailure := j.sendMayHaveFailed(s) && s.precedes(Committed, Refused, Interrupted)
	if traced && (s.precedes(Committed, Noted) || beforeFailure) {
		return candidates{{EarlyCommit, true}, {CommitAfterError, beforeFailure}}.fitting() // The client may have timed out earlier.
	}
	afterFailure := j.handlerFails() || (traced && s.precedes(Refused, Committed))
	return candidates{
		{DroppedRetry, !traced && j.hasRetried()},
		{TakenForDone, s.wasSkipped() && !j.mayHaveCommittedFirst(s)},
		{Overwritten, slices.Contains(j.Accident.Causes, Overwritten)},
		{DroppedOnRevoke, j.Accident.does(Rebalances)},
		{SkippedOnError, j.outlivedHandler(s)},
		{CommitAfterError, j.sendMayHaveFailed(s)},
		{EarlyCommit, !afterFailure},
		{CommitOnStop, j.Accident.does(Stops)},
		{TakenForDone, s.wasSkipped() || (!traced && j.Accident.does(Kills))},
	}.fitting()
}

// causesOfCall explains how a call came to be without its output.
func (j *judge) causesOfCall(s story) []Cause {
	neverAccepted := s.followed && s.find(0, CallFailed) >= 0 && s.find(0, CallAccepted) < 0
	if neverAccepted || (s.endsWithFailedCall() && s.find(0, Sent) >= 0) {
		return []Cause{HalfDone}
	}
	outlivedError := j.sendMayHaveFailed(s) && j.Restarts == 0
	acceptedFirst := s.followed && s.precedes(CallAccepted, Refused, Interrupted)
	return candidates{
		{HalfDone, s.endsWithFailedCall()}, // Without a send, the failed attempts may not have reached the service.
		{SkippedOnError, j.outlivedHandler(s)},
		{AnswerAfterError, outlivedError && !acceptedFirst},
		{EarlyAnswer, !j.handlerFails()}, // The service may have responded long before the call has ended.
		{IgnoredError, outlivedError && acceptedFirst},
		{MarkedAsSent, j.Restarts > 0},
	}.fitting()
}

// causesOfSender explains a loss of a program that promises nothing to callers or to a group.
func (j *judge) causesOfSender(s story) []Cause {
	interrupted := j.Accident.does(Kills, Stops)
	switch {
	case j.outlivedHandler(s):
		return []Cause{SkippedOnError}
	case interrupted && j.Restarts == 0: // it has ended by itself first
		return []Cause{NoFlush}
	case j.Restarts > 0 && j.isFromInput(s):
		return candidates{{EarlyPosition, true}, {TakenForDone, s.wasIgnored()}}.fitting()
	case interrupted || j.exitedAt(s):
		return []Cause{MarkedAsSent}
	case j.sendMayHaveFailed(s) && (j.Accident.does(RefusesWrite) || j.wentOn(s)):
		return []Cause{IgnoredError}
	}
	mayLackFlush := j.End != Stopped && !j.wentOn(s) // A service has had time to flush.
	return candidates{{NeverStored, mayLackFlush || j.sendMayHaveFailed(s)}}.fitting()
}

// isFromInput reports whether an input record has caused the missing one, as far as is known.
func (j *judge) isFromInput(s story) bool {
	return len(s.places) > 0 || (s.work == "" && j.Input.Foreign > 0)
}

// sendMayHaveFailed also counts an outage, in which a send may never reach a broker, and then leaves no event.
func (j *judge) sendMayHaveFailed(s story) bool {
	sends := slices.ContainsFunc(slices.Collect(maps.Keys(j.Outputs)), func(name string) bool { return name != Results })
	inOutage := j.Accident.does(BreaksCluster, RefusesWrite) && (sends || s.output != Results)
	return inOutage || s.find(0, Refused) >= 0
}

func (j *judge) handlerFails() bool { return j.Accident.does(FailsHandler, AddsBadInput) }

// outlivedHandler reports whether the program has kept running after its handler had failed.
func (j *judge) outlivedHandler(s story) bool { return j.handlerFails() && !j.exitedAt(s) }

// exitedAt reports whether an instance has ended, and nothing shows that it had got past the story's record.
func (j *judge) exitedAt(s story) bool { return j.Restarts > 0 && !j.wentOn(s) }

// isRetryTopic reports whether the program reads a topic that has no records without faults.
func (j *judge) isRetryTopic(topic string) bool { return j.normal.Sources[topic].Records.Len() == 0 }

// hasRetried reports whether a retry topic has got any record.
func (j *judge) hasRetried() bool {
	for topic, s := range j.Sources {
		if s.Records.Len() > 0 && j.isRetryTopic(topic) {
			return true
		}
	}
	return false
}

// precedes reports whether the story has an event of one kind, and only later the first of some other kinds.
func (s story) precedes(kind EventKind, others ...EventKind) bool {
	i := s.find(0, kind)
	return 0 <= i && i < s.find(0, others...)
}

// endsWithFailedCall reports whether the story's call has failed since the accident, and no send has followed.
func (s story) endsWithFailedCall() bool {
	last := -1
	for i := s.find(s.find(0, Noted), CallFailed); i >= 0; i = s.find(i+1, CallFailed) {
		last = i
	}
	return last >= 0 && s.find(last, Sent) < 0
}

// wentOn reports whether the same instance has stored other records after the last send of an item. Then no flush was missing.
func (j *judge) wentOn(s story) bool {
	var last *Event
	for i := s.find(0, Sent); i >= 0; i = s.find(i+1, Sent) {
		last = &s.events[i]
	}
	return last != nil && slices.ContainsFunc(j.Events, func(e Event) bool {
		isAlike := e.Topic == last.Topic && e.Partition == last.Partition && e.Instance == last.Instance
		return e.Kind == Stored && isAlike && e.At > last.At && e.Records != last.Records
	})
}
