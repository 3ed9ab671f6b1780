// Package twin has the switch for the audit's check of itself, which server/audit/twin.go describes. It is a package of its
// own so that users cannot reach it.
package twin

// Enabled gives each new ledger a twin. Only internal/testkit/withtwin sets it, before any test begins.
var Enabled bool
