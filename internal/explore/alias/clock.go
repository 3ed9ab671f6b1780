package alias

import (
	"regexp"
	"slices"
)

// A name with the time in seconds can be the same in all runs that [Learn] compares. The methods in this file learn again, as
// if a further run had used another name.

var number = regexp.MustCompile(`\d+`)

// WithRenumbered gives an alias to each topic that a later run lacks, if it has a new topic whose name differs only in its
// numbers. It reports whether there is such a topic.
func (s Set) WithRenumbered(later []string) (_ Set, changed bool) {
	before := len(s.varying)
	for _, known := range s.first {
		replaces := func(topic string) bool {
			return !slices.Contains(s.first, topic) && differOnlyInNumbers(topic, known)
		}
		if i := slices.IndexFunc(later, replaces); i >= 0 && s.isFixed(known) && !slices.Contains(later, known) {
			s = s.withRenamed(known, later[i])
		}
	}
	return s, len(s.varying) > before
}

func differOnlyInNumbers(a, b string) bool {
	return number.ReplaceAllString(a, "0") == number.ReplaceAllString(b, "0")
}

func (s Set) withRenamed(old, name string) Set {
	further := slices.Clone(s.first)
	further[slices.Index(further, old)] = name
	s.others = append(slices.Clip(s.others), further)
	return s.decide()
}
