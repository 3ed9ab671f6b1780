// Package basis has what the texts of an audit's report are made from.
//
// A user reads causes, remedies and notes as sentences. The auditor, the engines and explore need the facts behind those
// sentences, and must not get them by parsing the words. So the report and each finding of server/audit have a field Basis,
// whose types are [Report] and [Finding].
//
//   - An [Origin] identifies records across reports, so that a test on a shared cluster answers only for its own findings.
//   - A [Note] is an entry of a report's Limits, with the topic and the kinds of findings that it concerns.
//   - A [Remark] is a clause of a cause that a verdict depends on.
//   - The functions in text.go write the phrases that both the auditor and the report use.
//
// server/audit imports this package, so kinds of findings are plain strings here, and [Producer] is a copy.
package basis
