// Package auditor finds out which records were lost, duplicated or reordered, what caused it,
// and which setting prevents it. It knows no brokers: all it needs are requests, responses and
// changes of leaders, so it also works in a proxy.
//
// Its result is an [audit.Report], which users read.
//
// # The files
//
// The first word of a file's name is its group.
//
//   - ledger notes what happens while clients work: acknowledged offsets, transactions, commits, and the clients' reasons to retry.
//     Brokers and the proxy call it. It adds attempts to journal. It calls judge to mark a topic as changed, to judge a deleted topic
//     before it is forgotten, and for the rules that stand beside the facts that they read, as in ledger_groups.go.
//   - journal keeps the attempts within a bounded memory, and may read the ledger. It calls judge only for what it is about
//     to forget or has forgotten (journal_settle.go, journal_forgotten.go), and to compare two ledgers (journal_twin.go).
//   - judge turns a copy of what ledger and journal know into findings, with their causes and remedies. It may call both.
//   - sent compares the calls of Sent with the logs, and corrects the findings of judge. It may call all other groups, but has
//     only two callers: ledger.go reports how far a topic has come, and judge.go starts the comparison as the last step of a report.
//   - report adds notes to a report, and has small functions on its types. It calls no other group, and all may call it.
//
// So a new fact about requests belongs in ledger, a new rule in judge, and new text, JSON or HTML in server/audit.
// TestGroupsOfFiles checks these calls. A rule that needs none of this package's types belongs in another folder of internal/audit.
//
// # Terms
//
//   - An exchange is a request and its response, as the audit sees them.
//   - The ledger is what the audit records while clients work.
//   - An interference is an action of a test or a client that ends Kafka's guarantees, such as an unclean election.
//   - A setback is something that a broker has seen or done, and that can explain missing or repeated records, such as a refused login.
//   - A disruption is a client's reason to retry: a retriable error, a broken connection, a leader that is down, or a response
//     that a fault has delayed.
//   - An obstruction is a fault of a partition's replicas that has kept a Produce request waiting.
//   - The twin is a second ledger with tiny bounds, with which minikafka's own tests check what the first one forgets.
//
// # The problem
//
// A loss is easy to see: a producer was told an offset, and the next leader's log does not have
// it. A duplicate is not. If the log has the value "a" twice, either the client library has resent
// one record, or the application has sent two equal ones. Only an idempotent producer's sequence
// numbers say which, and not across producer epochs. So the audit notes when a client had a reason
// to resend a batch, and counts an equal record as a resend only if there was such a reason.
//
// # While clients work
//
// A [Ledger] sees each request with its response. It keeps two things:
//
//   - For each partition, the ranges of acknowledged offsets, with their leader epochs
//     (ledger_acknowledged.go, ledger_ranges.go). A new leader reports where each epoch ends in its log. Acknowledged
//     offsets beyond those ends are lost.
//   - A journal of the latest attempts (journal.go). An attempt is one batch in one Produce request,
//     with what became of it (journal_attempt.go). A failed attempt may be resent. So may an acknowledged one,
//     if the client had a reason to miss or ignore the response (ledger_resendable.go), or had a disruption (ledger_disruption.go).
//
// # When a report is made
//
// [Ledger.Report] copies what the ledger knows about a topic (judge_evidence.go), and then takes four steps:
//
//  1. It decodes the attempts of each client that had a failure, or may have resent something (judge_trace.go). The key,
//     value and headers of a record are a payload. It collects the occurrences of the payloads that have failed or
//     come twice. An idempotent producer's failure needs none of this if the same batch was acknowledged.
//  2. It groups the occurrences of a payload into messages (judge_resend.go). A message is a record that the
//     application has given to its producer once, with all attempts to send it. The rules that
//     recognize a resend are in internal/audit/resend.
//  3. It counts the copies of each message in the log (judge_fate.go). More than one copy is [audit.Duplicated].
//     One copy is [audit.UnknownStored] if the producer saw no success. No copy is [audit.Lost] if the producer
//     counts the message as delivered, and otherwise [audit.Abandoned].
//  4. It compares the order of the messages in the log with the order in which they were sent (judge_order.go).
//
// For example, a leader stores the batch "a" at offset 0 and crashes before it responds. The client
// sends "a" to the next leader, which stores it at offset 1. The first attempt has failed, so "a" is
// traced, and has two occurrences. The second is the next equal record of the same client id after a
// failure, so both belong to one message. That message has two copies, and is reported as duplicated.
//
// The remaining checks are independent of these steps: undecodable batches (judge_unreadable.go), failed
// transactions (judge_aborted.go), what consumer groups have read (internal/audit/reads), and what the user expects to
// arrive (judge_expect.go) or has reported as sent (sent.go). judge_advice.go chooses the remedy of a finding.
//
// Rules that Kafka always keeps are checked too (judge_promises.go, ledger_offsets.go, judge_comparison.go, judge_markers.go,
// judge_compacted.go, judge_replicas.go). A breach is a bug of the cluster unless a test or a client has interfered (judge_blame.go).
//
// On a cluster that tests share, a report skips the topics in which an earlier report has found nothing, and
// to which nothing has happened since (judge_clean.go).
//
// # When the journal is full
//
// The ledger then settles the older half of the batches (journal_settle.go). It takes steps 1, 2 and 4 as a report does, and gives
// [reasons] to those records that a finding can depend on. A message that was acknowledged at one offset, and has no other
// copy, gets none: its offset alone shows whether it is lost. So a later report comes to the same verdict, and its cost
// follows the failures.
//
// Each attempt is in one [state]. It begins as recent, and only these transitions exist:
//
//	from      to         when                                                           in
//	recent    settling   it is among the oldest when recent attempts fill their room    Ledger.settle
//	settling  watched    it was acknowledged, and its client may still resend it        journal.dropBatch
//	settling  kept       otherwise                                                      journal.dropBatch
//	watched   kept       it is a minute old, or watched attempts fill their room        Ledger.limitWatched
//	kept      forgotten  none of its records has a reason any more                      Ledger.trim
//	watched   forgotten  none of its records is worth watching                          Ledger.trim
//	any       recent     its response turns out not to have reached the client          journal.reopen
//
// No attempt is settling between two requests, so a report never sees that state. If kept attempts fill their room, none
// is dropped. Instead, the later attempts of the largest streams are not judged (Ledger.limitKept).
//
// # What is forgotten is never passed over in silence
//
// The rules that each settlement applies (judge_trace.go, judge_aborted.go, judge_unreadable.go) have kept what they need.
// Only an attempt that comes after its other attempts are forgotten is new to them. journal_forgotten.go notices that, and the
// report says what it has not judged.
//
// All other rules read attempts with [evidence.remembered], which notes that older ones are missing, or take the older ones from
// the log, as [evidence.read] and judge_markers.go do. What a comparison with the log has found stays in the ledger (judge_comparison.go).
//
// When make runs minikafka's own tests, the twin sees the same traffic, and each report is compared with the twin's (journal_twin.go).
// A "Not judged" excuses only the topic and the kinds that it stands for (report_unjudged.go).
//
// # Four words for what is not known
//
//   - An attempt is unconfirmed if its producer was not told where it is stored.
//   - A message is guessed if its attempts can also be several equal messages.
//   - A message is incomplete if it may have attempts that the audit has not kept.
//   - An attempt is unjudged if there was no room to follow it.
//
// # How to check the audit
//
// specification_test.go says on one page what each finding means. TestModel generates histories, in which it knows what has
// really happened to each record. It compares the reports with that, with and without the calls of Sent, and with the usual
// bounds and tiny ones. The model leaves these out:
//
//   - Equal records. It generates them, but only compares the two bounds with each other.
//   - Ids that several records contain, several calls for one id, and records that the test itself has produced.
//   - Causes and remedies, broken promises, partitions without a leader, deleted topics, and tests that share a cluster.
//   - Slow responses, brokers that are down, requests for several partitions, and producers that share a client id.
//
// Tables cover those: TestResends, the situations that scene_test.go plays, and TestSentFindings in the root package.
//
// # Why a record is called duplicated
//
// A record is duplicated if the log has two copies with the same payload, client id and acks, and a rule
// takes the second for a resend. The finding's cause begins with what happened to the first copy's request,
// which shows where to look in internal/audit/resend:
//
//   - "got no response", "was refused with": resendsFailed. The next equal record of the client is the resend.
//   - "was sent after one that failed": resentBehindFailure.
//   - "was acknowledged, but was part of a call that failed": repeatsFailedCall.
//   - "got its response too late for the client": resentOnNewConnection, resentWholeBatch or repeatsFailedCall.
//
// In the last three cases a broker has acknowledged the first copy. Then each rule needs evidence that this client had a
// reason to retry between the two copies: an error, a response that a fault has lost or delayed, or a connection that has
// broken or could not be made. ledger_resendable.go and ledger_disruption.go collect it. Without evidence, a report at most notes
// that records are possibly duplicated. internal/audit/advice says which clients repeat whole calls.
// None of these three applies after the commit of the first copy (committedBefore), or to three equal records
// without a failure between them (followsUndisturbed).
//
// # Adding a rule
//
// Write a rule about resends as a function in internal/audit/resend that says which client needs it, and add a
// row to its TestGroup. Evidence that the ledger collects for it gets a row in TestEvidenceForRetries.
// TestFindingsNeedEvidence checks that it blames no client that no fault has touched.
// "make audit-vs-clients" compares the audit with the reports of real clients. docs/reference/AUDIT.md
// lists the cases that cannot be decided.
//
// Any other rule is a method of evidence that adds findings to the report, as in judge_comparison.go. Call it in
// judge.go. It gets its attempts from [evidence.remembered] or [evidence.read], unless it gives their records a reason
// to stay (journal_settle.go). Its findings need an origin ([draft.addFrom]). A new kind of finding goes into the lists of
// server/audit/report_kinds.go, and into the specification.
package auditor
