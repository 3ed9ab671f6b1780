package auditor

import "github.com/minikafka/minikafka/server/audit"

// This file says what each finding means. It knows nothing of how the audit works: TestModel applies it to what has
// really happened in generated histories. Two kinds are not in it. No history may have a broken promise, and none has
// unavailable records, because each partition has a leader.

// fate is what has happened to a record that an application gave to its producer once.
type fate struct {
	// told is set if a broker has acknowledged it, or if it was sent with acks=0.
	told bool
	// ending is what the producer knows of its transaction.
	ending ending
	// copies counts it in the log, without aborted transactions and those that its producer has not committed.
	// A copy still counts after retention has deleted it, or compaction has replaced it.
	copies int
	// leaks counts its other copies that read_committed consumers get, because a commit marker follows them.
	leaks int64
	// leaked is set if the log still has a copy whose transaction was aborted, and a commit marker follows it.
	leaked bool
	// overtaken is set if its first copy is behind the first copy of a record that the application sent later.
	overtaken bool
	// expected is 1 if the test expects it, and otherwise 0.
	expected int
	// fetches is how often the consumer group was sent one and the same copy, even one that is gone.
	fetches int
	// passed is set if the group has committed an offset after a copy that it was never sent.
	passed bool
	// call is what the test has passed to Sent, with an id that only this record has.
	call call
}

type call int

const (
	noCall call = iota
	callSucceeded
	callFailed
)

type ending int

const (
	noTransaction ending = iota
	stillOpen
	commitSucceeded
	commitRefused
	abortRequested
)

var specification = map[audit.Kind]func(fate) bool{
	audit.Lost:          fate.isLost,
	audit.ReadThenLost:  fate.isReadThenLost,
	audit.Abandoned:     fate.isAbandoned,
	audit.UnknownStored: fate.isUnknownStored,
	audit.Duplicated:    fate.isDuplicated,
	audit.AbortedRead:   fate.isAbortedRead,
	audit.Reordered:     fate.isReordered,
	audit.Missing:       fate.isMissing,
	audit.Extra:         fate.isExtra,
	audit.Skipped:       fate.isSkipped,
	audit.Redelivered:   fate.isRedelivered,
}

// delivered reports whether the application may rely on the record.
func (f fate) delivered() bool {
	return f.ending == commitSucceeded || (f.ending == noTransaction && f.told)
}

// failed reports whether the application has got an error instead. Neither holds if it has not tried to commit.
func (f fate) failed() bool {
	return f.ending == commitRefused || (f.ending == noTransaction && !f.told)
}

func (f fate) isLost() bool { return f.delivered() && f.copies == 0 && f.fetches == 0 }

func (f fate) isReadThenLost() bool { return f.delivered() && f.copies == 0 && f.fetches > 0 }

func (f fate) isAbandoned() bool { return f.failed() && f.copies == 0 }

func (f fate) isUnknownStored() bool { return f.failed() && f.copies > 0 }

func (f fate) isDuplicated() bool { return f.copies > 1 }

func (f fate) isAbortedRead() bool { return f.leaked }

func (f fate) isReordered() bool { return f.overtaken }

func (f fate) isMissing() bool { return f.copies < f.expected }

func (f fate) isExtra() bool { return f.copies > f.expected }

func (f fate) isSkipped() bool { return f.passed }

func (f fate) isRedelivered() bool { return f.fetches > 1 }

// specificationWithSent replaces these kinds for a record with a call. Only the call and the log count then, and not what
// its producer was told. Lost also stands for ReadThenLost.
var specificationWithSent = map[audit.Kind]func(fate) bool{
	audit.Lost:          func(f fate) bool { return f.call == callSucceeded && f.readable() == 0 },
	audit.Duplicated:    func(f fate) bool { return f.readable() > 1 },
	audit.Reordered:     func(f fate) bool { return f.call == callSucceeded && f.readable() == 1 && f.overtaken },
	audit.Abandoned:     func(fate) bool { return false },
	audit.UnknownStored: func(fate) bool { return false },
}

// readable returns how often a read_committed consumer gets the record.
func (f fate) readable() int64 { return int64(f.copies) + f.leaks }
