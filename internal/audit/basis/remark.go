package basis

import "strings"

// Remark is a clause of a cause that a verdict depends on. The auditor writes it only from these constants.
type Remark string

const (
	// NoCommit is about a group that has committed in no partition. Such a group may want only the newest records, or all of them
	// at each start. No broker can tell that from a mistake.
	NoCommit Remark = "the audit knows of no commit by this group"
	// NoAcks follows a failure.
	NoAcks Remark = "a producer with acks=0 is not told about that"
)

// IsIn reports whether a cause has the remark. That also works for a finding that was read from JSON, which has no basis.
func (r Remark) IsIn(cause string) bool { return strings.Contains(cause, string(r)) }
