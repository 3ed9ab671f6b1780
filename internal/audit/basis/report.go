package basis

// Report is the basis of a report. F is the type of its findings, which this package cannot import.
// A report that was read from JSON has the zero Report.
type Report[F any] struct {
	// Origins are those of all findings, also of the ones that Sent has replaced.
	Origins Origins
	// FailedSends describe the ids for which Sent has only got errors. The text shows them, but they are no findings,
	// because the code under test has reported them.
	FailedSends []F
	// Notes are the entries of the report's Limits that the audit has added.
	Notes Notes
	// NeedsAllTopics is set if a rule has looked for records in other topics, so that none may be skipped.
	NeedsAllTopics bool

	// The remaining fields have the report's numbers by topic, so that it can be limited to some topics.

	// Totals is nil in a report that was read from JSON.
	Totals *Totals
	// Expected are the numbers of records that are meant to arrive.
	Expected map[string]int64
	// Expired has the topics in which records were older than retention.ms when they arrived.
	Expired map[string]bool
	// Sent counts the calls of Sent.
	Sent map[string]SendTotal
}

// The kinds of [Report.FailedSends] complete "the send ...". With FailedSend, it is unknown whether the record is in the log.
const (
	FailedSend      = "failed"
	FailedNotStored = "failed, and was not stored"
	FailedButStored = "failed, but was stored"
)

// Source is a topic and the identity of a producer that writes to it. The zero Producer stands for all that had no room.
type Source struct {
	Topic    string
	Producer Producer
}

// Producer has the fields of the Producer in server/audit, so that each converts to the other.
type Producer struct {
	ClientID      string
	Address       string
	Acks          int16
	ID            int64
	Idempotent    bool
	Transactional bool
	Library       string
}

// SendTotal counts the calls of Sent for one topic.
type SendTotal struct {
	Calls, Successes int64
	FirstError       string
}
