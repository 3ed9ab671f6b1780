// Package alias recognises the topics of a strict test that have another name in each run.
//
// Such a topic is known by its alias: the words that its name keeps, with a star for the rest, as in "orders-*". The words
// also tell several such topics apart. The order of their first records decides only a tie, because concurrent senders
// race for it.
package alias

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// star cannot be a part of a topic's name.
const star = "*"

// Is reports whether a name is an alias.
func Is(name string) bool { return strings.Contains(name, star) }

// Set has the aliases of a test. The zero value has none.
type Set struct {
	// fixed are the topics that keep their names.
	fixed   []string
	varying []varying
}

// varying is a topic whose name differs between runs.
type varying struct {
	alias string
	// kept are the words of its name that another run has too.
	kept []string
}

var (
	word = regexp.MustCompile(`[^-_.]+`)
	// stars matches stars that only separators divide.
	stars = regexp.MustCompile(`\*([-_.]+\*)+`)
)

// Learn compares the topics of two runs. Each list begins with those that have got records, in that order.
func Learn(first, second []string) Set {
	var s Set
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
		v := varying{alias: aliasOf(topic, others), kept: among(words(topic), others)}
		seen[v.alias]++
		if n := seen[v.alias]; n > 1 {
			v.alias += fmt.Sprint(".", n)
		}
		s.varying = append(s.varying, v)
	}
	return s
}

// words returns the words of a name. A word that ends in digits also counts without them, since they may be a counter or a time.
func words(name string) (all []string) {
	for _, w := range word.FindAllString(name, -1) {
		if stem := withoutNumber(w); stem != "" {
			all = append(all, w, stem)
		}
	}
	return all
}

func withoutNumber(word string) string { return strings.TrimRight(word, "0123456789") }

// among returns the words that are also in another list.
func among(words, others []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !slices.Contains(others, w) })
}

// aliasOf replaces the parts of a name that are not among some words.
func aliasOf(topic string, kept []string) string {
	const shortestStem = 3 // A random word may keep a shorter one by chance, and a replay needs the same alias.
	name := word.ReplaceAllStringFunc(topic, func(w string) string {
		switch stem := withoutNumber(w); {
		case slices.Contains(kept, w):
			return w
		case len(stem) >= shortestStem && slices.Contains(kept, stem):
			return stem + star
		}
		return star
	})
	if !Is(name) {
		return name + star
	}
	return stars.ReplaceAllString(name, star)
}

// Empty reports whether all topics keep their names.
func (s Set) Empty() bool { return len(s.varying) == 0 }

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
		}
	}
	return aliases
}

// closest returns the index of the candidate that shares most words with a name, and then lacks the fewest, or -1.
func closest(candidates []varying, name []string) int {
	best, mostShared := -1, -1
	for i, v := range candidates {
		shared := len(among(v.kept, name))
		switch {
		case shared == 0 && len(v.kept) > 0:
		case shared > mostShared, shared == mostShared && len(v.kept) < len(candidates[best].kept):
			best, mostShared = i, shared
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
