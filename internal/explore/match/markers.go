package match

import (
	"cmp"
	"math"
	"slices"
)

// learnMarkers finds the words of calls and input records that are markers in this output.
func (p *Pattern) learnMarkers(runs []Records) {
	own := p.Work.itemWords()
	p.fingerprints = make(index, 0, min(len(own), p.Records.Len())+1)
	var words []word
	for _, r := range p.Records.All() {
		words = r.words(words[:0])
		for _, w := range words {
			if s, found := own.fingerprintOf(w); found {
				p.fingerprints.add(s)
			}
		}
	}
	p.keepStable(runs)
	p.dropCoincidences()
	// Where records change, a number is an id only if each item has a marker. Otherwise it may as well be a total.
	_, repeatsKeys := p.Records.RepeatedKey()
	if (p.Layout != Log || repeatsKeys) && slices.Contains(p.bestRanks(), wholeRecord) {
		p.fingerprints.keep(func(i int) bool { return p.fingerprints[i].rank == plainWord })
	}
	for _, best := range p.bestRanks() {
		if best != wholeRecord {
			p.Traced++
		}
	}
}

// keepStable counts the records with each marker, and keeps the markers on whose counts all runs agree.
func (p *Pattern) keepStable(runs []Records) {
	p.fingerprints.tidy()
	for run, records := range runs {
		counts := make([]int32, len(p.fingerprints))
		f := finder{Pattern: p}
		for _, r := range records.All() {
			for _, h := range f.markers(r) {
				counts[h.position]++
			}
		}
		if run == 0 {
			for i, count := range counts {
				p.fingerprints[i].count = uint16(min(count, math.MaxUint16))
			}
		}
		p.fingerprints.keep(func(i int) bool { return counts[i] == int32(p.fingerprints[i].count) })
	}
}

// dropCoincidences removes the words that only seem to be markers.
func (p *Pattern) dropCoincidences() {
	// An item needs only its safest markers. The quantity 2 of the order "o-7" is also the serial id of another row.
	best := p.bestRanks()
	p.fingerprints.keep(func(i int) bool { return p.fingerprints[i].rank == best[p.fingerprints[i].item] })
	// A record belongs to the item with the rarest and safest marker. So "attempt 1" beside "order 2" is no marker.
	p.dropBeside(func(h, other hit) bool {
		return other.item != h.item && cmp.Or(cmp.Compare(other.count, h.count), cmp.Compare(other.rank, h.rank)) < 0
	})
	// In "3|3", nothing says which number is the order's, and which is a serial id.
	p.dropBeside(func(h, other hit) bool { return h.rank == weakNumber && other.hash == h.hash })
}

// dropBeside removes each marker that shares a record with another one that beats it.
func (p *Pattern) dropBeside(beaten func(h, other hit) bool) {
	const mostCompared = 64 // so that a large batch does not take quadratic time
	dropped := make([]bool, len(p.fingerprints))
	f := finder{Pattern: p}
	for _, r := range p.Records.All() {
		hits := f.allMarkers(r)
		for i, h := range hits {
			for k := max(0, i-mostCompared); k < min(len(hits), i+mostCompared); k++ {
				if k != i && beaten(h, hits[k]) {
					dropped[h.position] = true
				}
			}
		}
	}
	p.fingerprints.keep(func(i int) bool { return !dropped[i] })
}

// bestRanks returns the best rank among the markers of each call and input record, or wholeRecord if it has none.
func (p *Pattern) bestRanks() []rank {
	best := slices.Repeat([]rank{wholeRecord}, p.Work.Len())
	for _, s := range p.fingerprints {
		best[s.item] = min(best[s.item], s.rank)
	}
	return best
}

// unmarked returns the records of each run that have no marker.
func (p *Pattern) unmarked(runs []Records) (rest []Records) {
	if len(p.fingerprints) == 0 {
		return runs
	}
	f := finder{Pattern: p}
	for _, records := range runs {
		rest = append(rest, records.Filter(func(_ int, r Record) bool { return len(f.markers(r)) == 0 }))
	}
	return rest
}

func sameLen(runs []Records) bool {
	return !slices.ContainsFunc(runs, func(r Records) bool { return r.Len() != runs[0].Len() })
}

// learnOwnMarkers gives unmarked records their unique words as markers. It learns nothing unless each of them
// has one, because a program that picks its values at random has some of them in all runs by chance.
func (p *Pattern) learnOwnMarkers(runs []Records) {
	rest := p.unmarked(runs)
	if rest[0].Len() == 0 {
		return
	}
	own := &Pattern{Work: p.Work, Records: rest[0], fingerprints: p.identifyingWords()}
	own.keepStable(rest)
	own.keepLongestSeries()
	allMarked := !slices.ContainsFunc(own.unmarked(rest), func(left Records) bool { return left.Len() > 0 })
	if allMarked {
		p.fingerprints = append(p.fingerprints, own.fingerprints...)
		p.fingerprints.sort()
	}
}

// identifyingWords returns the unique words of unmarked records, except clocks and what may be serial ids. A number
// with a label is a job's own id for its record.
func (p *Pattern) identifyingWords() (words index) {
	unique := uniqueWords(p.Records, Item(p.Work.Len()))
	f := finder{Pattern: p}
	for _, r := range p.Records.All() {
		if len(f.markers(r)) > 0 {
			continue
		}
		inClock := false
		for _, w := range f.words {
			inClock = w.isClock() || (inClock && w.part)
			s, found := unique.fingerprintOf(w)
			identifies := s.rank == plainWord || (s.rank == labeledNumber && p.Work.Len() == 0)
			byChance := len(w.text) < shortWord && isBinary(r.field(w.field))
			if found && identifies && !inClock && !byChance {
				words.add(fingerprint{hash: s.hash, item: s.item, rank: ownWord})
			}
		}
	}
	return words
}

// keepLongestSeries keeps the markers of each record that belong to one series, such as "order-1", "order-2" and so on.
// A word that is picked at random may be unique in all runs by chance, but its series is shorter.
func (p *Pattern) keepLongestSeries() {
	lengths := map[uint64]int{}
	f := finder{Pattern: p}
	for _, r := range p.Records.All() {
		for _, h := range f.markers(r) {
			if h.word.isID() {
				lengths[h.word.series()]++
			}
		}
	}
	longer := func(a, b hit) int {
		return cmp.Or(lengths[b.word.series()]-lengths[a.word.series()], clearer(a, b))
	}
	kept := make([]bool, len(p.fingerprints))
	for _, r := range p.Records.All() {
		hits := f.markers(r)
		slices.SortFunc(hits, longer)
		for _, h := range hits {
			kept[h.position] = h.word.series() == hits[0].word.series()
		}
	}
	p.fingerprints.keep(func(i int) bool { return kept[i] })
}

// clearer orders markers by how well a reader would recognize them: ids such as "o-1", then numbers, then other words.
// Among equals, the value comes before the key, and a whole word before its parts.
func clearer(a, b hit) int {
	class := func(w word) int {
		switch {
		case w.number:
			return 1
		case w.isID():
			return 0
		}
		return 2
	}
	x, y := a.word, b.word
	return cmp.Or(class(x)-class(y), cmp.Compare(x.field, y.field), x.at-y.at, len(y.text)-len(x.text))
}
