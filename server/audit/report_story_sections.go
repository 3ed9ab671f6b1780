package audit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/base/lists"
)

// section is a finding as a report shows it, which may stand for more of its kind and topic.
type section struct {
	Finding
	more        int // findings
	moreRecords int64
}

// sections returns up to limit sections, and the number of findings that are in none of them. Redelivered records are
// normal, and no section.
func (r *Report) sections(limit int) (sections []section, left int) {
	findings := slices.DeleteFunc(r.Find(Kinds()...), func(f Finding) bool { return f.Kind == Redelivered || r.repeatsAnother(f) })
	findings = append(findings, r.Basis.FailedSends...)
	for _, f := range findings {
		i := len(sections) - 1
		likePrevious := i >= 0 && sections[i].Kind == f.Kind && sections[i].Topic == f.Topic
		if likePrevious && len(findings) > limit {
			sections[i].more++
			sections[i].moreRecords += f.Count
			continue
		}
		sections = append(sections, section{Finding: f})
	}
	for len(sections) > limit {
		i := len(sections) - 1
		for j := i; j > 0; j-- { // Each kind keeps its first section, if possible.
			if sections[j].Kind == sections[j-1].Kind {
				i = j
				break
			}
		}
		left += 1 + sections[i].more
		sections = slices.Delete(sections, i, i+1)
	}
	return sections, left
}

// repeatsAnother reports whether a test's missing or extra records are those of another finding, such as a loss.
func (r *Report) repeatsAnother(f Finding) bool {
	if f.Site == "" || f.Basis.ExplainedBy == "" {
		return false
	}
	return slices.ContainsFunc(r.Findings, func(other Finding) bool {
		samePlace := other.Topic == f.Topic && (other.Partition == f.Partition || f.Kind == Extra) // A copy can be in another partition.
		return other.Kind == Kind(f.Basis.ExplainedBy) && samePlace && other.Time.Equal(f.Time) && other.Count == f.Count
	})
}

// describe returns a section in the form that explore uses too: the records, when, why, and what helps.
func (r *Report) describe(s section) string {
	b := &strings.Builder{}
	if s.Site == "" {
		b.WriteString(s.firstLine() + "\n")
	} else {
		b.WriteString(callsite.Prefix(basis.Visible(s.Site, screenColumns), s.titleInTest()) + "\n")
	}
	wrap(b, "  when    ", r.occasion(&s.Finding))
	wrapLines(b, "  seen    ", strings.Join(s.Seen, "\n"))
	// The overview names the producer if there is only one.
	isObvious := len(r.Producers) == 1 && s.Producer != nil && s.Producer.Identity() == r.Producers[0].Producer
	wrap(b, "  why     ", basis.List("; ", s.Cause, basis.PartIf(!isObvious, s.sender())))
	wrapLines(b, "  fix     ", s.Remedy)
	wrap(b, "  ", s.others())
	return b.String()
}

// titleInTest is such as `Lost: "order-001" in orders/0, though no error was reported`.
func (f Finding) titleInTest() string {
	const quoted = 3
	quotes := lists.Map(f.Records[:min(len(f.Records), quoted)], func(r Record) string { return `"` + r.text() + `"` })
	if quotes == nil {
		return f.headline()
	}
	return kindTexts[f.Kind].title + ": " + callsite.Records(quotes, f.Count, f.place()) + basis.PartIf(f.IsLoss(), callsite.ThoughSent)
}

// others says for which findings the section stands as well.
func (s section) others() string {
	if s.more == 0 {
		return ""
	}
	return fmt.Sprintf("%d more findings of this kind in topic %s, with %s", s.more, basis.Visible(s.Topic, 60), basis.RecordsText(s.moreRecords))
}

// headline is such as "Lost: 2 records of orders/0, offsets 10-11".
func (f Finding) headline() string {
	return kindTexts[f.Kind].title + ": " + f.what()
}

func (f Finding) what() string {
	if f.Kind == BrokenPromise && f.Topic == "" {
		return "a rule of replication"
	}
	s := basis.RecordsText(f.Count) + " of " + f.place()
	if f.First >= 0 {
		s += ", " + basis.OffsetsText(f.First, f.Last)
	}
	return s
}

// place is the topic, with the partition if that is known.
func (f Finding) place() string {
	return basis.Visible(f.Topic, 60) + basis.PartIf(f.Partition >= 0, fmt.Sprintf("/%d", f.Partition))
}

// firstLine is the headline and the first records, as many as fit: "Lost: 2 records of orders/0, offsets 10-11: k=v, …".
func (f Finding) firstLine() string {
	line := f.headline()
	separator := ": "
	for i, r := range f.Records {
		text := r.text()
		if i > 0 && english.Columns(line+separator+text) > screenColumns-3 {
			return line + ", …"
		}
		line = basis.Visible(line+separator+text, screenColumns-3)
		separator = ", "
	}
	if n := len(f.Records); n > 0 && int64(n) < f.Count {
		line += ", …"
	}
	return line
}

// sender names the producer or the consumer group.
func (f Finding) sender() string {
	switch p := f.Producer; {
	case p == nil && f.Group == "":
		return ""
	case p == nil:
		return fmt.Sprintf(`consumer group "%s"`, basis.Visible(f.Group, 40))
	case p.Inherited():
		return "stored before the cluster was started"
	}
	return "sent by " + f.Producer.Describe()
}
