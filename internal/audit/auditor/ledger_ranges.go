package auditor

import (
	"cmp"
	"math/big"
	"math/bits"
	"slices"
	"time"

	"github.com/minikafka/minikafka/server/audit"
)

// offsetRange is a range of offsets that were acknowledged.
type offsetRange struct {
	epoch int32
	// mixed is set if it has the records of several producers. They all have the acks of producer, and all or none are seeded.
	mixed       bool
	first, last int64
	count       int64 // fewer than the offsets if there are gaps
	// offsets is set if it has gaps. Bit i stands for the offset first+i. It is never changed.
	offsets  *big.Int
	producer *audit.Producer
	txn      *transaction // nil without one
	since    time.Time    // the first acknowledgement
}

// ones returns a number with n bits that are all set.
func ones(n int64) *big.Int {
	one := big.NewInt(1)
	all := new(big.Int).Lsh(one, uint(n))
	return all.Sub(all, one)
}

// withOffsets returns the range with other offsets, which count from base.
func (r offsetRange) withOffsets(base int64, offsets *big.Int) offsetRange {
	skipped := offsets.TrailingZeroBits()
	r.first = base + int64(skipped)
	r.last = base + int64(offsets.BitLen()) - 1
	r.offsets = new(big.Int).Rsh(offsets, skipped)
	r.count = 0
	for _, word := range offsets.Bits() {
		r.count += int64(bits.OnesCount(uint(word)))
	}
	return r
}

// cut returns the parts of a range before and from an offset.
func (r offsetRange) cut(at int64) (before, after offsetRange) {
	at = max(r.first, min(at, r.last+1))
	n := at - r.first
	if r.offsets != nil {
		return r.withOffsets(r.first, new(big.Int).And(r.offsets, ones(n))), r.withOffsets(at, new(big.Int).Rsh(r.offsets, uint(n)))
	}
	before, after = r, r
	before.last = at - 1
	before.count = n
	after.first = at
	after.count = r.count - n
	return before, after
}

func (r offsetRange) empty() bool { return r.first > r.last }

func (r *offsetRange) hasOffset(offset int64) bool {
	return offset >= r.first && offset <= r.last && (r.offsets == nil || r.offsets.Bit(int(offset-r.first)) == 1)
}

// has reports whether a batch is in the range. Its last record decides, as in [attempt.lost].
func (r *offsetRange) has(a *attempt) bool { return r.epoch == a.epoch && r.hasOffset(a.last()) }

// sender returns the producer, or nil if they were several.
func (r *offsetRange) sender() *audit.Producer {
	if r.mixed {
		return nil
	}
	return r.producer
}

// appendRanges appends the ranges or losses that are not empty.
func appendRanges[R interface{ empty() bool }](all []R, more ...R) []R {
	return append(all, slices.DeleteFunc(more, R.empty)...)
}

func byOffset(a, b offsetRange) int {
	return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.first, b.first))
}

// mergedOffsets is the size of the blocks of offsets within which ranges are merged.
const mergedOffsets = 1 << 14

// mergeRanges joins the ranges that differ only in their producers, at the price of one bit for each offset. So losses
// are always counted exactly. It drops aborted transactions.
func mergeRanges(ranges []offsetRange) (merged []offsetRange) {
	type class struct {
		epoch  int32
		block  int64
		acks   int16
		seeded bool
		open   *transaction
	}
	index := map[class]int{}
	for _, r := range ranges {
		if !r.txn.uncommitted() {
			r.txn = nil
		}
		key := class{r.epoch, r.first / mergedOffsets, r.producer.Acks, seeds(r.producer), r.txn}
		i, known := index[key]
		switch {
		case r.txn != nil && r.txn.ended && !r.txn.asked:
		case r.last/mergedOffsets != key.block:
			merged = append(merged, r)
		case known:
			merged[i] = merged[i].join(r)
		default:
			index[key] = len(merged)
			merged = append(merged, r)
		}
	}
	return merged
}

func (r offsetRange) join(other offsetRange) offsetRange {
	r.mixed = r.mixed || other.mixed || r.producer.Identity() != other.producer.Identity()
	if other.since.Before(r.since) {
		r.since = other.since
	}
	base := min(r.first, other.first)
	union := r.bitsFrom(base)
	return r.withOffsets(base, union.Or(union, other.bitsFrom(base)))
}

// bitsFrom returns a new number in which bit i stands for the offset base+i.
func (r *offsetRange) bitsFrom(base int64) *big.Int {
	offsets := r.offsets
	if offsets == nil {
		offsets = ones(r.count)
	}
	return new(big.Int).Lsh(offsets, uint(r.first-base))
}

// rangeAt returns the acknowledged range with an offset, or nil.
func (p *partitionEvidence) rangeAt(offset int64) *offsetRange { return rangeWith(p.acked, offset) }

// rangeWith returns the one of some sorted ranges that has an offset, or nil.
func rangeWith(ranges []offsetRange, offset int64) *offsetRange {
	after, _ := slices.BinarySearchFunc(ranges, offset+1, func(r offsetRange, at int64) int { return cmp.Compare(r.first, at) })
	for i := after - 1; i >= 0; i-- { // Merged ranges overlap within their block.
		if ranges[i].hasOffset(offset) {
			return &ranges[i]
		}
		if ranges[i].first/mergedOffsets < offset/mergedOffsets {
			break
		}
	}
	return nil
}
