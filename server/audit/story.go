package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	screenColumns   = 100
	screenFindings  = 5
	screenEvents    = 20
	screenProducers = 4
)

// String returns the report as text for one screen: the verdict, the worst findings, and what happened on each broker.
func (r *Report) String() string {
	b := &strings.Builder{}
	for _, sentence := range r.verdict() {
		wrap(b, "", sentence)
	}
	for i, t := range r.Producers {
		if i == screenProducers {
			fmt.Fprintf(b, "  and %d more producers\n", len(r.Producers)-i)
			break
		}
		wrap(b, "  ", t.line())
	}
	sections, left := r.sections(screenFindings)
	for _, s := range sections {
		b.WriteString("\n" + s.firstLine() + "\n")
		wrap(b, "  ", s.Cause)
		wrap(b, "  ", list("; ", s.sender(), partIf(s.Remedy != "", "prevented by: "+s.Remedy)))
		wrap(b, "  ", s.others())
	}
	if left > 0 {
		fmt.Fprintf(b, "\n%d more findings are not shown; minikafka audit --html FILE and --json have all.\n", left)
	}
	r.timeline(sections, screenEvents).print(b)
	if n := r.Count(Redelivered); n > 0 {
		b.WriteString("\n")
		wrap(b, "", redelivered(n))
	}
	for _, limit := range r.Limits {
		wrap(b, "Note: ", limit)
	}
	if configs := r.safeConfigs(); configs != "" {
		b.WriteString("\n" + configs + "\n")
	}
	return b.String()
}

// verdict is the report in a few sentences. What it does not cover comes first.
func (r *Report) verdict() []string {
	sentences := r.summary()
	missing, extra := r.Count(Missing), r.Count(Extra)
	switch {
	case missing+extra > 0:
		differs := list(" and ", partIf(missing > 0, fmt.Sprintf("%d missing", missing)), partIf(extra > 0, fmt.Sprintf("%d extra", extra)))
		sentences = slices.Insert(sentences, 0, fmt.Sprintf("%s %s expected: %s.", records(r.Expected), were(r.Expected), differs))
	case r.sends() != "":
		sentences[len(sentences)-1] += " " + r.sends()
	case r.Expected > 0 && len(r.Unjudged) == 0:
		sentences[len(sentences)-1] += " All expected records arrived."
	case len(r.Find(BrokenPromise, ReadThenLost, Lost, Duplicated, AbortedRead, Reordered)) == 0:
		sentences[len(sentences)-1] += " This covers what reached a broker."
	}
	if r.ExpiredOnArrival {
		sentences[len(sentences)-1] += " But some records were too old for retention.ms when they arrived: see the note."
	}
	if len(r.Unjudged) > 0 {
		sentences[0] = "Not judged: " + visible(strings.Join(r.Unjudged, ", "), 85) + ". " + sentences[0]
	}
	return sentences
}

// line is such as `"shop" with acks=1: 10 acknowledged, 2 lost`.
func (t Total) line() string {
	line := fmt.Sprintf("%s: %d acknowledged", t.Producer.describe(), t.Acknowledged)
	for _, kind := range Kinds() {
		if n := t.Findings[kind]; n > 0 {
			line += fmt.Sprintf(", %d %s", n, kind)
		}
	}
	return line
}

// summary is the findings in one sentence, with another one before it for bugs of the cluster.
func (r *Report) summary() []string {
	var sentences, parts []string
	if n := r.Count(BrokenPromise); len(r.Find(BrokenPromise)) > 0 {
		broken := "This is a bug of minikafka, please report it: a promise of Kafka was broken"
		if n > 0 {
			broken += " for " + records(n)
		}
		sentences = append(sentences, broken+".")
	}
	if n := r.Count(ReadThenLost, Lost); n > 0 {
		of := fmt.Sprintf("%d of %d acknowledged records", n, r.Acknowledged)
		if n == r.Acknowledged {
			of = strings.Replace(records(n), " ", " acknowledged ", 1)
		}
		if r.sends() != "" {
			of = records(n) // They need not have been acknowledged.
		}
		parts = append(parts, of+" "+were(n)+" lost")
	}
	for _, kind := range countedInSummary {
		if n := r.Count(kind); n > 0 {
			what := strconv.FormatInt(n, 10)
			if len(parts) == 0 {
				what = records(n)
			}
			parts = append(parts, what+" "+were(n)+" "+kindTexts[kind].done)
		}
	}
	found := strings.Join(parts, ", ")
	if last := len(parts) - 1; last > 0 {
		found = strings.Join(parts[:last], ", ") + " and " + parts[last]
	}
	if len(sentences) == 0 && r.Count(ReadThenLost, Lost, Duplicated, AbortedRead, Reordered) == 0 {
		none := "No acknowledged record was lost, duplicated or reordered"
		if r.Acknowledged == 0 {
			none = "No record was acknowledged"
		}
		found = list(", but ", none, found)
	}
	if found != "" {
		sentences = append(sentences, found+".")
	}
	return sentences
}

// section is a finding as a report shows it, which may stand for more of its kind and topic.
type section struct {
	Finding
	more        int // findings
	moreRecords int64
}

// sections returns up to limit sections, and the number of findings that are in none of them. Redelivered records are
// normal, and no section.
func (r *Report) sections(limit int) (sections []section, left int) {
	findings := slices.DeleteFunc(r.Find(Kinds()...), func(f Finding) bool { return f.Kind == Redelivered })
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

// others says for which findings the section stands as well.
func (s section) others() string {
	if s.more == 0 {
		return ""
	}
	return fmt.Sprintf("%d more findings of this kind in topic %s, with %s", s.more, visible(s.Topic, 60), records(s.moreRecords))
}

// headline is such as "Lost: 2 records of orders/0, offsets 10-11".
func (f Finding) headline() string {
	return kindTexts[f.Kind].title + ": " + f.what()
}

func (f Finding) what() string {
	if f.Kind == BrokenPromise && f.Topic == "" {
		return "a rule of replication"
	}
	s := records(f.Count) + " of " + visible(f.Topic, 60)
	if f.Partition >= 0 {
		s += fmt.Sprintf("/%d", f.Partition)
	}
	if f.First >= 0 {
		s += ", " + offsets(f.First, f.Last)
	}
	return s
}

// firstLine is the headline and the first records, as many as fit: "Lost: 2 records of orders/0, offsets 10-11: k=v, …".
func (f Finding) firstLine() string {
	line := f.headline()
	separator := ": "
	for i, r := range f.Records {
		text := visible(r.Value, 60)
		if r.Key != "" {
			text = visible(r.Key, 30) + "=" + text
		}
		if i > 0 && columns(line+separator+text) > screenColumns-3 {
			return line + ", …"
		}
		line = visible(line+separator+text, screenColumns-3)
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
		return fmt.Sprintf(`consumer group "%s"`, visible(f.Group, 40))
	case p.inherited():
		return "stored before the cluster was started"
	}
	return "sent by " + f.Producer.describe()
}

// inherited reports whether the producer stands for those of an earlier cluster.
func (p *Producer) inherited() bool { return p.ClientID == "" && p.Address == "" }

func (p *Producer) describe() string {
	acks := strconv.Itoa(int(p.Acks))
	if p.Acks == -1 {
		acks = "all"
	}
	switch {
	case p.Transactional:
		acks += ", transactional"
	case p.Idempotent:
		acks += ", idempotent"
	}
	return fmt.Sprintf(`"%s" with acks=%s`, visible(cmp.Or(p.ClientID, p.Library, p.Address), 40), acks)
}

func redelivered(n int64) string {
	return fmt.Sprintf("%s %s sent to a consumer group again, which is normal after a rebalance.", records(n), were(n))
}

func records(n int64) string {
	if n == 1 {
		return "1 record"
	}
	return fmt.Sprintf("%d records", n)
}

func offsets(first, last int64) string {
	if first == last {
		return fmt.Sprintf("offset %d", first)
	}
	return fmt.Sprintf("offsets %d-%d", first, last)
}

func were(n int64) string {
	if n == 1 {
		return "was"
	}
	return "were"
}

// wrap writes text in lines that fit on the screen, below each other behind the prefix.
func wrap(b *strings.Builder, prefix, text string) {
	room := screenColumns - utf8.RuneCountInString(prefix)
	line := ""
	for _, word := range strings.Fields(visible(text, 8*screenColumns)) {
		word = visible(word, room)
		if line != "" && columns(line)+1+columns(word) > room {
			b.WriteString(prefix + line + "\n")
			prefix = strings.Repeat(" ", screenColumns-room)
			line = ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	if line != "" {
		b.WriteString(prefix + line + "\n")
	}
}

// visible returns text from clients as it can be shown: what cannot be printed is escaped as in Go, and what is wider
// than a number of columns is cut. Doing it twice changes nothing.
func visible(text string, width int) string {
	var b strings.Builder
	used := 0 // columns
	fits := 0 // the bytes that leave room for an ellipsis
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		part := text[:size]
		invalid := r == utf8.RuneError && size == 1
		if invalid || !strconv.IsPrint(r) {
			part = strings.Trim(strconv.Quote(part), `"`)
		}
		used += columns(part)
		if used > width {
			return b.String()[:fits] + "…"
		}
		b.WriteString(part)
		if used < width {
			fits = b.Len()
		}
		text = text[size:]
	}
	return b.String()
}

// columns is the width of text on a terminal, where characters of East Asia and emoji take two columns.
func columns(text string) int {
	n := 0
	for _, r := range text {
		n++
		if r >= 0x2e80 {
			n++
		}
	}
	return n
}
