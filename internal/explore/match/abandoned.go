package match

import "slices"

// mostCompared limits the missing records that are compared with all the output.
const mostCompared = 20

// Confirm makes the gaps certain whose records the program is known to have given up on, unless some record may be
// another version of them. So an unrelated record, such as a warning about the failed send, hides no loss.
func (d *Difference) Confirm(gaps []Gap, abandoned []Record) {
	p := d.pattern
	// In a table, a later record may rightly have taken the place of an abandoned one.
	if p.Layout != Log || !slices.ContainsFunc(gaps, func(g Gap) bool { return !g.Certain }) {
		return
	}
	for _, r := range abandoned[:min(len(abandoned), mostCompared)] {
		if d.hasOtherVersion(r) {
			continue
		}
		items := p.itemsLike(r)
		for i, g := range gaps {
			gaps[i].Certain = g.Certain || items[g.Item]
		}
	}
}

// itemsLike returns the items that have the markers of a record, or else its shape.
func (p *Pattern) itemsLike(r Record) map[Item]bool {
	items := map[Item]bool{}
	for _, it := range p.Items(r) {
		items[it] = true
	}
	if len(items) > 0 {
		return items
	}
	shape := p.shape(r)
	for _, s := range p.fingerprints {
		if s.hash == shape {
			items[s.item] = true
		}
	}
	return items
}

// hasOtherVersion reports whether a record of the run resembles a missing one, and belongs to no other item.
func (d *Difference) hasOtherVersion(missing Record) bool {
	p := d.pattern
	own := p.Items(missing)
	for _, r := range d.records.All() {
		items := p.Items(r)
		_, known := p.findShape(r)
		isUnknown := len(items) == 0 && !known
		sharesItem := slices.ContainsFunc(items, func(it Item) bool { return slices.Contains(own, it) })
		switch {
		case (isUnknown || sharesItem) && r.WithoutIDs() == missing.WithoutIDs():
			return true
		case isUnknown && (r.IsBinary() || (len(own) == 0 && hasHalfTheWords(r, missing))):
			return true
		}
	}
	return false
}

// hasHalfTheWords reports whether the value of a record has at least half the words of another.
func hasHalfTheWords(r, of Record) bool {
	has := map[uint64]bool{}
	for _, w := range r.valueWords() {
		has[w.bare] = true
	}
	words := of.valueWords()
	total := len(words)
	lacking := slices.DeleteFunc(words, func(w word) bool { return has[w.bare] })
	return 2*len(lacking) <= total
}
