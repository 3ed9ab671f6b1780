// Package remark has the clauses of causes on which verdicts depend. A finding has its remark as a field, beside the text.
package remark

import "strings"

// Remark is such a clause, or "". A finding embeds it, so exported methods would become a part of the finding's API.
type Remark string

const (
	// NoCommit is about a group that has committed in no partition. Such a group may want only the newest records, or all of them
	// at each start. No broker can tell that from a mistake.
	NoCommit Remark = "the audit knows of no commit by this group"
	// NoAcks follows a failure.
	NoAcks Remark = "a producer with acks=0 is not told about that"
)

func (r *Remark) field() *Remark { return r }

// Of returns the remark of a finding.
func Of(finding interface{ field() *Remark }) Remark { return *finding.field() }

// Restore gives a finding that was read from JSON its remark, which only exists as text there. JSON can come from any release,
// so if a remark gets other words, Restore must still know the old ones.
func Restore(finding interface{ field() *Remark }, cause string) {
	const formerNoAcks = "a producer with acks=0 is not told so"
	switch {
	case strings.Contains(cause, string(NoAcks)), strings.Contains(cause, formerNoAcks):
		*finding.field() = NoAcks
	case strings.Contains(cause, string(NoCommit)):
		*finding.field() = NoCommit
	}
}
