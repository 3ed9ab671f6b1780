package log

import (
	"slices"
	"sort"
)

// TermStart is a term, and the index of its first known entry.
type TermStart struct {
	Term, Index uint64
}

// Terms returns the terms of the log's entries in ascending order, and the last index. The first
// term is that of the entry before the log start (see [Partition.Previous]). The list must not be changed.
func (p *Partition) Terms() (terms []TermStart, last uint64, err error) {
	p.lockEnds()
	defer p.unlockEnds()
	index, term := p.Previous()
	if first := (TermStart{Term: term, Index: index}); len(p.terms) == 0 || p.terms[0] != first {
		p.terms = append([]TermStart{first}, p.terms[p.termsUpTo(index):]...)
	}
	err = p.read(func(v *view) error {
		last = v.last
		for {
			newest := p.terms[len(p.terms)-1]
			next, err := v.find(newest.Index, func(s *stored) bool { return s.term > newest.Term })
			if err != nil || next > last {
				return err
			}
			s, err := v.at(next)
			if err != nil {
				return err
			}
			p.terms = append(p.terms, TermStart{Term: s.term, Index: next})
		}
	})
	return slices.Clip(p.terms), last, err
}

// termsUpTo counts the known terms that start at or before an index. The caller has locked the ends.
func (p *Partition) termsUpTo(index uint64) int {
	return sort.Search(len(p.terms), func(i int) bool { return p.terms[i].Index > index })
}
