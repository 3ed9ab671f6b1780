// Package recovery has the tests of docs/RECOVERY.md, and runs them on correct and faulty producers. A plain go test does so
// for Go, in virtual time. `.ci/packages recovery` does so for all four languages, in real time.
package recovery
