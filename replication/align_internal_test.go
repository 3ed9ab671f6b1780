package replication

import (
	"testing"

	"github.com/minikafka/minikafka/log"
)

// termsOf reads a log that has one digit for the term of each index, and a dot where the term is
// not known any more.
func termsOf(text string) (terms []log.TermStart, last uint64) {
	for i, c := range text {
		if term := uint64(c - '0'); c != '.' && (terms == nil || terms[len(terms)-1].Term != term) {
			terms = append(terms, log.TermStart{Term: term, Index: uint64(i)})
		}
	}
	return terms, uint64(len(text) - 1)
}

func TestLastCommon(t *testing.T) {
	t.Parallel()
	const none = -1
	for _, c := range []struct {
		name, follower, leader string
		want                   int
	}{
		{"an empty log", "0", "0112", 0},
		{"behind", "011", "01112", 2},
		{"ahead in the last common term", "01111", "0112", 2},
		{"in the leader's own term", "011222", "0112", 5},
		{"terms that the other lacks", "01133355", "0111246", 2},
		{"no common entry", "0222", "0113", 0},
		{"both have deleted entries", "...1111", ".1111233", 4},
		{"only the entry before the log start is common", "...12", "011113", 3},
		{"diverged below the leader's start", "01122", "...34", none},
		{"diverged below the follower's start", "....11", "0112", none},
	} {
		follower, last := termsOf(c.follower)
		leader, _ := termsOf(c.leader)
		index, found := lastCommon(follower, last, leader)
		if found != (c.want != none) || found && int(index) != c.want {
			t.Errorf("%s: index %d, %v; want %d", c.name, index, found, c.want)
		}
	}
}
