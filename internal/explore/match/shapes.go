package match

import (
	"hash/maphash"
	"slices"
	"strings"
)

var hashSeed = maphash.MakeSeed()

// learnShapes makes each record without a marker an item. If the runs do not agree on their shapes, all get the same
// one, so that only their number is compared.
func (p *Pattern) learnShapes(runs []Records) {
	rest := p.unmarked(runs)
	p.Unmarked = rest[0].Len()
	p.Varies = !sameLen(rest)
	if p.Varies || p.Unmarked == 0 {
		return
	}
	if stable := stableWords(rest); agree(rest, stable.shape) {
		p.stable = stable
	}
	p.addShapes()
}

// UseRows makes the whole text of each row its shape, in place of its stable words.
func (p *Pattern) UseRows(text func(Record) string) {
	p.rowText = text
	if !p.Varies {
		p.fingerprints.keep(func(i int) bool { return p.fingerprints[i].rank != wholeRecord })
		p.addShapes()
	}
}

func (p *Pattern) addShapes() {
	var shapes index
	f := finder{Pattern: p}
	for i, r := range p.Records.All() {
		if len(f.markers(r)) == 0 {
			shapes = append(shapes, fingerprint{hash: p.shape(r), item: Item(p.Work.Len() + i), count: 1, rank: wholeRecord})
			p.distinct = p.distinct || shapes[0].hash != shapes[len(shapes)-1].hash
		}
	}
	p.fingerprints = append(shapes, p.fingerprints...)
	p.fingerprints.sort()
}

// findShape returns the position of the first fingerprint with the shape of a record.
func (p *Pattern) findShape(r Record) (position int, known bool) {
	return p.fingerprints.find(p.shape(r))
}

// shape returns the hash of a row, or else of the stable words of a record.
func (p *Pattern) shape(r Record) uint64 {
	if p.rowText != nil {
		return maphash.String(hashSeed, p.rowText(r))
	}
	return p.stable.shape(r)
}

// vocabulary has the ingredients of shapes that all runs have.
type vocabulary index

// ingredients returns a record's whole words, except clocks. Binary keys and values may have no words, so each counts as
// one too.
func ingredients(r Record) []word {
	words := slices.DeleteFunc(r.words(nil), func(w word) bool { return w.part || w.isClock() })
	for _, text := range [...]string{r.Key, r.Text()} {
		if isBinary(text) {
			words = append(words, word{hash: maphash.String(hashSeed, text)})
		}
	}
	return words
}

// stableWords leaves out a whole series if one of its words is not in all runs: a random temperature of 23.4 may be in
// all of them by chance.
func stableWords(runs []Records) vocabulary {
	var stable index
	for run, records := range runs {
		stable = collect(records, func(w word) (uint64, bool) { return w.hash, run == 0 || stable.has(w.hash) })
	}
	random := collect(runs[0], func(w word) (uint64, bool) { return w.series(), w.isID() && !stable.has(w.hash) })
	if len(random) == 0 {
		return vocabulary(stable)
	}
	return vocabulary(collect(runs[0], func(w word) (uint64, bool) {
		isRandom := w.isID() && random.has(w.series())
		return w.hash, stable.has(w.hash) && !isRandom
	}))
}

// collect returns the hashes that pick wants for the ingredients of some records.
func collect(records Records, pick func(word) (hash uint64, wanted bool)) (hashes index) {
	for _, r := range records.All() {
		for _, w := range ingredients(r) {
			if hash, wanted := pick(w); wanted {
				hashes.add(fingerprint{hash: hash})
			}
		}
	}
	hashes.tidy()
	return hashes
}

// shape returns a hash of the parts of a record that are in the vocabulary.
func (v vocabulary) shape(r Record) (shape uint64) {
	if len(v) == 0 {
		return 0
	}
	for _, w := range ingredients(r) {
		if index(v).has(w.hash) {
			shape = combine(shape, w.hash)
		}
	}
	return shape
}

func verbatim(r Record) uint64 { return maphash.Comparable(hashSeed, [...]string{r.Key, r.Value}) }

// agree reports whether all runs have each hash equally often.
func agree(runs []Records, hash func(Record) uint64) bool {
	sums := make([]uint64, len(runs))
	for i, records := range runs {
		for _, r := range records.All() {
			sums[i] += maphash.Comparable(hashSeed, hash(r))
		}
	}
	return len(slices.Compact(sums)) == 1
}

// masked returns the value of a record with "*" in place of some words.
func masked(r Record, hidden func(word) bool) string {
	var kept strings.Builder
	text, from := r.Text(), 0
	for _, w := range r.valueWords() {
		if hidden(w) {
			kept.WriteString(text[from:w.at] + "*")
			from = w.at + len(w.text)
		}
	}
	return kept.String() + text[from:]
}

// WithoutIDs returns the value of a record with "*" in place of its numbers and ids.
func (r Record) WithoutIDs() string { return masked(r, word.isID) }

// Alike reports whether there are records, and their values differ in nothing but numbers and ids, as heartbeats do.
func (r Records) Alike() bool {
	var first string
	for i, record := range r.All() {
		text := record.WithoutIDs()
		if record.Key != "" && strings.Contains(record.Value, "\x00") { // the numbers in a binary value are no words
			text = record.Key + strings.Repeat("*", len(record.Value))
		}
		if i > 0 && text != first {
			return false
		}
		first = text
	}
	return r.Len() > 0
}
