// Package adapter speaks with adapters: the small programs around a user's client that report-card and test-producer run.
//
// Both kinds of adapters report their results in the same way (output.go). [Producer] is that of test-producer. exit.go
// says why it has ended, and python.go lets Python show what it would otherwise hide.
//
// With the option Processes, a Go test is its own adapter. [TestProcess] starts the test binary again, and there the test
// becomes a [Child]. Besides calls, the two exchange the lines of message.go.
package adapter
