package advice

import "strings"

// NoCommit ends the cause of a finding about a group that has committed in no partition.
const NoCommit = "; the audit knows of no commit by this group"

// MayBeIntended reports whether a cause ends with [NoCommit]. Such a group may want only the newest records, or all of them
// at each start. No broker can tell that from a mistake.
func MayBeIntended(cause string) bool { return strings.HasSuffix(cause, NoCommit) }
