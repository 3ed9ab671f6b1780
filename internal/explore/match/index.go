package match

import (
	"cmp"
	"slices"
)

// fingerprint is a word or a shape that stands for an item.
type fingerprint struct {
	hash uint64
	item Item
	// count is the number of records that have the fingerprint because of that item, in a run without faults.
	count uint16
	rank  rank
}

// rank says how safely a fingerprint stands for its item. Lower is safer.
type rank uint8

const (
	plainWord     rank = iota
	labeledNumber      // a number with the same label as in the item
	weakNumber         // a number with another label, which may be a serial id
	ownWord            // a word that no call and no input record has
	wholeRecord        // the shape of a record
)

// index finds fingerprints by their hashes. It is a sorted list, as a map would take three times the memory.
type index []fingerprint

// add adds a fingerprint. Until tidy is called, the index cannot be searched.
func (x *index) add(s fingerprint) {
	const small = 1024
	if len(*x) == cap(*x) && len(*x) >= small {
		x.tidy()
		*x = slices.Grow(*x, len(*x)/4)
	}
	*x = append(*x, s)
}

// tidy sorts the fingerprints, and leaves one for each hash. A fingerprint of several items then belongs to NoItem.
func (x *index) tidy() {
	x.sort()
	kept := (*x)[:0]
	for _, s := range *x {
		last := len(kept) - 1
		if last < 0 || kept[last].hash != s.hash {
			kept = append(kept, s)
		} else if kept[last].item != s.item {
			kept[last].item = NoItem
		}
	}
	*x = kept
}

func (x index) sort() {
	slices.SortFunc(x, func(a, b fingerprint) int { return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.item, b.item)) })
}

// find returns the position of the first fingerprint with a hash.
func (x index) find(hash uint64) (int, bool) {
	return slices.BinarySearchFunc(x, hash, func(s fingerprint, hash uint64) int { return cmp.Compare(s.hash, hash) })
}

func (x index) has(hash uint64) bool {
	_, found := x.find(hash)
	return found
}

// isLast reports whether no later fingerprint has the same hash as the one at a position. Only shapes can have equal hashes.
func (x index) isLast(i int) bool { return i+1 == len(x) || x[i+1].hash != x[i].hash }

// keep removes the fingerprints for whose position wanted is false.
func (x *index) keep(wanted func(i int) bool) {
	kept := 0
	for i, s := range *x {
		if wanted(i) {
			(*x)[kept] = s
			kept++
		}
	}
	*x = (*x)[:kept]
}
