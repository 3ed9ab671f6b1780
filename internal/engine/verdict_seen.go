package engine

import (
	"hash/maphash"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/server/audit"
)

// seen is a set of the records in some findings. A finding grows when the same cause hits further records, so the set
// cannot hold whole findings. A value is never changed.
type seen struct {
	// counts decide how many records of a finding are left.
	counts basis.Origins
	// names help to choose the records that such a finding still names. They are counted by [nameOf].
	names map[uint64]int64
}

var nameSeed = maphash.MakeSeed()

func nameOf(topic string, r audit.Record) uint64 {
	if r.ID != "" { // A later report may no longer know its contents.
		r = audit.Record{Offset: r.Offset, Time: r.Time, ID: r.ID}
	}
	return maphash.String(nameSeed, topic) ^ maphash.Comparable(nameSeed, r)
}

func seenOf(findings []audit.Finding) seen {
	s := seen{names: map[uint64]int64{}}
	for _, f := range findings {
		s.counts = s.counts.Add(f.Basis.Origins)
		for _, record := range f.All {
			s.names[nameOf(f.Topic, record)]++
		}
	}
	return s
}

// seenIn is seenOf for a report, with the records that the calls of Sent have replaced.
func seenIn(r *audit.Report) seen {
	return seen{counts: r.Basis.Origins, names: seenOf(r.Findings).names}
}

// with returns the union of s and other.
func (s seen) with(other seen) seen {
	return seen{counts: union(s.counts, other.counts), names: union(s.names, other.names)}
}

func union[K comparable](a, b map[K]int64) map[K]int64 {
	if len(b) == 0 {
		return a
	}
	if len(a) == 0 {
		return b
	}
	both := maps.Clone(b)
	for key, n := range a {
		both[key] = max(both[key], n)
	}
	return both
}

// removeFrom returns a copy of a report without the records that were seen.
func (s seen) removeFrom(r *audit.Report) *audit.Report {
	rest := *r
	if len(s.counts) == 0 {
		return &rest
	}
	left := seen{counts: maps.Clone(s.counts), names: maps.Clone(s.names)}
	rest.Findings = []audit.Finding{}
	for _, f := range r.Findings {
		if left.takeFrom(&f) {
			rest.Findings = append(rest.Findings, f)
		}
	}
	rest.Producers = slices.Clone(r.Producers)
	for i, total := range rest.Producers {
		rest.Producers[i].Findings = countsOf(total.Producer, rest.Findings)
	}
	return &rest
}

// takeFrom removes the records that are in s and in f from both, and reports whether any record of f is left.
func (s seen) takeFrom(f *audit.Finding) bool {
	var all, taken int64
	for key, n := range f.Basis.Origins {
		known := min(n, s.counts[key])
		s.counts[key] -= known
		all += n
		taken += max(known-f.Basis.Replaced[key], 0)
	}
	if taken == 0 {
		return true
	}
	if f.Count == 0 { // Some broken promises are about no records.
		return taken < all
	}
	f.Count -= taken
	if f.Count <= 0 {
		return false
	}
	s.removeNames(f, taken)
	return true
}

// removeNames lets a finding name only records that are left after some were taken.
func (s seen) removeNames(f *audit.Finding, taken int64) {
	var unseen []audit.Record
	for _, record := range f.All {
		if key := nameOf(f.Topic, record); taken > 0 && s.names[key] > 0 {
			s.names[key]--
			taken--
		} else {
			unseen = append(unseen, record)
		}
	}
	if int64(len(unseen)) > f.Count {
		unseen = nil // Some were seen without their names, and nobody knows which.
	}
	f.All = unseen
	f.Records = unseen[:min(len(unseen), len(f.Records))]
	if f.Count == int64(len(unseen)) {
		f.First = unseen[0].Offset
	}
}

// countsOf returns the value of [audit.Total.Findings].
func countsOf(producer audit.Producer, findings []audit.Finding) map[audit.Kind]int64 {
	counts := map[audit.Kind]int64{}
	for _, f := range findings {
		if f.Producer == nil {
			continue
		}
		producer.Address = f.Producer.Address
		producer.ID = f.Producer.ID
		if producer == *f.Producer {
			counts[f.Kind] += f.Count
		}
	}
	return counts
}
