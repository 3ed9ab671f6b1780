package match

import "slices"

// MostRows limits the memory for rows. Larger outputs are compared only by their fingerprints.
const MostRows = 100_000

// Layout says what the records of an output are.
type Layout int

// The layouts.
const (
	Log   Layout = iota // records that stay as they are written
	Table               // a topic in which only the last record of each key counts
	Lines               // the rows of a table outside Kafka, without keys
)

// Pattern is what all runs without faults have in common in one output.
type Pattern struct {
	Work   *Work
	Layout Layout
	// Records are those of the first run. Of a [Table], they are the last of each key.
	Records Records
	// Traced is the number of calls and input records that have markers.
	Traced int
	// Unmarked is the number of records without markers. If it Varies between runs, those records are not compared.
	Unmarked int
	Varies   bool
	// Exact is set if all runs have the same keys and values.
	Exact bool

	// fingerprints has the markers, and a shape for each record without one.
	fingerprints index
	// stable has the words that make up shapes, and distinct is set if there are different shapes.
	stable   vocabulary
	distinct bool
	// rowText returns the shape of a row instead, if it is not nil.
	rowText func(Record) string
	// repeatsInRecord is set if a marker may be in one record twice without faults.
	repeatsInRecord bool
}

// Learn returns the pattern of an output's records in some runs without faults. ownMarkers says whether a record may
// have markers that no call and no input record has.
func Learn(work *Work, runs []Records, layout Layout, ownMarkers bool) *Pattern {
	p := &Pattern{Work: work, Layout: layout, Exact: agree(runs, verbatim)}
	runs = slices.Clone(runs)
	for i, records := range runs {
		runs[i] = p.Current(records)
	}
	p.Records = runs[0]
	p.learnMarkers(runs)
	if ownMarkers {
		p.learnOwnMarkers(runs)
	}
	p.learnShapes(runs)
	f := finder{Pattern: p}
	for _, r := range p.Records.All() {
		p.repeatsInRecord = p.repeatsInRecord || len(f.allMarkers(r)) > len(f.markers(r))
	}
	return p
}

// Current returns the records that count: of a [Table], only the last of each key.
func (p *Pattern) Current(records Records) Records {
	if p.Layout == Table {
		return records.lastOfEachKey()
	}
	return records
}

// HasMarkers reports whether some record has a marker.
func (p *Pattern) HasMarkers() bool { return p.Unmarked < p.Records.Len() }

// HasFanOut reports whether several records have the same marker.
func (p *Pattern) HasFanOut() bool {
	return slices.ContainsFunc(p.fingerprints, func(s fingerprint) bool { return s.count > 1 })
}

// MayOnlyCount reports whether the records name their work by nothing but numbers. These may be a running count, as "1" is
// after the input "order-1".
func (p *Pattern) MayOnlyCount() bool {
	isName := func(s fingerprint) bool { return s.rank != weakNumber && s.rank != wholeRecord }
	return p.Work.Len() > 0 && p.Records.Len() > 0 && !slices.ContainsFunc(p.fingerprints, isName)
}

// OnlyCounted reports whether nothing tells the records apart.
func (p *Pattern) OnlyCounted() bool { return !p.HasMarkers() && !p.distinct }

// Untraced returns the number of calls and input records that have no markers in this output.
func (p *Pattern) Untraced() int { return p.Work.Len() - p.Traced }

// hit is a fingerprint that a record has.
type hit struct {
	fingerprint
	position int  // in the index
	word     word // of a marker
}

// finder finds the fingerprints of records. It reuses its memory, so a result is valid only until the next call.
type finder struct {
	*Pattern
	words []word
	hits  []hit
}

// allMarkers returns each occurrence of a marker in a record. Those of one marker are adjacent.
func (f *finder) allMarkers(r Record) []hit {
	f.words = r.words(f.words[:0])
	f.hits = f.hits[:0]
	for _, w := range f.words {
		if i, found := f.fingerprints.find(w.hash); found {
			f.hits = append(f.hits, hit{f.fingerprints[i], i, w})
		}
	}
	slices.SortStableFunc(f.hits, func(a, b hit) int { return a.position - b.position })
	return f.hits
}

// markers returns each marker of a record once.
func (f *finder) markers(r Record) []hit {
	return slices.CompactFunc(f.allMarkers(r), func(a, b hit) bool { return a.position == b.position })
}

// identify returns the markers of a record, or else its shape if no other item has the same.
func (f *finder) identify(r Record) []hit {
	hits := f.markers(r)
	if len(hits) > 0 {
		return hits
	}
	i, known := f.findShape(r)
	if known && f.fingerprints.isLast(i) {
		return []hit{{fingerprint: f.fingerprints[i], position: i}}
	}
	return nil
}

// Items returns the items whose markers a record has, sorted.
func (p *Pattern) Items(r Record) (items []Item) {
	f := finder{Pattern: p}
	for _, h := range f.markers(r) {
		items = append(items, h.item)
	}
	slices.Sort(items)
	return slices.Compact(items)
}

// isBatch reports whether some markers belong to several items.
func isBatch(hits []hit) bool {
	return slices.ContainsFunc(hits, func(h hit) bool { return h.item != hits[0].item })
}

// Marked returns those of the pattern's records that have markers.
func (p *Pattern) Marked() Records {
	f := finder{Pattern: p}
	return p.Records.Filter(func(_ int, r Record) bool { return len(f.markers(r)) > 0 })
}

// First returns the first of some records of this output that belongs to an item.
func (p *Pattern) First(it Item, records Records) (first Record, found bool) {
	f := finder{Pattern: p}
	for _, r := range records.All() {
		if slices.ContainsFunc(f.identify(r), func(h hit) bool { return h.item == it }) {
			return r, true
		}
	}
	return Record{}, false
}

// RecordOf returns the first record that an item has without faults.
func (p *Pattern) RecordOf(it Item) Record {
	if !p.Work.Has(it) {
		return p.Records.At(int(it) - p.Work.Len())
	}
	r, _ := p.First(it, p.Records)
	return r
}

// Mentions returns the items that a record of any topic names: calls and input records in whatever format, and the
// records of this output of which it is a copy.
func (p *Pattern) Mentions(topic string, r Record) []Item {
	items := p.Work.mentions(topic, r)
	f := finder{Pattern: p}
	for _, h := range f.identify(r) {
		if h.rank >= weakNumber && !slices.Contains(items, h.item) {
			items = append(items, h.item)
		}
	}
	return items
}
