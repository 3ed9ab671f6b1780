package alias

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A replay names its topic as an earlier exploration did, and may not learn the same alias by itself. It can end before the clock
// advances, and the earlier alias can contain the date, or a word that two random names shared by chance.

var (
	// spelledStar matches the dots for a star, and what follows them. A star ends its word, so a word after it has a separator.
	spelledStar = regexp.MustCompile(`\.\.\.(\.?[^-_.]|[-_]|$)`)
	// cutWord matches the beginning of an alias that was too long.
	cutWord = regexp.MustCompile(`^\*[^-_.]+`)
	// lookalikeNumber matches the end of an alias that [Learn] has numbered.
	lookalikeNumber = regexp.MustCompile(`\*.*\.(\d+)$`)
	// clockNumber matches a number that may be part of a time.
	clockNumber = regexp.MustCompile(`\d{2,}`)
	// runWithoutFaults matches that run's name in the name of a topic.
	runWithoutFaults = regexp.MustCompile(`(?i)without.?faults`)
	// label matches a word that tells topics apart, such as "orders" or "v2".
	label = regexp.MustCompile(`^\D+\d?$`)
)

// InRun returns how the name of a run spells a topic.
func InRun(topic string) string { return strings.ReplaceAll(topic, star, dots) }

// FromRun returns the alias that the name of a run spells, or the topic if it has no three dots in a row.
func FromRun(text string) string { return spelledStar.ReplaceAllString(text, star+"$1") }

// With makes the name in a replay the alias of the topic that it stands for, if there is one. That name has no star if the
// earlier exploration ended before the clock advanced. The topic may be a declared one, which each process can name anew.
func (s Set) With(name string) Set {
	topic := s.meantBy(name)
	if topic == "" || s.isFixed(name) {
		return s
	}
	chosen := map[string]string{topic: name}
	maps.Copy(chosen, s.chosen)
	s.chosen = chosen
	return s.withRenamed(topic, topic+"-0") // Any other name with the same words will do.
}

// meantBy returns the topic of the first run that fits the name in a replay best, or "".
func (s Set) meantBy(name string) string {
	if i := slices.IndexFunc(s.varying, func(v varying) bool { return InRun(v.alias) == InRun(name) }); i >= 0 {
		return s.varying[i].topic
	}
	if topic := s.renumbered(InRun(name)); topic != "" || !Is(name) {
		return topic
	}
	candidates := slices.DeleteFunc(slices.Clone(s.first), func(topic string) bool { return !s.fits(topic, name) })
	slices.SortStableFunc(candidates, func(a, b string) int { return slices.Compare(s.distance(a, name), s.distance(b, name)) })
	nth := 1
	if m := lookalikeNumber.FindStringSubmatch(name); m != nil {
		nth, _ = strconv.Atoi(m[1]) // A number that is too large has no candidate.
	}
	if nth < 1 || nth > len(candidates) {
		return ""
	}
	return candidates[nth-1]
}

// renumbered returns the topic that differs from a name in the fewest numbers of a clock and in nothing else.
// It returns "" unless there is exactly one.
func (s Set) renumbered(name string) (best string) {
	mostShared := -1
	for _, topic := range s.first {
		if !hasClock(topic) || clockNumber.ReplaceAllString(topic, star) != clockNumber.ReplaceAllString(name, star) {
			continue
		}
		switch shared := len(among(clockNumber.FindAllString(name, -1), clockNumber.FindAllString(topic, -1))); {
		case shared > mostShared:
			best = topic
			mostShared = shared
		case shared == mostShared:
			best = ""
		}
	}
	return best
}

// hasClock reports whether a name has enough digits for a time, unlike "orders-v2-2024".
func hasClock(name string) bool {
	const digitsOfYear = 4
	return len(strings.Join(clockNumber.FindAllString(name, -1), "")) > digitsOfYear
}

// fits reports whether a topic's name can change, and has the same labels as an alias.
func (s Set) fits(topic, name string) bool {
	if s.isFixed(topic) && !number.MatchString(topic) {
		return false
	}
	wanted, own := labels(words(InRun(cutWord.ReplaceAllString(name, "")))), labels(s.keptWords(topic))
	mayBeCut := len(topic) >= longest && strings.HasPrefix(name, star)
	// A topic that is named after the subtest "without-faults" also has the words of the replay's name.
	isNamedAfterRun := runWithoutFaults.MatchString(name)
	isBehindStar := func(w string) bool {
		return !slices.Contains(wanted, w) && (mayBeCut || isNamedAfterRun || strings.Contains(name, withoutNumber(w)+star))
	}
	return slices.Equal(slices.DeleteFunc(own, isBehindStar), wanted)
}

// labels returns the distinct words that match [label], in alphabetical order.
func labels(words []string) []string {
	distinct := slices.Compact(slices.Sorted(slices.Values(words)))
	return slices.DeleteFunc(distinct, func(w string) bool { return !label.MatchString(w) })
}

// keptWords returns the words that a topic has in both runs.
func (s Set) keptWords(topic string) []string {
	if i := slices.IndexFunc(s.varying, func(v varying) bool { return v.topic == topic }); i >= 0 {
		return s.varying[i].kept
	}
	return words(topic)
}

// distance orders the topics that fit an alias. The best has most of its words, is likely to change, and has fewest labels.
func (s Set) distance(topic, name string) []int {
	unlikely := 0
	if s.isFixed(topic) && !hasClock(topic) {
		unlikely = 1
	}
	kept := s.keptWords(topic)
	return []int{-len(among(words(InRun(name)), kept)), unlikely, len(labels(kept))}
}
