// Package audit holds no code. Its folders are the parts of server/audit that users do not see:
//
//   - Rules: resend decides which records are resends, reads what a group has skipped, note what a "Not judged" may hide,
//     and sent finds the ids of Sent.
//   - Facts that brokers and tests report: interference, nodechange, origin, and lag for consumer groups.
//   - Words: advice has the remedies and safe configs, remark the clauses of causes that verdicts depend on,
//     grounds what a finding's texts are made from, story the parts of a report, and callsite the names in each language.
//
// They may import base and log, but no broker.
package audit
