// Package alias recognises the topics of a test that have another name in each run.
//
// Such a topic is known by its alias: the words that its name keeps, with a star for the rest, as in "orders-*". The words
// also tell several such topics apart. The order of their first records decides only a tie, because concurrent senders
// race for it.
package alias

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
)

const (
	// star cannot be a part of a topic's name.
	star = "*"
	// dots replace it in the name of a run, because a test may name a topic after its run.
	dots = "..."
	// longest leaves room for the rest of such a topic's name.
	longest = 60

	digits = "0123456789"
)

// Is reports whether a name is an alias.
func Is(name string) bool { return strings.Contains(name, star) }

// HasWord reports whether a name has more than stars, numbers and separators.
func HasWord(name string) bool { return strings.Trim(name, star+digits+"-_.") != "" }

// Names has the name that each alias stands for in one run.
type Names map[string]string

// Real returns the name for messages: the one that the test has given a topic.
func (n Names) Real(topic string) string { return cmp.Or(n[topic], topic) }

// Set has the aliases of a test. The zero value has none.
type Set struct {
	// first, others and ignores are the arguments of [Learn].
	first   []string
	others  [][]string
	ignores func(name string) bool
	// chosen has the aliases that replays have asked for, by the topics of the first run.
	chosen map[string]string
	// varying follows from the fields above. All other topics of the first run are fixed.
	varying []varying
}

// varying is a topic whose name differs between runs.
type varying struct {
	// topic is its name in the first run.
	topic, alias string
	// pattern is that name with stars for the parts that change. Several topics can have the same one.
	pattern string
	// kept are the words of its name that another run has too.
	kept []string
}

var (
	word = regexp.MustCompile(`[^-_.]+`)
	// stars matches stars that only separators divide.
	stars = regexp.MustCompile(`\*([-_.]*\*)+`)
)

// Learn decides which topics of some runs are the same. Each list begins with those that have got records, in that order.
//
//  1. A name that the test declares is fixed, because each run lists it. So is a name that it ignores, unless it ignores
//     the alias too, as with "metrics-*".
//  2. Any other topic of the first run gets an alias if a run has a new name in its place. The earliest such run among
//     the others decides which words the alias keeps.
//  3. A topic that some runs only lack is fixed.
func Learn(ignores func(name string) bool, first []string, others ...[]string) Set {
	return Set{first: first, others: others, ignores: ignores}.decide()
}

// decide applies the rules of [Learn].
func (s Set) decide() Set {
	renamed := map[string]varying{}
	for _, other := range slices.Backward(s.others) {
		s.varying = s.missingIn(other)
		for _, alias := range s.Match(other) {
			if v, found := byAlias(s.varying, alias); found {
				renamed[v.topic] = v
			}
		}
	}
	s.varying = nil
	for _, topic := range s.first {
		if v, is := renamed[topic]; is {
			v.alias = cmp.Or(s.chosen[topic], numbered(s.varying, v.pattern))
			s.varying = append(s.varying, v)
		}
	}
	return s
}

// missingIn returns the topics of the first run that may have another name in a run, because it lacks them.
func (s Set) missingIn(other []string) (missing []varying) {
	var newWords []string
	for _, topic := range other {
		if !slices.Contains(s.first, topic) {
			newWords = append(newWords, words(topic)...)
		}
	}
	for _, topic := range s.first {
		v := varying{topic: topic, pattern: aliasOf(topic, newWords), kept: among(words(topic), newWords)}
		v.alias = numbered(missing, v.pattern)
		if !slices.Contains(other, topic) && s.mayHave(topic, v.alias) {
			missing = append(missing, v)
		}
	}
	return missing
}

// mayHave reports whether a topic may have an alias. An ignored topic must stay ignored.
func (s Set) mayHave(topic, alias string) bool { return !s.ignores(topic) || s.ignores(alias) }

// numbered returns the alias for a pattern. It has a number if no word tells the topic from an earlier one.
func numbered(earlier []varying, pattern string) string {
	if lookalikes := lists.Filter(earlier, func(v varying) bool { return v.pattern == pattern }); len(lookalikes) > 0 {
		return fmt.Sprint(pattern, ".", len(lookalikes)+1)
	}
	return pattern
}

// byAlias returns the topic that has an alias.
func byAlias(all []varying, alias string) (_ varying, found bool) {
	if i := slices.IndexFunc(all, func(v varying) bool { return v.alias == alias }); i >= 0 {
		return all[i], true
	}
	return varying{}, false
}

// words returns the words of a name, apart from numbers, which may be a counter or a time. A word that ends in a number
// also counts without it.
func words(name string) (all []string) {
	const shortestStem = 3 // Random words often share a shorter one.
	for _, w := range word.FindAllString(name, -1) {
		switch stem := withoutNumber(w); {
		case len(stem) >= shortestStem:
			all = append(all, w, stem)
		case stem != "":
			all = append(all, w)
		}
	}
	return all
}

func withoutNumber(word string) string { return strings.TrimRight(word, digits) }

// among returns the words that are also in another list.
func among(words, others []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !slices.Contains(others, w) })
}

// aliasOf replaces the parts of a name that are not among some words.
func aliasOf(topic string, kept []string) string {
	name := word.ReplaceAllStringFunc(topic, func(w string) string {
		switch stem := withoutNumber(w); {
		case slices.Contains(kept, w):
			return w
		case slices.Contains(among(words(w), kept), stem):
			return stem + star
		}
		return star
	})
	if !Is(name) { // The other name has all these words and more, as "run_01" has those of "run".
		name += star
	}
	if len(name) > longest { // Long names tend to begin with that of their test, so the end tells them apart.
		name = star + name[len(name)-longest:]
	}
	return stars.ReplaceAllString(name, star)
}

// Empty reports whether all topics keep their names.
func (s Set) Empty() bool { return len(s.varying) == 0 }

// Has reports whether a name is the alias of a topic of the first run.
func (s Set) Has(name string) bool {
	_, found := byAlias(s.varying, name)
	return found
}

// Varies reports whether a topic of the first run has an alias.
func (s Set) Varies(topic string) bool {
	return slices.ContainsFunc(s.varying, func(v varying) bool { return v.topic == topic })
}

// isFixed reports whether a name is that of a topic of the first run without an alias.
func (s Set) isFixed(topic string) bool { return slices.Contains(s.first, topic) && !s.Varies(topic) }

// Match returns the aliases of the topics of a run, which are in the order of [Learn]. Further topics at the end of the list
// do not change the aliases of the others.
func (s Set) Match(topics []string) map[string]string {
	aliases := map[string]string{}
	free := slices.Clone(s.varying)
	for _, topic := range topics {
		if s.isFixed(topic) {
			continue
		}
		candidates := lists.Filter(free, func(v varying) bool { return s.mayHave(topic, v.alias) })
		if i := closest(candidates, words(topic)); i >= 0 {
			aliases[topic] = candidates[i].alias
			free = slices.DeleteFunc(free, func(v varying) bool { return v.topic == candidates[i].topic })
			continue
		}
		// A new topic may be named after a known one, as that for its dead letters is.
		isOrigin := func(other string) bool { return Is(aliases[other]) && strings.Contains(topic, other) }
		if i := slices.IndexFunc(topics, isOrigin); i >= 0 {
			if alias := strings.Replace(topic, topics[i], aliases[topics[i]], 1); s.mayHave(topic, alias) {
				aliases[topic] = alias
			}
		}
	}
	return aliases
}

// closest returns the index of the candidate that shares most words with a name, and then lacks the fewest, or -1.
func closest(candidates []varying, name []string) int {
	best, mostShared := -1, -1
	for i, v := range candidates {
		shared := len(among(v.kept, name))
		// Two random names may share a word with digits by chance, so only a plain word has to recur.
		hasPlainWord := slices.ContainsFunc(v.kept, func(w string) bool { return !strings.ContainsAny(w, digits) })
		if shared == 0 && hasPlainWord {
			continue
		}
		lacksFewer := shared == mostShared && len(v.kept) < len(candidates[best].kept)
		if shared > mostShared || lacksFewer {
			best = i
			mostShared = shared
		}
	}
	return best
}

// Lookalike returns a topic in among whose name differs from that of topic only in its random part, or "".
// Only the order of their first records tells such topics apart.
func (s Set) Lookalike(topic string, among []string) string {
	own := slices.IndexFunc(s.varying, func(v varying) bool { return v.alias == topic })
	for _, v := range s.varying[:max(own, 0)] {
		if slices.Equal(v.kept, s.varying[own].kept) && slices.Contains(among, v.alias) {
			return v.alias
		}
	}
	return ""
}
