// Package log is the part of minikafka's implementation that stores the partition logs of one broker in one
// bbolt file.
//
// It knows record batches (magic 2), offsets, leader epochs and producer state. It
// knows nothing of networks, raft or time: callers pass in the time and decide who
// leads. Its only goroutine erases deleted logs, and runs only while there are any.
//
// # The file
//
// A [DB] has a bucket of entries for each partition. A key is the entry's index,
// big-endian. A value is a header of 74 bytes (kind, term, offsets, timestamps, sizes)
// and the batch exactly as it is served. A batch of 4000 bytes or more has a bucket
// instead of a value, so that its pages are written only once.
//
// From the log start on, indexes have no gaps. Trimmed entries stay in the bucket until
// they are erased, which does not happen in order.
//
// Offsets grow with the index, so an offset is found by binary search over the keys,
// and a time by the header's "largest so far". The other buckets are:
//   - state: log start, term, high watermark, leader epochs, producer snapshots,
//     aborted transactions, and the broker's own values;
//   - undo: what is needed to go back to the last sync;
//   - trash: logs that were deleted or reset, until they are erased;
//   - meta: the format, and the number of the last commit.
//
// Logs, state and undo have checksums: change them only through the package boltfile.
// [Inspect] verifies them.
//
// # Writing
//
// Changes of all partitions share transactions (group commit). A caller that finds the
// writer idle commits at once. Callers that arrive during a commit wait, and one of
// them commits for all. A change that fails does not affect the others, which are
// repeated without it. Large truncations and erasing run in small steps behind appends.
//
// # Durability
//
// As in Kafka, nothing is synced by default until [DB.Sync] or [DB.Close]. Written data
// survives [DB.Crash], the death of the process. [DB.PowerOff] takes the file back to
// the last sync, truncations, deletions and compactions included. With
// Options.SyncEveryAppend each commit is synced. A real power cut may damage the file,
// unless that option is set or Options.Commits asks for safe commits.
//
// A file of 1 MiB or more needs the pages of deleted records, so it makes deletions durable
// at once. PowerOff still loses the appends since the last sync, except in a compacted log
// that has deleted synced records since: their newer values must stay, so it was synced.
// A log that truncates synced records, and then deletes some, keeps those that replaced the truncated ones.
//
// With Options.Temporary the latest appends are committed later. They survive Crash, but not
// a process that is really killed. If their commit fails, every further use of the file fails.
//
// # Caveats
//
// The file does not shrink, but the pages of deleted records are used again. A lookup
// by time may have to walk the log after its start was trimmed or when timestamps are
// not in order. The log has no segment files; see [Retention].
package log
