package audit

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
)

// The most columns of an event's text that the page shows: in one broker's lane, and across all lanes.
const (
	pageLaneColumns = 200
	pageRowColumns  = 300
)

const pageLegend = `<p class="quiet legend">` +
	`<svg aria-hidden="true"><path class="leads" d="M0 8H20"/></svg>leads ` +
	`<svg aria-hidden="true"><path d="M0 8H20"/></svg>runs ` +
	`<svg aria-hidden="true"><path class="down" d="M0 8H20"/></svg>down</p>`

// timeline draws the events as a table, with a lane for each broker.
func (p *reportPage) timeline(t *timeline) {
	if len(t.rows) == 0 {
		return
	}
	p.Add(`<h2>Timeline</h2><div class="scroll"><table class="timeline">`)
	p.Add(`<tr><th class="time">seconds</th>`)
	for _, id := range t.brokers {
		p.Addf(`<th class="lane">broker %v</th>`, id)
	}
	p.Add(`</tr>`)
	l := &lanes{down: map[int32]bool{}, leaders: map[string]int32{}}
	for _, r := range t.rows {
		p.row(t, r, l)
	}
	p.Add(`</table></div>`)
	p.Add(pageLegend)
	if t.left > 0 {
		p.Addf(`<p class="quiet">%v more rows, further from the findings, are not shown.</p>`, t.left)
	}
}

// row draws a row, and applies its events to the lanes.
func (p *reportPage) row(t *timeline, r row, l *lanes) {
	before := lists.Map(t.brokers, l.state)
	if r.section > 0 {
		p.Addf(`<tr class="section" id="moment-%v">`, r.section)
	} else {
		p.Add(`<tr>`)
		l.apply(t.events[:r.index+1])
	}
	p.Addf(`<td class="time" title="%v">%v</td>`, r.Time.Format("15:04:05.000000"), seconds(r.Time.Sub(p.report.From)))
	switch text := t.text(r); {
	case r.section > 0:
		p.Addf(`<td class="across" colspan="%v"><a href="#finding-%v"><span class="number">%v</span> %v</a></td>`,
			len(t.brokers), r.section, r.section, text)
	case !slices.Contains(t.brokers, r.Broker):
		p.Addf(`<td class="across" colspan="%v">%v</td>`, len(t.brokers), basis.Visible(text, pageRowColumns))
	default:
		for i, id := range t.brokers {
			p.Add(`<td class="lane"><svg aria-hidden="true">`)
			p.Addf(`<line class="%v" x1="10" x2="10" y2="14"/>`, before[i])
			p.Addf(`<line class="%v" x1="10" x2="10" y1="14" y2="100%%"/>`, l.state(id))
			if id == r.Broker {
				p.Addf(`<use href="#%v" x="10" y="14"/>`, r.Kind)
			}
			p.Addf(`</svg>%v</td>`, basis.PartIf(id == r.Broker, basis.Visible(text, pageLaneColumns)))
		}
	}
	p.Add(`</tr>`)
}

// lanes follows the states of the brokers through the events of a timeline.
type lanes struct {
	down    map[int32]bool
	leaders map[string]int32 // by partition
	next    int              // the index of the first event that is not applied yet
}

func (l *lanes) apply(events []Event) {
	for ; l.next < len(events); l.next++ {
		e := events[l.next]
		if e.Kind == Leads {
			l.leaders[basis.PartitionText(e.Topic, e.Partition)] = e.Broker
		}
		if e.Kind == NodeDown || e.Kind == NodeUp {
			l.down[e.Broker] = e.Kind == NodeDown
		}
	}
}

// state returns the class of a broker's line.
func (l *lanes) state(id int32) string {
	if l.down[id] {
		return "down"
	}
	for _, leader := range l.leaders {
		if leader == id {
			return "leads"
		}
	}
	return "runs"
}
