package alias

import (
	"regexp"
	"slices"
	"strings"
)

// A name with the time in seconds can be the same in the two runs that [Learn] compares. The methods in this file learn again, as
// if the second run had used another name.

var number = regexp.MustCompile(`\d+`)

// WithRenumbered gives an alias to each topic that a later run lacks, if it has a new topic whose name differs only in its
// numbers. It reports whether there is such a topic.
func (s Set) WithRenumbered(later []string) (_ Set, changed bool) {
	for _, known := range s.fixed {
		replaces := func(topic string) bool {
			return !slices.Contains(s.first, topic) && number.ReplaceAllString(topic, "0") == number.ReplaceAllString(known, "0")
		}
		if i := slices.IndexFunc(later, replaces); i >= 0 && !slices.Contains(later, known) {
			s = s.withRenamed(known, later[i])
			changed = true
		}
	}
	return s, changed
}

// With gives an alias from an earlier exploration to the first topic that has numbers for its stars, unless the set has that alias.
func (s Set) With(alias string) Set {
	if !Is(alias) || slices.ContainsFunc(s.varying, func(v varying) bool { return v.alias == alias }) {
		return s
	}
	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(alias), `\*`, `\d[-_.\d]*`) + "$")
	for _, known := range s.fixed {
		if pattern.MatchString(known) {
			// Any other number will do, because Learn only has to see that this part of the name differs.
			const otherTime = "999999999999"
			return s.withRenamed(known, strings.ReplaceAll(alias, star, otherTime))
		}
	}
	return s
}

func (s Set) withRenamed(old, name string) Set {
	second := slices.Clone(s.second)
	second[slices.Index(second, old)] = name
	return Learn(s.first, second)
}
