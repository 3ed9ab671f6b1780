// Package explanations tests that the audit's sentences are true, and that its fixes prevent losses. It has no other code.
//
// A seed generates a history of crashes, shutdowns, pauses, cuts, power cuts, elections and sends (steps_test.go), which runs
// in virtual time (history_test.go). The facts come from the steps, the controller's metadata, the replicas' logs and the
// client's responses, and never from the audit (facts_test.go). Each claim in a finding and in the timeline is compared with
// them (claims_test.go). If records are lost, the history is played again with the fix (replay_test.go).
// cases_test.go has rare histories.
//
// A seed fixes the steps, but not the order of goroutines, so repeat a failed one with -count. make audit-histories runs 10,000 histories.
package explanations
