package audit

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/minikafka/minikafka/internal/audit/advice"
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
func (r *Report) String() string { return r.StringFor("") }

// StringFor is like [Report.String], but writes the safe configs at its end as a framework spells them, such as "spring".
// It is for minikafka's own packages.
func (r *Report) StringFor(framework string) string {
	timeline, notes := r.Details()
	text := strings.Join(r.Paragraphs(), "\n") + timeline + notes
	if configs := advice.SafeConfigsIn(framework, r.librariesWithAdvice()); configs != "" {
		text += "\n" + configs + "\n"
	}
	return text
}

// Paragraphs returns the first part of [Report.String]: the verdict and the worst findings. Each ends with a line end.
// It is for minikafka's own packages.
func (r *Report) Paragraphs() []string {
	sections, left := r.sections(screenFindings)
	paragraphs := lists.Map(sections, r.describe)
	if left > 0 {
		paragraphs = append(paragraphs, fmt.Sprintf("%d more findings are not shown; the report's web page has all.\n", left))
	}
	if len(sections) > 0 && sections[0].Site != "" {
		return append(paragraphs, r.overview())
	}
	return slices.Insert(paragraphs, 0, r.overview())
}

// Details returns what follows the paragraphs in [Report.String]: what happened on each broker around the worst findings, and
// the notes. Each is "", or ends with a line end, and may begin with an empty line. It is for minikafka's own packages.
func (r *Report) Details() (timeline, notes string) {
	var rows, lines strings.Builder
	sections, _ := r.sections(screenFindings)
	r.timeline(sections, screenEvents).print(&rows)
	if n := r.Count(Redelivered); n > 0 {
		lines.WriteString("\n")
		wrap(&lines, "", redelivered(n))
	}
	for _, limit := range r.Limits {
		wrap(&lines, "Note: ", limit)
	}
	return rows.String(), lines.String()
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
	for _, topic := range slices.Sorted(maps.Keys(r.Basis.Sent)) {
		if first := r.Basis.Sent[topic].FirstError; first != "" {
			wrap(b, "  ", "first error of a send to "+topic+": "+basis.Visible(first, 3*screenColumns))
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
	return basis.PartIf(len(parts) > 0 && len(r.Producers) > 0, "with no known producer: "+strings.Join(parts, ", "))
}

// delivered is the word for the records in Acknowledged. Those with acks=0 were only sent.
func (r *Report) delivered() string {
	if slices.ContainsFunc(r.Producers, func(t Total) bool { return t.Producer.Acks == 0 }) {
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
		differs := basis.List(" and ", basis.PartIf(missing > 0, fmt.Sprintf("%d missing", missing)), basis.PartIf(extra > 0, fmt.Sprintf("%d extra", extra)))
		sentences = slices.Insert(sentences, 0, fmt.Sprintf("%s %s expected: %s.", basis.RecordsText(r.Expected), were(r.Expected), differs))
	case r.sends() != "":
		sentences[len(sentences)-1] += " " + r.sends()
	case r.Expected > 0 && len(r.Unjudged) == 0 && r.Count(Unavailable) == 0:
		sentences[len(sentences)-1] += " All expected records arrived."
	case len(r.Find(BrokenPromise, ReadThenLost, Lost, Duplicated, AbortedRead, Reordered)) == 0:
		sentences[len(sentences)-1] += " This covers what reached a broker."
	}
	if r.ExpiredOnArrival {
		sentences[len(sentences)-1] += " But some records were too old for retention.ms when they arrived: see the note."
	}
	if len(r.Unjudged) > 0 {
		sentences[0] = "Not judged: " + basis.Visible(strings.Join(r.Unjudged, ", "), 85) + ". " + sentences[0]
	}
	return sentences
}

// line is such as `"shop" with acks=1: 10 acknowledged, 2 lost`.
func (t Total) line() string {
	line := fmt.Sprintf("%s: %d acknowledged", t.Producer.Describe(), t.Acknowledged)
	if t.Producer.Acks == 0 {
		line = fmt.Sprintf("%s: %d reached a broker", t.Producer.Describe(), t.Acknowledged)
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
			broken += " for " + basis.RecordsText(n)
		}
		sentences = append(sentences, broken+".")
	}
	if n := r.Count(ReadThenLost, Lost); n > 0 {
		of := fmt.Sprintf("%d of %d %s records", n, r.Acknowledged, r.delivered())
		if n == r.Acknowledged {
			of = english.Plural(n, r.delivered()+" record")
		}
		if r.sends() != "" {
			of = basis.RecordsText(n) // They need not have been acknowledged.
		}
		parts = append(parts, of+" "+were(n)+" lost")
	}
	for _, kind := range countedInSummary {
		if n := r.Count(kind); n > 0 {
			what := strconv.FormatInt(n, 10)
			if len(parts) == 0 {
				what = basis.RecordsText(n)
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
		found = basis.List(", but ", none, found)
	}
	if found != "" {
		sentences = append(sentences, found+".")
	}
	return sentences
}

func redelivered(n int64) string {
	return fmt.Sprintf("%s %s sent to a consumer group again, as happens after a rebalance, a restart or a seek.", basis.RecordsText(n), were(n))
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
	shorten := func(word string) string { return basis.Visible(word, screenColumns-len(indent)) }
	words := lists.Map(strings.Fields(basis.Visible(text, 8*screenColumns)), shorten)
	b.WriteString(english.Wrap(words, prefix, indent, screenColumns))
}

// librariesWithAdvice returns the [Finding.SafeConfigFor] of all findings and failed sends.
func (r *Report) librariesWithAdvice() []string {
	return lists.Map(slices.Concat(r.Findings, r.Basis.FailedSends), func(f Finding) string { return f.SafeConfigFor })
}

// sends returns a sentence about the calls of Sent, or "" if there were none.
func (r *Report) sends() string {
	var sum basis.SendTotal
	for _, total := range r.Basis.Sent {
		sum.Calls += total.Calls
		sum.Successes += total.Successes
	}
	if sum.Calls == 0 {
		return ""
	}
	return fmt.Sprintf("Sends reported: %d succeeded, %d failed.", sum.Successes, sum.Calls-sum.Successes)
}
