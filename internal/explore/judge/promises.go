package judge

import "slices"

// promise says whether the output of an item must be there.
type promise int

const (
	excused   promise = iota // the program has reported a failure, or its next start would do the work
	promised                 // the output must be there
	undecided                // nothing shows whether the next start would do the work
)

// findPromiseOfRun returns what the program has promised about work that is no known input record.
func (j *judge) findPromiseOfRun() promise {
	switch {
	case j.End == TimedOut || j.unfinished(): // a hang is a finding by itself
		return excused
	case len(j.Calls) > 0: // The output of a failed call is not due. An accepted call holds however the service ends.
		return promised
	case j.normal != nil && j.Input.Foreign > 0:
		return j.promiseOfAllInput()
	}
	return j.promiseOfExit()
}

// promiseOfExit is that of a job, or of a service without work. A job that is killed starts over.
func (j *judge) promiseOfExit() promise {
	// An exit code does not take back a commit.
	hasCommitted := j.Restarts > 0 && j.normal != nil && j.normal.Commits()
	if j.End == Failed && !hasCommitted {
		return excused
	}
	return promised
}

// promiseOfInput is that of a consumer about one record of a topic. places are that record, and its copies in the topics
// that the program reads.
func (j *judge) promiseOfInput(topic string, places []Place) promise {
	isPassed := len(places) > 0 && !slices.ContainsFunc(places, j.isAhead)
	// Explore restarts a consumer that fails with work left, so this one is a job, or a test.
	failedAsJob := j.End == Failed && j.Restarts == 0 && len(j.Calls) == 0
	mayAwaitJoin := slices.ContainsFunc(j.topicsBehind(), func(other string) bool { return other != topic })
	keepsOwnOffsets := !j.normal.Commits() && len(j.Calls) == 0
	mayBeInHand := j.End == TimedOut && j.mayHangBefore(places)
	switch {
	case mayBeInHand || failedAsJob || mayAwaitJoin:
		return excused
	case isPassed:
		return promised
	case j.unfinished() || j.End == Failed:
		return excused
	case keepsOwnOffsets && len(places) > 0 && j.hasGoneOn(places[0]):
		return promised
	}
	return undecided
}

// promiseOfAllInput is like promiseOfInput, for output that no single input record explains.
func (j *judge) promiseOfAllInput() promise {
	if j.promiseOfExit() == excused || j.normal.Commits() {
		return j.promiseOfExit()
	}
	for topic, s := range j.Sources {
		for _, r := range s.Records.All() {
			p := Place{topic, r.Partition, r.Offset}
			if !s.Lookup && j.isAhead(p) && !j.hasGoneOn(p) {
				return undecided
			}
		}
	}
	return promised
}

// isAhead reports whether the program would get a record at its next start.
func (j *judge) isAhead(p Place) bool { return p.Offset >= j.Sources[p.Topic].Passed[p.Partition] }

// hasGoneOn reports whether a consumer that commits no offsets is done with a record. A share group has no positions.
func (j *judge) hasGoneOn(p Place) bool {
	return j.End == Succeeded || j.count("ShareGroupHeartbeat") > 0 || p.Offset < j.Sources[p.Topic].LeftBehind[p.Partition]
}

func (j *judge) unfinished() bool { return j.normal != nil && j.normal.LeavesInput(j.History) }

// findTopicsBehind returns the topics in which the program has left more input than without faults.
func (j *judge) findTopicsBehind() (topics []string) {
	for name, s := range j.Sources {
		if j.unfinished() && s.unpassed() > j.normal.Sources[name].unpassed() {
			topics = append(topics, name)
		}
	}
	return topics
}

// owesSameOutput reports whether the program has taken on all its work, and done it only once.
func (j *judge) owesSameOutput() bool {
	return j.AllAccepted() && !j.startedOver() && j.promiseOfRun() != excused
}

// startedOver reports whether a program without input has done its work again after a restart.
func (j *judge) startedOver() bool { return j.Restarts > 0 && j.normal.Work() == 0 }
