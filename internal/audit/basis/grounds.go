package basis

import "github.com/minikafka/minikafka/internal/audit/advice"

// Grounds are those of one finding.
type Grounds struct {
	// Steps are those of its remedy.
	Steps advice.Remedy
	// IsUnacknowledged is set if the records are lost because their sends had no error, although no broker had acknowledged
	// them, or no transaction had committed them.
	IsUnacknowledged bool
	// Replaces has the origins of the finding whose records this one reports under their ids, or is nil.
	Replaces Origins
}
