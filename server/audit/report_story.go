package audit

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/base/lists"
)

const (
	screenColumns   = 100
	screenFindings  = 5
	screenEvents    = 20
	screenProducers = 4
)

// String returns the report as text for one screen: the verdict, the worst findings, and what happened on each broker.
// If the worst finding has a [Finding.Site], the text begins with the findings.
func (r *Report) String() string { return r.Parts().For("") }

// Parts returns the parts of [Report.String]. It is for minikafka's own packages.
func (r *Report) Parts() basis.Story {
	sections, left := r.sections(screenFindings)
	paragraphs := lists.Map(sections, r.describe)
	if left > 0 {
		paragraphs = append(paragraphs, fmt.Sprintf("%d more findings are not shown; the report's web page has all.\n", left))
	}
	if len(sections) > 0 && sections[0].Site != "" {
		paragraphs = append(paragraphs, r.overview())
	} else {
		paragraphs = slices.Insert(paragraphs, 0, r.overview())
	}
	var timeline, notes strings.Builder
	r.timeline(sections, screenEvents).print(&timeline)
	if n := r.Count(Redelivered); n > 0 {
		notes.WriteString("\n")
		wrap(&notes, "", redelivered(n))
	}
	for _, limit := range r.Limits {
		wrap(&notes, "Note: ", limit)
	}
	return basis.Story{Paragraphs: paragraphs, Timeline: timeline.String(), Notes: notes.String(), Libraries: r.librariesWithAdvice()}
}

// overview is the verdict, and the totals of the producers.
func (r *Report) overview() string {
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
	wrap(b, "  ", r.unattributed())
	for _, topic := range slices.Sorted(maps.Keys(r.sent)) {
		if first := r.sent[topic].firstError; first != "" {
			wrap(b, "  ", "first error of a send to "+topic+": "+visible(first, 3*screenColumns))
		}
	}
	return b.String()
}

// unattributed counts the findings that the totals of the producers leave out, so that the numbers add up. It may return "".
func (r *Report) unattributed() string {
	var parts []string
	for _, kind := range []Kind{ReadThenLost, Lost, Missing, Duplicated, Extra, Reordered} {
		n := r.Count(kind)
		for _, t := range r.Producers {
			n -= t.Findings[kind]
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, kind))
		}
	}
	return partIf(len(parts) > 0 && len(r.Producers) > 0, "with no known producer: "+strings.Join(parts, ", "))
}

// delivered is the word for the records in Acknowledged. Those with acks=0 were only sent.
func (r *Report) delivered() string {
	if slices.ContainsFunc(r.Producers, func(t Total) bool { return t.Producer.asksForNoAcks() }) {
		return "sent"
	}
	return "acknowledged"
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
	if t.Producer.asksForNoAcks() {
		line = fmt.Sprintf("%s: %d reached a broker", t.Producer.describe(), t.Acknowledged)
	}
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
		broken := "Please report this bug in minikafka: it broke a guarantee of Kafka"
		if n > 0 {
			broken += " for " + records(n)
		}
		sentences = append(sentences, broken+".")
	}
	if n := r.Count(ReadThenLost, Lost); n > 0 {
		of := fmt.Sprintf("%d of %d %s records", n, r.Acknowledged, r.delivered())
		if n == r.Acknowledged {
			of = english.Plural(n, r.delivered()+" record")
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
	found := english.Enumerate(parts)
	if len(sentences) == 0 && r.Count(ReadThenLost, Lost, Duplicated, AbortedRead, Reordered) == 0 {
		none := "No " + r.delivered() + " record was lost or duplicated" // Brokers cannot see every wrong order.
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
	return fmt.Sprintf("%s %s sent to a consumer group again, as happens after a rebalance, a restart or a seek.", records(n), were(n))
}

func records(n int64) string { return english.Plural(n, "record") }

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

// wrapLines is like [wrap], but keeps the line ends of the text.
func wrapLines(b *strings.Builder, prefix, text string) {
	for line := range strings.SplitSeq(text, "\n") {
		wrap(b, prefix, line)
		prefix = strings.Repeat(" ", len(prefix))
	}
}

// wrap writes text in lines that fit on the screen, below each other behind the prefix.
func wrap(b *strings.Builder, prefix, text string) {
	indent := strings.Repeat(" ", utf8.RuneCountInString(prefix))
	shorten := func(word string) string { return visible(word, screenColumns-len(indent)) }
	words := lists.Map(strings.Fields(visible(text, 8*screenColumns)), shorten)
	b.WriteString(english.Wrap(words, prefix, indent, screenColumns))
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
		used += english.Columns(part)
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

// list joins the parts that are not empty.
func list(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

// partIf returns a part for [list], which is left out unless cond holds.
func partIf(cond bool, text string) string {
	if cond {
		return text
	}
	return ""
}

// librariesWithAdvice returns the [Finding.SafeConfigFor] of all findings and failed sends.
func (r *Report) librariesWithAdvice() []string {
	return lists.Map(slices.Concat(r.Findings, r.FailedSends), func(f Finding) string { return f.SafeConfigFor })
}

// sends returns a sentence about the calls of Sent, or "" if there were none.
func (r *Report) sends() string {
	var sum sendTotal
	for _, total := range r.sent {
		sum.calls += total.calls
		sum.successes += total.successes
	}
	if sum.calls == 0 {
		return ""
	}
	return fmt.Sprintf("Sends reported: %d succeeded, %d failed.", sum.successes, sum.calls-sum.successes)
}
