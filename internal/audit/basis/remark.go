package basis

import "strings"

// Remark is a clause of a cause that a verdict depends on, or "".
type Remark string

const (
	// NoCommit is about a group that has committed in no partition. Such a group may want only the newest records, or all of them
	// at each start. No broker can tell that from a mistake.
	NoCommit Remark = "the audit knows of no commit by this group"
	// NoAcks follows a failure.
	NoAcks Remark = "a producer with acks=0 is not told about that"
)

// Restore gives a finding that was read from JSON its remark, which only exists as text there. JSON can come from any release,
// so if a remark gets other words, Restore must still know the old ones.
func (r *Remark) Restore(cause string) {
	const formerNoAcks = "a producer with acks=0 is not told so"
	switch {
	case strings.Contains(cause, string(NoAcks)), strings.Contains(cause, formerNoAcks):
		*r = NoAcks
	case strings.Contains(cause, string(NoCommit)):
		*r = NoCommit
	}
}
