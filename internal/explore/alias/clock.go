package alias

import (
	"regexp"
	"slices"
)

// A name with the time in seconds can be the same in the two runs that [Learn] compares. The methods in this file learn again, as
// if the second run had used another name.

var number = regexp.MustCompile(`\d+`)

// WithRenumbered gives an alias to each topic that a later run lacks, if it has a new topic whose name differs only in its
// numbers. It reports whether there is such a topic.
func (s Set) WithRenumbered(later []string) (_ Set, changed bool) {
	for _, known := range s.fixed {
		replaces := func(topic string) bool {
			return !slices.Contains(s.first, topic) && differOnlyInNumbers(topic, known)
		}
		if i := slices.IndexFunc(later, replaces); i >= 0 && !slices.Contains(later, known) {
			s = s.withRenamed(known, later[i])
			changed = true
		}
	}
	return s, changed
}

func differOnlyInNumbers(a, b string) bool {
	return number.ReplaceAllString(a, "0") == number.ReplaceAllString(b, "0")
}

func (s Set) withRenamed(old, name string) Set {
	second := slices.Clone(s.second)
	second[slices.Index(second, old)] = name
	return learn(s.first, second, s.chosen)
}
