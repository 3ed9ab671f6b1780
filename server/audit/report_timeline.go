package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
)

// timeline is what happened to the partitions of some sections, and to nodes.
type timeline struct {
	from       time.Time
	partitions map[string]bool
	events     []Event // all that matter to the sections
	rows       []row   // those that are shown
	left       int     // the number of rows that are not shown
	brokers    []int32 // the columns
}

// row is an event, or several similar ones, or the moment of a section.
type row struct {
	Event           // the first
	last      Event // the last similar one
	times     int
	blamed    bool // by a section
	index     int  // of the last event
	section   int  // its number, from 1; 0 for events
	proximity time.Duration
}

// timeline selects the rows that are nearest to the moments of the sections.
func (r *Report) timeline(sections []section, limit int) *timeline {
	t := &timeline{from: r.From, partitions: map[string]bool{}, brokers: r.Brokers}
	if len(sections) == 0 {
		return t
	}
	blamed := map[int64]bool{}
	for _, s := range sections {
		for _, seq := range s.Events[:min(len(s.Events), eventsBlamed)] {
			blamed[seq] = true
		}
		t.partitions[basis.PartitionText(s.Topic, s.Partition)] = true
	}
	for _, e := range r.Timeline {
		if e.Topic == "" || t.partitions[basis.PartitionText(e.Topic, e.Partition)] {
			t.events = append(t.events, e)
		}
	}
	slices.SortStableFunc(t.events, func(a, b Event) int { return a.Time.Compare(b.Time) })
	for i := range t.events {
		t.add(i, blamed[t.events[i].Seq])
	}
	for i := range t.rows {
		t.rows[i].proximity = t.rows[i].distance(sections[:min(len(sections), pageEvents)])
	}
	for i, s := range sections {
		if e := (Event{Time: s.Time, Broker: -1, Text: s.headline()}); !s.Time.IsZero() {
			t.rows = append(t.rows, row{Event: e, last: e, times: 1, section: i + 1, proximity: -1})
		}
	}
	if len(t.rows) > limit {
		slices.SortStableFunc(t.rows, func(a, b row) int { return cmp.Compare(a.proximity, b.proximity) })
		t.left = len(t.rows) - limit
		t.rows = t.rows[:limit]
	}
	slices.SortFunc(t.rows, func(a, b row) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.section, b.section), cmp.Compare(a.index, b.index))
	})
	if len(t.brokers) > 5 {
		t.brokers = slices.DeleteFunc(slices.Clone(t.brokers), func(id int32) bool {
			return !slices.ContainsFunc(t.rows, func(r row) bool { return r.Broker == id })
		})
	}
	return t
}

// add appends event i, or adds it to a similar one that is near.
func (t *timeline) add(i int, blamed bool) {
	e := t.events[i]
	for j := len(t.rows) - 1; j >= max(0, len(t.rows)-8); j-- {
		r := &t.rows[j]
		samePartition := r.Topic == e.Topic && r.Partition == e.Partition
		sameThing := r.Kind == e.Kind && (e.Kind != Fault || r.Text == e.Text)
		if sameThing && samePartition && r.Broker == e.Broker {
			r.last = e
			r.index = i
			r.blamed = r.blamed || blamed
			r.times++
			return
		}
		ofBatches := r.Kind == Acknowledged || r.Kind == Refused
		if !ofBatches || samePartition {
			break
		}
	}
	t.rows = append(t.rows, row{Event: e, last: e, times: 1, index: i, blamed: blamed})
}

// eventsBlamed is how many of the events that a section blames are always shown.
const eventsBlamed = 2

// distance is the time between the row and the nearest section; -1 if a section blames the row.
func (r row) distance(sections []section) time.Duration {
	if r.blamed {
		return -1
	}
	nearest := time.Duration(1<<63 - 1)
	for _, s := range sections {
		nearest = min(nearest, s.Time.Sub(r.Time).Abs(), s.Time.Sub(r.last.Time).Abs())
	}
	return nearest
}

// text is what a row says: "acknowledges 0-4 … 10-14" for similar events.
func (t *timeline) text(r row) string {
	s := r.Text
	switch {
	case r.Kind == ISR:
		s = r.last.Text
	case r.Text != r.last.Text:
		same := 0
		for same < min(len(r.Text), len(r.last.Text)) && r.Text[same] == r.last.Text[same] {
			same++
		}
		s += " … " + r.last.Text[strings.LastIndex(r.last.Text[:same], " ")+1:]
	case r.times > 1:
		s += fmt.Sprintf(" (%d times)", r.times)
	}
	if r.Broker >= 0 && !slices.Contains(t.brokers, r.Broker) {
		s = fmt.Sprintf("node %d %s", r.Broker, s)
	}
	if r.Topic != "" && len(t.partitions) > 1 && r.Kind != Leads { // A new leader names its partition.
		s += " (" + basis.PartitionText(r.Topic, r.Partition) + ")"
	}
	return s
}

// print writes a column for each broker.
func (t *timeline) print(b *strings.Builder) {
	if len(t.events) == 0 {
		return
	}
	const left = 11 // columns for the time
	width := min(30, (screenColumns-left)/max(1, len(t.brokers)))
	header := "  seconds"
	for i, id := range t.brokers {
		if width >= 10 {
			header = fmt.Sprintf("%-*sbroker %d", left+i*width, header, id)
		}
	}
	b.WriteString("\n" + header + "\n")
	for _, r := range t.rows {
		prefix := fmt.Sprintf("%9s  ", seconds(r.Time.Sub(t.from)))
		text := t.text(r)
		switch column := slices.Index(t.brokers, r.Broker); {
		case column < 0:
			text = "-- " + text
		case width < 10: // There are too many brokers for columns.
			text = fmt.Sprintf("broker %d %s", r.Broker, text)
		default:
			prefix += strings.Repeat(" ", column*width)
		}
		wrap(b, prefix, text)
	}
	if t.left > 0 {
		fmt.Fprintf(b, "%d more rows are on the report's web page\n", t.left)
	}
}

func seconds(d time.Duration) string {
	return fmt.Sprintf("%.3f", d.Seconds())
}
