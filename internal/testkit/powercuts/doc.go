// Package powercuts tests what the manual promises of PowerOff, SlowSyncs and FailSync, and has no other code.
//
// A seed generates a history of sends, deletions, changes of flush.messages and flush.ms, disk faults and crashes
// (steps_test.go). It runs in virtual time, and ends with a power cut of all brokers (history_test.go). After each step,
// an oracle looks at the records of each broker, and concludes from the manual which syncs must have ended by
// then (oracle_test.go). It uses that to check six promises (promises_test.go).
//
// A seed fixes the steps, but not the order of goroutines, so repeat a failed one with -count. make datadir-faults runs 10,000 histories.
package powercuts
