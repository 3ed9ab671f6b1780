package log

// TermStart is a term, and the index of its first known entry.
type TermStart struct {
	Term, Index uint64
}

// Terms returns the terms of the log's entries in ascending order, and the last index. The first
// term is that of the entry before the log start (see [Partition.Previous]).
func (p *Partition) Terms() (terms []TermStart, last uint64, err error) {
	p.lockEnds()
	defer p.unlockEnds()
	index, term := p.Previous()
	terms = []TermStart{{Term: term, Index: index}}
	err = p.read(func(v *view) error {
		last = v.last
		for {
			next, err := v.find(index, func(s *stored) bool { return s.term > term })
			if err != nil || next > last {
				return err
			}
			s, err := v.at(next)
			if err != nil {
				return err
			}
			index, term = next, s.term
			terms = append(terms, TermStart{Term: term, Index: index})
		}
	})
	return terms, last, err
}
