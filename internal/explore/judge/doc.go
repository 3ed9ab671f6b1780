// Package judge decides what a run of a program has lost or repeated.
//
// A record is lost if the program has promised it, and it is not there once everything has recovered. These are the
// promises:
//
//   - A broker's acknowledgement covers that record. The audit judges it (audited.go).
//   - A job that exits with 0 promises all its output (promises.go, like the next two).
//   - A call that is accepted promises what the same call has caused without faults. So do its rows (dual_write.go).
//   - A consumer that has passed an input record promises what that record has caused without faults.
//
// [Learn] finds out how to compare each output. For each, [Judge] asks package match which work is missing or repeated,
// and decides whether that is a mistake (lost.go, repeated.go). It explains a loss by the history of that record
// (story.go, causes.go). A difference that nothing explains is a [Doubt], and never a clean result.
//
// Markers do not show what a changed row or total means, and the judge does not guess. It asks for control runs, which
// have no fault but a changed input (control.go). The history names the records to withhold or repeat (suspects.go).
// If a control run ends with the same rows (search.go), its change is what has happened to the input (state.go).
//
// All this is a pure function of histories and controls. It asks no cluster and no clock, so a [Saved] run can be judged again.
package judge
