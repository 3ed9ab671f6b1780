// Package alias recognises the topics of a test that have another name in each run.
//
// Such a topic is known by its alias: the words that its name keeps, with a star for the rest, as in "orders-*". The words
// also tell several such topics apart. The order of their first records decides only a tie, because concurrent senders
// race for it.
package alias

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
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
	// first and second are the topics of the two runs that were compared.
	first, second []string
	// fixed are the topics that keep their names.
	fixed   []string
	varying []varying
	// chosen has the aliases that replays have asked for, by the topics of the first run.
	chosen map[string]string
}

// varying is a topic whose name differs between runs.
type varying struct {
	// topic is its name in the first run.
	topic, alias string
	// kept are the words of its name that another run has too.
	kept []string
}

var (
	word = regexp.MustCompile(`[^-_.]+`)
	// stars matches stars that only separators divide.
	stars = regexp.MustCompile(`\*([-_.]*\*)+`)
)

// Learn compares the topics of two runs. Each list begins with those that have got records, in that order.
func Learn(first, second []string) Set { return learn(first, second, nil) }

func learn(first, second []string, chosen map[string]string) Set {
	s := Set{first: first, second: second, chosen: chosen}
	var others []string
	for _, topic := range second {
		if !slices.Contains(first, topic) {
			others = append(others, words(topic)...)
		}
	}
	seen := map[string]int{}
	for _, topic := range first {
		if slices.Contains(second, topic) {
			s.fixed = append(s.fixed, topic)
			continue
		}
		v := varying{topic: topic, alias: aliasOf(topic, others), kept: among(words(topic), others)}
		seen[v.alias]++
		if n := seen[v.alias]; n > 1 { // No word tells it from an earlier topic, so they are numbered.
			v.alias += fmt.Sprint(".", n)
		}
		v.alias = cmp.Or(chosen[topic], v.alias)
		s.varying = append(s.varying, v)
	}
	return s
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
	return slices.ContainsFunc(s.varying, func(v varying) bool { return v.alias == name })
}

// Varies reports whether a topic of the first run has another name in the second, and is not just missing there.
func (s Set) Varies(topic string) bool {
	own := s.Match(s.first)[topic]
	return slices.Contains(slices.Collect(maps.Values(s.Match(s.second))), own)
}

// Match returns the aliases of the topics of a run, which are in the order of [Learn]. Further topics at the end of the list
// do not change the aliases of the others.
func (s Set) Match(topics []string) map[string]string {
	aliases := map[string]string{}
	free := slices.Clone(s.varying)
	for _, topic := range topics {
		if slices.Contains(s.fixed, topic) {
			continue
		}
		if i := closest(free, words(topic)); i >= 0 {
			aliases[topic] = free[i].alias
			free = slices.Delete(free, i, i+1)
			continue
		}
		// A new topic may be named after a known one, as that for its dead letters is.
		isOrigin := func(other string) bool { return Is(aliases[other]) && strings.Contains(topic, other) }
		if i := slices.IndexFunc(topics, isOrigin); i >= 0 {
			aliases[topic] = strings.Replace(topic, topics[i], aliases[topics[i]], 1)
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

// Twin returns another of some topics that only the order of their first records tells from one, or "".
func (s Set) Twin(topic string, among []string) string {
	own := slices.IndexFunc(s.varying, func(v varying) bool { return v.alias == topic })
	for _, v := range s.varying[:max(own, 0)] {
		if slices.Equal(v.kept, s.varying[own].kept) && slices.Contains(among, v.alias) {
			return v.alias
		}
	}
	return ""
}
