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
	// twinNumber matches the end of an alias that [Learn] has numbered.
	twinNumber = regexp.MustCompile(`\*.*\.(\d+)$`)
	// timeOfDay matches a name with enough digits for a time, unlike "orders-v2".
	timeOfDay = regexp.MustCompile(`(\d.*){4}`)
)

// InRun returns how the name of a run spells a topic.
func InRun(topic string) string { return strings.ReplaceAll(topic, star, dots) }

// FromRun returns the alias that the name of a run spells, or the topic if it has no three dots in a row.
func FromRun(text string) string { return spelledStar.ReplaceAllString(text, star+"$1") }

// With makes the name in a replay the alias of the topic that it stands for, if there is one. That name has no star if the
// earlier exploration ended before the clock advanced.
func (s Set) With(name string) Set {
	topic := s.meantBy(name)
	if topic == "" || slices.Contains(s.fixed, name) {
		return s
	}
	chosen := map[string]string{topic: name}
	maps.Copy(chosen, s.chosen)
	s = learn(s.first, s.second, chosen)
	if slices.Contains(s.fixed, topic) {
		return s.withRenamed(topic, topic+"-0") // Any other name with the same words will do.
	}
	return s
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
	if m := twinNumber.FindStringSubmatch(name); m != nil {
		nth, _ = strconv.Atoi(m[1]) // A number that is too large has no candidate.
	}
	if nth < 1 || nth > len(candidates) {
		return ""
	}
	return candidates[nth-1]
}

// renumbered returns the topic that differs from a name in the fewest numbers and in nothing else, or "".
func (s Set) renumbered(name string) (best string) {
	mostShared := -1
	for _, topic := range s.first {
		shared := len(among(number.FindAllString(name, -1), number.FindAllString(topic, -1)))
		if timeOfDay.MatchString(topic) && differOnlyInNumbers(topic, name) && shared > mostShared {
			best = topic
			mostShared = shared
		}
	}
	return best
}

// fits reports whether a topic's name can change, and has all plain words of an alias.
func (s Set) fits(topic, name string) bool {
	wanted := plain(words(InRun(cutWord.ReplaceAllString(name, ""))))
	canChange := !slices.Contains(s.fixed, topic) || number.MatchString(topic)
	return canChange && len(among(wanted, words(topic))) == len(wanted)
}

// distance orders the topics that fit an alias. The best has most of its words, is likely to change, and has fewest other words.
func (s Set) distance(topic, name string) []int {
	kept := words(topic)
	unlikely := 0
	if i := slices.IndexFunc(s.varying, func(v varying) bool { return v.topic == topic }); i >= 0 {
		kept = s.varying[i].kept
	} else if !timeOfDay.MatchString(topic) {
		unlikely = 1
	}
	shared := among(words(InRun(name)), kept)
	return []int{-len(shared), unlikely, len(plain(kept)), len(kept)}
}
