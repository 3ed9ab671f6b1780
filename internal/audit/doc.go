// Package audit holds no code. Its folders make the reports that users read with server/audit:
//
//   - auditor records what clients and brokers do, and judges it. Begin with its comment.
//   - Rules: resend decides which records are resends, reads what a group has skipped, and sent finds the ids of Sent.
//   - Facts that brokers and tests report: interference, and lag for consumer groups.
//   - Words: advice has the remedies and safe configs, basis what the texts of a report are made from, and callsite
//     the names in each language.
//
// They may import base and log, but no broker. Only auditor imports server/audit, which itself imports advice, basis and callsite.
package audit
