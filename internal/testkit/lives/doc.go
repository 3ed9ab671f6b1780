// Package lives generates whole lives of a data directory. In each life, a cluster starts several times with
// other options, gets writes and faults, and is closed or killed. Some starts fail or are killed themselves.
// After each start, every partition must have a leader and all records that were acknowledged with acks=all.
//
// The clusters run in virtual time. A kill is a copy of the directory while all goroutines wait; the tests of
// internal/storage/datadir cover kills in the middle of a write. make datadir-faults runs 2,000 lives.
package lives
