package auditor

import "github.com/minikafka/minikafka/internal/audit/resend"

// bounds limit what a ledger remembers. They are a value, so that tests can reach each of them in a short
// history (journal_twin.go). docs/reference/AUDIT.md says what happens beyond them.
type bounds struct {
	// recentBytes are for whole batches. When they are used up, half of them are settled.
	recentBytes int
	// watchedBytes are for the hashes of acknowledged records that their client may still resend.
	watchedBytes int
	// keptBytes are for the hashes of the records that findings depend on.
	keptBytes int
	// textBytes are for the keys and values of those records. A report can add twice as much.
	textBytes int
	// ranges is how many ranges of acknowledged offsets all partitions get before their older ones are merged.
	ranges int
	// producers is how many client ids, transactional ids and producer epochs are remembered while they are not in use.
	// The library of a client id is forgotten with it.
	producers int
	// transactional is how many batches of transactions can be compared with their markers.
	transactional int
	// deleted is how many partitions of deleted topics stay. Of older ones, only the findings remain.
	deleted int
}

var defaultBounds = bounds{
	recentBytes: 32 << 20, watchedBytes: 16 << 20, keptBytes: 32 << 20, textBytes: 8 << 20,
	ranges: 1 << 16, producers: 1 << 14, transactional: 1 << 15, deleted: 1 << 8,
}

// What things cost in memory, roughly.
const (
	attemptBytes = 576 // without its records
	recordBytes  = 32  // the hash of a record
	tracingBytes = 96  // a record while it is traced
	textOverhead = 96  // of a key and a value
)

// Further limits. Beyond totalsKept, further producers are only in the sum. Beyond closedKept, records that are expected in an
// older deleted topic count as missing.
const (
	maxRetryBackoff = resend.MaxRetryBackoff
	// watchedFor is how long an acknowledged batch may be resent.
	watchedFor      = 2 * maxRetryBackoff
	totalsKept      = 1 << 16 // of a producer in a topic
	closedKept      = 1 << 16 // names and ids of deleted topics
	unknownKept     = 1 << 12 // partitions that do not exist
	groupsKept      = 1 << 10 // of each partition
	committersKept  = 1 << 14
	untracedKept    = 1 << 18
	eventsKept      = 1 << 12
	recordsShown    = 5   // of each finding
	shownBytes      = 200 // of each key and value
	maxDecodedBytes = 64 << 20
)
