package backstage

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/server/audit"
)

// seen counts the records of findings. It cannot hold whole findings, because a finding grows when the same cause hits
// further records.
type seen map[sighting]int64

// sighting is one record of a finding, or without a record the whole finding, or the total of such findings.
type sighting struct {
	kind         audit.Kind
	topic, group string
	partition    int32
	record       audit.Record
	beganNs      int64 // only for a whole finding
	isTotal      bool
}

func recordOf(f *audit.Finding, r audit.Record) sighting {
	return sighting{kind: f.Kind, topic: f.Topic, group: f.Group, partition: f.Partition, record: r}
}

func wholeOf(f *audit.Finding) sighting {
	s := recordOf(f, audit.Record{})
	s.beganNs = f.Time.UnixNano()
	return s
}

// totalOf stands for all findings of the same kind and place.
func totalOf(f *audit.Finding) sighting {
	s := recordOf(f, audit.Record{})
	s.isTotal = true
	return s
}

// size counts a broken promise that is about no records as one.
func size(f *audit.Finding) int64 { return max(f.Count, 1) }

func seenIn(r *audit.Report) seen {
	s := seen{}
	for _, f := range r.Findings {
		// These kinds describe the present. If a later test meets them again, they are its own.
		if f.Kind == audit.Missing || f.Kind == audit.Extra || f.Kind == audit.Unavailable {
			continue
		}
		s[totalOf(&f)] += size(&f)
		s[wholeOf(&f)] += size(&f)
		for _, record := range f.All {
			s[recordOf(&f, record)]++
		}
	}
	return s
}

// with returns the union of both.
func (s seen) with(other seen) seen {
	if len(other) == 0 {
		return s
	}
	union := maps.Clone(other)
	for what, n := range s {
		union[what] = max(union[what], n)
	}
	return union
}

// removeFrom returns a copy of a report without the records that were seen.
func (s seen) removeFrom(r *audit.Report) *audit.Report {
	rest := *r
	if len(s) == 0 {
		return &rest
	}
	left := maps.Clone(s)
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

// takeFrom removes the records that both have from both, and reports whether any of the finding is left. Records whose
// contents the audit does not know are compared by their number. The total keeps one seen record from excusing two:
// one by its contents, and another by that number.
func (s seen) takeFrom(f *audit.Finding) bool {
	var unseen []audit.Record
	for _, record := range f.All {
		if s.take(recordOf(f, record), 1) == 0 || s.take(totalOf(f), 1) == 0 {
			unseen = append(unseen, record)
		}
	}
	taken := int64(len(f.All) - len(unseen))
	s.take(wholeOf(f), taken)
	unnamed := s.take(wholeOf(f), size(f)-int64(len(f.All)))
	taken += s.take(totalOf(f), unnamed)
	if taken == 0 {
		return true
	}
	f.Count -= taken
	f.All = unseen
	f.Records = unseen[:min(len(unseen), len(f.Records))]
	if f.Count > 0 && f.Count == int64(len(unseen)) {
		f.First = unseen[0].Offset
	}
	return f.Count > 0
}

// take lowers a count by up to n, and returns by how much.
func (s seen) take(what sighting, n int64) int64 {
	n = max(min(n, s[what]), 0)
	s[what] -= n
	return n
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
