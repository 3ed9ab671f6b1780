package match

import (
	"cmp"
	"slices"
)

// Due says how many times the work of an item may have been done. A call that has failed may not have been done at all,
// and one that was repeated may have been done at each attempt.
type Due func(Item) (least, most int)

// Gap is an item of which an output has too few or too many records. It is small, as there may be a million.
type Gap struct {
	Item    Item
	Records int32
	// Certain is false if there is another explanation, such as a serial id that looks like a marker.
	Certain bool

	rank rank
}

// Difference is how the records of a run differ from a pattern.
type Difference struct {
	Missing, Extra []Gap
	// Unknown describes a record that may stand for other work than usual. It completes a sentence about the output.
	Unknown string

	pattern *Pattern
	records Records
	// unknown is the first record that has no marker and no known shape, and unknownNumber the first such one with a number.
	unknown, unknownNumber *Record
}

// Compare compares the records of a run with the pattern.
func (p *Pattern) Compare(records Records, due Due) *Difference {
	records = p.Current(records)
	d := &Difference{pattern: p, records: records}
	d.findGaps(d.countFingerprints(), due)
	d.weighGaps(due)
	// An unknown record does not matter where markers account for all the work, or for all the records of a log.
	accountedFor := (p.Traced > 0 && p.Untraced() == 0) || (p.Layout == Log && p.Unmarked == 0)
	if accountedFor && d.unknownNumber != nil && p.MayOnlyCount() { // The markers may be a running count, which this record continues.
		d.unknown = d.unknownNumber
		accountedFor = false
	}
	if len(d.Missing) == 0 && d.unknown != nil && !accountedFor {
		d.Unknown = "has " + d.unknown.Quote() + ", which no run without faults had"
	}
	return d
}

// LacksMarkers reports whether the markers of some item are certainly missing.
func (d *Difference) LacksMarkers() bool {
	return slices.ContainsFunc(d.Missing, func(g Gap) bool { return g.Certain && !g.isShape() })
}

// BeyondMarkers reports whether there is more to explain than markers that are missing, and records that are repeated.
func (d *Difference) BeyondMarkers() bool {
	isUncertain := func(g Gap) bool { return !g.Certain }
	mayHaveChanged := slices.ContainsFunc(d.Missing, Gap.isShape) || (len(d.Missing) > 0 && d.HasUnknown())
	return d.Unknown != "" || mayHaveChanged || slices.ContainsFunc(d.Missing, isUncertain) || slices.ContainsFunc(d.Extra, isUncertain)
}

// HasUnknown reports whether there is a record without markers that no run without faults had.
func (d *Difference) HasUnknown() bool { return d.unknown != nil }

// KeepOnlyMarkers forgets all differences in records without markers.
func (d *Difference) KeepOnlyMarkers() {
	d.Missing = slices.DeleteFunc(d.Missing, Gap.isShape)
	d.Extra = slices.DeleteFunc(d.Extra, Gap.isShape)
	d.Unknown = ""
}

// KeepOnlyRepeats forgets all differences but extra records, and takes those to be certain.
func (d *Difference) KeepOnlyRepeats() {
	d.Missing = nil
	for i := range d.Extra {
		d.Extra[i].Certain = true
	}
}

func (g Gap) isShape() bool { return g.rank == wholeRecord }

// countFingerprints counts the records with each fingerprint. Equal shapes are counted at the first.
func (d *Difference) countFingerprints() []int32 {
	p := d.pattern
	counts := make([]int32, len(p.fingerprints))
	f := finder{Pattern: p}
	for _, r := range d.records.All() {
		hits := f.allMarkers(r)
		// A batch may have an item twice. Other records may name their item as often as they like.
		countsRepeats := isBatch(hits) && !p.repeatsInRecord
		for i, h := range hits {
			isRepeat := i > 0 && hits[i-1].position == h.position
			if !isRepeat || (countsRepeats && h.word.field == inValue) {
				counts[h.position]++
			}
		}
		if len(hits) > 0 || p.Varies {
			continue
		}
		i, known := p.findShape(r)
		if known {
			counts[i]++
		} else {
			d.noteUnknown(r, f.words)
		}
	}
	return counts
}

func (d *Difference) noteUnknown(r Record, words []word) {
	if d.unknown == nil {
		d.unknown = &r
	}
	if d.unknownNumber == nil && slices.ContainsFunc(words, func(w word) bool { return w.number }) {
		d.unknownNumber = &r
	}
}

// findGaps finds the items whose fingerprints are too rare or too frequent.
func (d *Difference) findGaps(counts []int32, due Due) {
	p := d.pattern
	// These are the records with one hash that are left once the least, or the most, for each item is taken away.
	var overLeast, overMost int
	for i, s := range p.fingerprints {
		if i == 0 || p.fingerprints.isLast(i-1) {
			overLeast = int(counts[i])
			overMost = int(counts[i])
		}
		least, most := due(s.item)
		least *= int(s.count)
		overLeast -= least
		overMost -= most * int(s.count)
		if least > 0 && overLeast < 0 {
			d.Missing = append(d.Missing, Gap{Item: s.item, Records: int32(min(least, -overLeast)), rank: s.rank})
		}
		if p.fingerprints.isLast(i) && overMost > 0 {
			d.Extra = append(d.Extra, Gap{Item: s.item, Records: int32(overMost), rank: s.rank})
		}
	}
}

// weighGaps decides which gaps are certain, with the help of the number of records.
func (d *Difference) weighGaps(due Due) {
	p := d.pattern
	var owed int64
	for it := range Item(p.Work.Len()) {
		least, _ := due(it)
		owed += int64(least)
	}
	got, usual, items := int64(d.records.Len()), int64(p.Records.Len()), int64(p.Work.Len())
	d.Missing = p.weigh(d.Missing, got < usual*owed/max(1, items), d.unknown != nil)
	d.Extra = p.weigh(d.Extra, got > usual, false)
	// A failed call excuses each record that it may have caused. But if each call has a record, the others must have one.
	if len(d.Missing) == 0 && !p.HasMarkers() && !p.Varies && usual >= items && got < owed {
		d.Missing = []Gap{{Item: Item(items), Records: int32(owed - got), rank: wholeRecord}}
	}
}

// weigh leaves one gap for each item, and decides which are certain. numberAgrees is set if the number of records differs
// in the same direction. mayHaveChanged is set if a record that is missing may be there in an unknown form.
func (p *Pattern) weigh(gaps []Gap, numberAgrees, mayHaveChanged bool) []Gap {
	if len(gaps) == 0 {
		return nil
	}
	intactFingerprints := make([]int32, p.Work.Len()+p.Records.Len()) // those of each item that have no gap
	for _, s := range p.fingerprints {
		intactFingerprints[s.item]++
	}
	for _, g := range gaps {
		intactFingerprints[g.Item]--
	}
	slices.SortFunc(gaps, func(a, b Gap) int { return cmp.Or(cmp.Compare(a.Item, b.Item), cmp.Compare(b.Records, a.Records)) })
	gaps = slices.CompactFunc(gaps, func(a, b Gap) bool { return a.Item == b.Item })
	for i, g := range gaps {
		switch {
		case g.rank == plainWord:
			gaps[i].Certain = true
		case g.rank == labeledNumber: // In a row, it may be an amount that has changed.
			gaps[i].Certain = p.Layout == Log || intactFingerprints[g.Item] == 0
		case mayHaveChanged:
			gaps[i].Certain = false
		case g.rank == weakNumber: // It may be a serial id, and a service may only count its calls.
			gaps[i].Certain = intactFingerprints[g.Item] == 0 && (numberAgrees || p.Work.Topic(g.Item) != "")
		default:
			gaps[i].Certain = g.rank != wholeRecord || p.shapesShowWork()
		}
	}
	return gaps
}

// shapesShowWork reports whether the records without markers stand for work. Otherwise they may be summaries or heartbeats.
func (p *Pattern) shapesShowWork() bool {
	if p.Work.Len() == 0 || p.Layout == Table {
		return true
	}
	return p.Untraced() > 0 && (p.distinct || p.Unmarked >= p.Untraced())
}

// Overtaken returns the items that first appear after a later item with the same key and from the same partition of
// their source.
func (p *Pattern) Overtaken(records Records, due Due) (late []Gap) {
	type lane struct {
		key       string
		source    *Source
		partition int32
	}
	if p.Layout != Log {
		return nil
	}
	partitions := p.partitions()
	seen := make([]bool, len(partitions))
	latest := map[lane]Item{}
	f := finder{Pattern: p}
	for _, r := range records.All() {
		if r.Key == "" {
			continue
		}
		hits := f.identify(r)
		slices.SortFunc(hits, func(a, b hit) int { return cmp.Compare(a.item, b.item) })
		for _, h := range hits {
			least, _ := due(h.item)
			if seen[h.item] || least == 0 {
				continue
			}
			seen[h.item] = true
			source, _ := p.Work.find(h.item)
			l := lane{r.Key, source, partitions[h.item]}
			if h.item < latest[l] {
				late = append(late, Gap{Item: h.item, Records: 1, Certain: true})
			}
			latest[l] = max(latest[l], h.item)
		}
	}
	return late
}

// partitions returns the partition of each item.
func (p *Pattern) partitions() (all []int32) {
	for _, s := range append(slices.Clone(p.Work.sources), Source{Records: p.Records}) {
		for _, r := range s.Records.All() {
			all = append(all, r.Partition)
		}
	}
	return all
}
