package audit

import (
	_ "embed" // for the style sheet and the symbols
	"io"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/escape"
)

var (
	//go:embed page.css
	pageStyle escape.Markup
	// pageSymbols has a symbol for each kind of event. Its id is the [EventKind].
	//go:embed page_symbols.svg
	pageSymbols escape.Markup
)

// pageEvents is how many events the page shows beside those of the findings.
const pageEvents = 60

// The most columns of a text that the page shows.
const (
	pageKeyColumns      = 100
	pageValueColumns    = 300
	pageSentenceColumns = 1000
)

// reportPage is a report that is being written as HTML.
type reportPage struct {
	escape.Page
	report *Report
}

// WriteHTML writes the report as one page without scripts or links to other files. It has all findings.
func (r *Report) WriteHTML(w io.Writer) error {
	sections, _ := r.sections(len(r.Findings) + len(r.Basis.FailedSends))
	p := &reportPage{report: r}
	p.head()
	p.Add(`<body>`)
	p.Add(pageSymbols)
	p.header()
	p.producers()
	if len(sections) > 0 {
		p.Add(`<h2>Findings</h2>`)
	}
	for i, s := range sections {
		p.finding(i+1, s.Finding)
	}
	if configs := advice.SafeConfigs(r.librariesWithAdvice()...); configs != "" {
		p.Addf(`<pre><code>%v</code></pre>`, configs)
	}
	p.timeline(r.timeline(sections, pageEvents+(1+eventsBlamed)*len(sections)))
	p.notes()
	p.Add(`</body></html>`)
	_, err := io.WriteString(w, p.String())
	return err
}

func (p *reportPage) head() {
	p.Addf(`<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8"/>
<meta name="viewport" content="width=device-width, initial-scale=1"/>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src data:"/>
<link rel="icon" href="data:,"/>
<title>%v</title>`, p.report.verdict()[0])
	p.Add(`<style>`)
	p.Add(pageStyle)
	p.Add(`</style></head>`)
}

func (p *reportPage) header() {
	r := p.report
	verdict := r.verdict()
	p.Add(`<header><p class="quiet">minikafka audit</p>`)
	p.Addf(`<h1>%v</h1>`, verdict[0])
	for _, sentence := range verdict[1:] {
		p.Addf(`<p>%v</p>`, sentence)
	}
	p.Addf(`<p class="quiet">%v seconds from %v, %v %v</p>`,
		seconds(r.To.Sub(r.From)), r.From.Format("2006-01-02 15:04:05 MST"), basis.RecordsText(r.Acknowledged), r.delivered())
	p.Add(`</header>`)
}

func (p *reportPage) producers() {
	if len(p.report.Producers) == 0 {
		return
	}
	p.Add(`<h2>Producers</h2><ul>`)
	for _, total := range p.report.Producers {
		p.Addf(`<li>%v</li>`, total.line())
	}
	p.Add(`</ul>`)
}

// finding writes a finding. Its number links to its moment in the timeline.
func (p *reportPage) finding(number int, f Finding) {
	p.Addf(`<article id="finding-%v">`, number)
	p.Addf(`<div><a class="number" href="#moment-%v">%v</a></div>`, number, number)
	p.Addf(`<div><h3>%v: %v</h3>`, kindTexts[f.Kind].title, f.what())
	p.Addf(`<p class="quiet">%v</p>`, kindTexts[f.Kind].meaning)
	p.Addf(`<p>%v</p>`, basis.Visible(f.Cause, pageSentenceColumns))
	for _, line := range f.Seen {
		p.Addf(`<p class="quiet">%v</p>`, basis.Visible(line, pageSentenceColumns))
	}
	for step := range strings.Lines(f.Remedy) {
		p.Addf(`<p class="remedy"><strong>%v</strong></p>`, basis.Visible(strings.TrimSpace(step), pageSentenceColumns))
	}
	p.Addf(`<p class="quiet sender">%v</p>`, f.sender())
	if len(f.Records) > 0 {
		p.records(f.Records)
	}
	p.Add(`</div></article>`)
}

func (p *reportPage) records(records []Record) {
	p.Add(`<table><tr><th class="offset">offset</th><th class="key">key</th><th>value</th></tr>`)
	for _, r := range records {
		if r.Offset >= 0 {
			p.Addf(`<tr><td class="offset">%v</td>`, r.Offset)
		} else {
			p.Add(`<tr><td class="offset"></td>`)
		}
		p.Addf(`<td><code>%v</code></td>`, basis.Visible(r.Key, pageKeyColumns))
		p.Addf(`<td><code>%v</code></td></tr>`, basis.Visible(r.Value, pageValueColumns))
	}
	p.Add(`</table>`)
}

func (p *reportPage) notes() {
	if n := p.report.Count(Redelivered); n > 0 {
		p.Addf(`<p class="quiet">%v</p>`, redelivered(n))
	}
	for _, limit := range p.report.Limits {
		p.Addf(`<p class="quiet">Note: %v</p>`, basis.Visible(limit, pageSentenceColumns))
	}
}
