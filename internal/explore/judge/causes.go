package judge

import (
	"maps"
	"slices"
)

// causesOfLoss returns the causes that fit the story of a missing record, the likeliest first.
func (j *judge) causesOfLoss(s story) []Cause {
	causes := slices.DeleteFunc(j.usualCauses(s), func(c Cause) bool { return j.contradicts(s, c) })
	if len(causes) == 0 {
		return []Cause{Unknown}
	}
	return causes
}

// contradicts reports whether the history rules out what the advice for a cause says.
func (j *judge) contradicts(s story, c Cause) bool {
	// A send that fails in an outage may never reach a broker, and then leaves no event.
	sends := slices.ContainsFunc(slices.Collect(maps.Keys(j.Outputs)), func(name string) bool { return name != Results })
	inOutage := j.Accident.does(BreaksCluster, RefusesWrite) && (sends || s.output != Results)
	sendMayHaveFailed := inOutage || s.find(0, Refused, Interrupted) >= 0
	exitedByItself := j.Restarts > 0 && !j.Accident.does(Kills, Stops) && !j.wentOn(s)
	switch c {
	case CommitAfterError, AnswerAfterError:
		return !sendMayHaveFailed
	case IgnoredError:
		return !sendMayHaveFailed || exitedByItself
	case NeverStored: // A service has had time to flush.
		return exitedByItself || (j.End == Stopped && !sendMayHaveFailed)
	case SkippedOnError:
		return exitedByItself
	default:
		return false
	}
}

// usualCauses returns the causes of a loss for this kind of program, accident and story.
func (j *judge) usualCauses(s story) []Cause {
	consumes := len(s.places) > 0 || (s.work == "" && j.Input.Foreign > 0)
	switch {
	case j.beganBehind(s):
		return []Cause{ResetToEnd}
	case s.overwritten:
		return []Cause{Overtaken}
	case j.Accident.does(AbortsInput):
		return nil
	case j.usesTransactions() && !j.Accident.does(Kills, Stops, Rebalances, FailsHandler, AddsBadInput):
		return []Cause{IgnoredAbort}
	case len(s.places) > 1 && j.isRetryTopic(s.places[len(s.places)-1].Topic) && j.Restarts == 0:
		return []Cause{DroppedRetry}
	case consumes && j.normal != nil && j.normal.Commits():
		return j.causesInGroup(s)
	}
	return j.causesWithoutGroup(s, consumes)
}

// causesWithoutGroup explains a loss in which no committed offset has a part.
func (j *judge) causesWithoutGroup(s story, consumes bool) []Cause {
	switch {
	case s.failedCall() >= 0:
		return j.causesOfRepeatedCall(s)
	case j.Accident.does(FailsHandler, AddsBadInput):
		return []Cause{SkippedOnError}
	case len(j.Calls) > 0:
		return j.causesOfCall(s)
	}
	return j.causesOfSender(s, consumes)
}

// isRetryTopic reports whether the program reads a topic that has no records without faults.
func (j *judge) isRetryTopic(topic string) bool { return j.normal.Sources[topic].Records.Len() == 0 }

// causesInGroup explains how an offset came to be committed past a record without output.
func (j *judge) causesInGroup(s story) []Cause {
	if len(s.places) == 0 {
		return j.causesWithoutInput()
	}
	commit := s.find(0, Committed)
	onset := s.find(0, Noted)
	refusal := s.find(0, Refused)
	failure := s.find(0, Refused, Interrupted)
	switch {
	case j.Accident.does(BreaksCluster, RefusesWrite) && commit >= 0 && commit < failure:
		return []Cause{EarlyCommit, CommitAfterError}
	case commit >= 0 && commit < onset:
		return []Cause{EarlyCommit}
	case s.wasSkipped() && j.mayHaveCommittedFirst(s):
		return append(j.causesByEffect(), TakenForDone)
	case s.wasSkipped():
		return append([]Cause{TakenForDone}, j.causesByEffect()...)
	case 0 <= refusal && refusal < commit:
		return []Cause{CommitAfterError}
	}
	return j.causesByEffect()
}

// causesWithoutInput lists what may have happened to an input record that nothing links with the missing output.
func (j *judge) causesWithoutInput() []Cause {
	causes := j.causesByEffect()
	if j.Accident.does(Kills) {
		causes = append(causes, TakenForDone)
	}
	for topic, s := range j.Sources {
		if s.Records.Len() > 0 && j.isRetryTopic(topic) {
			return append([]Cause{DroppedRetry}, causes...)
		}
	}
	return causes
}

// causesByEffect returns what may make a group pass a record after the accident has begun.
func (j *judge) causesByEffect() []Cause {
	switch a := j.Accident; {
	case len(a.Causes) > 0:
		return slices.Clone(a.Causes)
	case a.does(Rebalances):
		return []Cause{DroppedOnRevoke, EarlyCommit}
	case a.does(Stops):
		return []Cause{EarlyCommit, CommitOnStop}
	case a.does(Kills):
		return []Cause{EarlyCommit}
	case a.does(FailsHandler, AddsBadInput):
		return []Cause{SkippedOnError}
	}
	return []Cause{CommitAfterError, EarlyCommit}
}

// failedCall returns the index of the last failure of the story's call since the accident, or -1 if a send has followed it.
func (s story) failedCall() int {
	last := -1
	for i := s.find(s.find(0, Noted), CallFailed); i >= 0; i = s.find(i+1, CallFailed) {
		last = i
	}
	if s.find(last, Sent) >= 0 {
		return -1
	}
	return last
}

// causesOfRepeatedCall explains how a call that had failed came to be accepted without a send. If there was none before
// either, the first attempts may not have reached the service.
func (j *judge) causesOfRepeatedCall(s story) []Cause {
	switch {
	case s.find(0, Sent) >= 0:
		return []Cause{HalfDone}
	case j.Accident.does(FailsHandler):
		return []Cause{HalfDone, SkippedOnError}
	}
	return append([]Cause{HalfDone}, j.causesOfCall(s)...)
}

// causesOfCall explains how a call came to be accepted without its output.
func (j *judge) causesOfCall(s story) []Cause {
	accepted := s.find(0, CallAccepted)
	failure := s.find(0, Refused, Interrupted)
	switch {
	case j.Restarts > 0:
		return []Cause{EarlyAnswer, MarkedAsSent}
	case s.followed && 0 <= accepted && accepted < failure:
		return []Cause{EarlyAnswer, IgnoredError}
	}
	// The call has ended after the failure, but the service may have responded before it.
	return []Cause{AnswerAfterError, EarlyAnswer}
}

// causesOfSender explains a loss of a program that promises nothing to callers or to a group.
func (j *judge) causesOfSender(s story, consumes bool) []Cause {
	ended := j.Accident.does(Kills, Stops)
	switch {
	case ended && j.Restarts == 0: // it has ended by itself first
		return []Cause{NoFlush}
	case j.Restarts > 0 && s.wasIgnored():
		return []Cause{EarlyPosition, TakenForDone}
	case j.Restarts > 0 && consumes:
		return []Cause{EarlyPosition}
	case j.Restarts > 0 && (ended || !j.wentOn(s)):
		return []Cause{MarkedAsSent}
	case j.Accident.does(RefusesWrite) || j.wentOn(s):
		return []Cause{IgnoredError}
	}
	return []Cause{NeverStored}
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
