package coordinator

import (
	"log/slog"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// Record is one record of a partition; a nil Value is a tombstone. It must not be changed
// after it has been returned in an [Outcome].
type Record struct{ Key, Value []byte }

// Position is where a record is stored, or will be stored if it is new.
type Position struct {
	Offset int64
	// ProducerID and ProducerEpoch identify the record's transaction; they are -1
	// outside of transactions.
	ProducerID    int64
	ProducerEpoch int16
}

// Shard is the state kept in one partition (CoordinatorShard). Its methods, and
// operations on it, are called one at a time.
type Shard interface {
	// Replay applies a record while the shard is loaded, and right after an operation
	// has returned it. It changes only state in the timeline. An error during loading is
	// logged and leaves the partition without a coordinator. An error after an operation
	// fails all operations of the same batch.
	Replay(at Position, r Record) error
	// ReplayMarker applies the end of a producer's transaction. Errors are treated as
	// Replay's.
	ReplayMarker(producerID int64, producerEpoch int16, commit bool) error
	// Loaded is called when the log has been replayed. From now on timers may be
	// scheduled. To write records, schedule an operation with no delay.
	Loaded()
	// Unloaded is called when the broker stops or no longer leads the partition. The
	// shard answers waiting clients with NOT_COORDINATOR. It is not used afterwards.
	Unloaded()
	// Changed is called with new cluster metadata while the shard is loaded.
	Changed(m *election.Image)
}

// Context is what a shard knows of its runtime. It may be used only within the shard's
// methods and operations.
type Context interface {
	// Partition is the number of the partition.
	Partition() int32
	// Now is the current time.
	Now() time.Time
	// Logger adds the partition to every line.
	Logger() *slog.Logger
	// Image is the newest metadata of the cluster.
	Image() *election.Image
	// Timeline holds all state that Replay changes.
	Timeline() *timeline.Registry
	// Schedule runs op as an operation of this shard after d (CoordinatorTimer). It
	// replaces a timer with the same key. Timers end with the shard. A failure of op, or
	// of committing its records, is logged.
	Schedule(key string, d time.Duration, op func() (Outcome, error))
	// ScheduleRetried is Schedule, but a failed op runs again after [RetryAfter], unless
	// its key has been scheduled or cancelled meanwhile.
	ScheduleRetried(key string, d time.Duration, op func() (Outcome, error))
	// Remind is Schedule for a function that only reads. It does not wait for earlier
	// writes, and so cannot fail with them.
	Remind(key string, d time.Duration, remind func())
	// Cancel removes a timer that has not run yet.
	Cancel(key string)
	// Scheduled reports whether there is a timer with the key.
	Scheduled(key string) bool
	// Until returns the time until a timer runs, or 0 if there is no such timer.
	Until(key string) time.Duration
}

// RetryAfter is the delay before a failed operation of a timer runs again.
const RetryAfter = 500 * time.Millisecond

// Outcome is the result of an operation.
type Outcome struct {
	// Records are applied by Replay at once, in order, and then appended in one batch:
	// all or none.
	Records []Record
	// Applied means that the operation has changed the state itself: its records are
	// appended but not replayed here.
	Applied bool
	// Splits allows more records than fit in one batch. They may then be committed in
	// part.
	Splits bool
	// Done, which may be nil, is called once, between operations of the shard
	// (CoordinatorResult's appendFuture). It gets nil when the records, and everything
	// written before them, are committed. Otherwise it gets the error for the client: if
	// the append failed, the state has been reverted; if the commit timed out
	// (COORDINATOR_NOT_AVAILABLE), the records stay.
	Done func(error)
}
