// Package subtest makes the subtests of an exploration, also those that the flags of go test have not chosen. Only a subtest has
// cleanups and a context that end before its parent continues.
package subtest

import (
	"regexp/syntax"
	"strings"
	"testing" //nolint:depguard // This package makes subtests.
)

// force is like t.Run. If go test leaves the subtest out, force runs it below a name that the pattern of -run matches.
func force(t *testing.T, pattern, name string, test func(*testing.T)) {
	ran := false
	for _, prefix := range prefixes(t.Name(), pattern) {
		t.Run(prefix+name, func(t *testing.T) {
			ran = true
			test(t)
		})
		if ran {
			return
		}
	}
}

// prefixes returns the beginnings of names that are worth a try. The second one gets past a -skip of the name itself.
func prefixes(parent, pattern string) []string {
	all := []string{"", "needed/"}
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil { // go test has refused it already
		return all
	}
	depth := strings.Count(parent, "/") + 1
	for _, match := range examples(parsed.Simplify()) {
		if levels := strings.Split(match, "/"); len(levels) > depth {
			all = append(all, strings.Join(levels[depth:], "/")+"/")
		}
	}
	return all
}

// examples returns a text that matches a regular expression, for each of its alternatives.
func examples(re *syntax.Regexp) (all []string) {
	switch re.Op {
	case syntax.OpLiteral:
		return []string{string(re.Rune)}
	case syntax.OpCharClass:
		for r := '!'; r <= '~'; r++ { // go test would escape other characters in a name
			if r != '/' && (&syntax.Inst{Rune: re.Rune}).MatchRune(r) {
				return []string{string(r)}
			}
		}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return []string{"."}
	case syntax.OpAlternate, syntax.OpCapture, syntax.OpPlus:
		for _, sub := range re.Sub {
			all = append(all, examples(sub)...)
		}
	case syntax.OpConcat:
		all = []string{""}
		for _, sub := range re.Sub {
			all = combine(all, examples(sub))
		}
	default: // anchors and optional parts
		return []string{""}
	}
	return all
}

func combine(beginnings, ends []string) (all []string) {
	for _, beginning := range beginnings {
		for _, end := range ends {
			all = append(all, beginning+end)
		}
	}
	return all
}
