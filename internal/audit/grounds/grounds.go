// Package grounds has what the texts of the audit's findings are made from, so that a judge need not read those texts.
// A finding that was read from JSON has no grounds.
package grounds

import (
	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/origin"
)

// Grounds are those of one finding.
type Grounds struct {
	// Steps are those of its remedy.
	Steps advice.Remedy
	// IsUnacknowledged is set if the records are lost because their sends had no error, although no broker had acknowledged
	// them, or no transaction had committed them.
	IsUnacknowledged bool
	// Replaces has the origins of the finding whose records this one reports under their ids, or is nil.
	Replaces origin.Counts
}

// Field is what a finding embeds. Exported fields or methods would become a part of the finding's API.
type Field struct{ grounds Grounds }

func (f *Field) get() *Grounds { return &f.grounds }

// Of returns the grounds of a finding.
func Of(finding interface{ get() *Grounds }) *Grounds { return finding.get() }
