package audit

import "github.com/minikafka/minikafka/internal/audit/basis"

// This file has everything that the package knows about each kind of finding. TestKindsAreComplete checks that
// a new kind is in all of its lists.

// Kind is what has happened to records.
type Kind string

// The kinds of findings, the worst first.
const (
	// BrokenPromise is what Kafka never does: a bug of the cluster.
	BrokenPromise Kind = "broken-promise"
	// ReadThenLost records were lost after a consumer had read them.
	ReadThenLost Kind = "read-then-lost"
	// Lost records were acknowledged, or sent with acks=0, and are not in the log. Records that
	// were deleted on purpose, by retention or compaction, are not lost.
	Lost Kind = "lost"
	// Abandoned records were refused or not answered, or their transaction was aborted though its
	// producer asked to commit it. They were not sent again, and are not in the log.
	Abandoned Kind = "abandoned"
	// Missing records were expected, and are not in the log. Lost and abandoned ones are among them.
	Missing Kind = "missing"
	// Duplicated records were sent once, and are in the log more than once.
	Duplicated Kind = "duplicated"
	// AbortedRead records were in a transaction that was aborted, but read_committed consumers get them. That happens
	// if the abort marker is lost, and the producer's next transaction commits.
	AbortedRead Kind = "aborted-read"
	// Extra records are in the log, and were not expected. The copies of duplicated ones are among them.
	Extra Kind = "extra"
	// Reordered records are in the log behind records that their producer sent later.
	Reordered Kind = "reordered"
	// Skipped records were never sent to a consumer group that has committed a later offset, or that has
	// begun again at the end of the log.
	Skipped Kind = "skipped"
	// UnknownStored records are in the log, but their producer was not told so.
	UnknownStored Kind = "unknown-stored"
	// Unavailable records are stored, but consumers cannot read them yet: only stopped brokers have them, or, in a topic
	// with calls of Sent or Expect, they are above the high watermark.
	Unavailable Kind = "unavailable"
	// Redelivered records were sent to a consumer group more than once. This is normal after
	// a rebalance.
	Redelivered Kind = "redelivered"
)

// Kinds are all kinds, the worst first.
func Kinds() []Kind {
	return []Kind{
		BrokenPromise, ReadThenLost, Lost, Abandoned, Missing, Duplicated, AbortedRead, Extra, Reordered, Skipped,
		UnknownStored, Unavailable, Redelivered,
	}
}

// kindTexts are the words for a kind: its title, what was done to the records, and what that means.
var kindTexts = map[Kind]struct{ title, done, meaning string }{
	BrokenPromise: {"Broken promise", "", "Kafka never does this. It is a bug in minikafka: please report it with this page."},
	ReadThenLost:  {"Read, then lost", "lost", "A consumer has read records that no longer exist."},
	Lost:          {"Lost", "lost", "The producer counts the records as stored, but they are gone."},
	Abandoned:     {"Abandoned", "abandoned", "The records were refused, were aborted or got no response, and are not in the log."},
	Duplicated:    {"Duplicated", "duplicated", "The records were sent once, but are in the log more than once."},
	AbortedRead:   {"Aborted, but readable", "readable though aborted", "The transaction was aborted, but read_committed consumers get its records."},
	Reordered:     {"Reordered", "reordered", "The records are in the log behind records that were sent later."},
	Missing:       {"Missing", "missing", "The records were expected, but are not in the log."},
	Extra:         {"Extra", "extra", "The records are in the log, but were not expected, or not so often."},
	Unavailable:   {"Unavailable", "unavailable", "The records are stored, but consumers cannot read them until more brokers are back."},
	Skipped:       {"Skipped", "skipped by a consumer group", "The group went on to a later offset, but never received the records."},
	UnknownStored: {"Stored without a response", "stored without a response", "The records are in the log, but their producer was not told so."},

	basis.FailedSend:      {"Send failed", "", "The send has returned an error. The audit cannot tell whether the records are in the log."},
	basis.FailedNotStored: {"Send failed, not stored", "", "The send has returned an error, and the records are not in the log."},
	basis.FailedButStored: {"Send failed, but stored", "", "The send has returned an error, but the records are in the log."},
}

// countedInSummary are the kinds whose numbers follow that of lost records in the first sentence of a report, in that order.
var countedInSummary = []Kind{Duplicated, AbortedRead, Reordered, Abandoned, Skipped, UnknownStored, Unavailable}
