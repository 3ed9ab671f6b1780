// Package losses has the tests that docs/LOSSES.md lists: each way in which a producer loses records, with its fix.
package losses
