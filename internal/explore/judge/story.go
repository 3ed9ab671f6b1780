package judge

import (
	"fmt"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// storyLines is the most that a finding tells.
const storyLines = 14

// locate finds the records of some items in the topics that the program reads: first the input, then its copies, as in a
// retry topic.
func (j *judge) locate(m *model, gaps []match.Gap) map[match.Item][]Place {
	places := map[match.Item][]Place{}
	for _, g := range gaps {
		if m.Work.Has(g.Item) {
			places[g.Item] = nil
		}
	}
	for _, foreign := range []bool{true, false} {
		for _, topic := range slices.Sorted(maps.Keys(j.Sources)) {
			holdsWork := !j.isFrameworkState(topic) && !j.normal.isLookup(topic)
			if len(places) == 0 || j.Sources[topic].Foreign != foreign || !holdsWork {
				continue
			}
			for _, r := range j.Sources[topic].Records.All() {
				for _, it := range m.Mentions(topic, r) {
					if _, wanted := places[it]; wanted {
						places[it] = append(places[it], Place{topic, r.Partition, r.Offset})
					}
				}
			}
		}
	}
	return places
}

// story is the events that concern one item. Without an item, it is the accident and what has followed it.
type story struct {
	// work names the item, if it is a call or an input record.
	work   string
	output string
	places []Place
	events []Event
	// followed is set if there is an item, and overwritten if its record is in a table's log, but no longer the last of its key.
	followed, overwritten bool
}

// storyOfRun returns the story without an item.
func (j *judge) storyOfRun() story { return story{events: aroundAccident(j.Events)} }

// storyOf returns the story of a gap's item, if its records can be told from those of others.
func (j *judge) storyOf(m *model, g match.Gap) story {
	it := g.Item
	if !j.concerns(m, it, m.name, m.Records) {
		return j.storyOfRun()
	}
	s := story{work: m.Work.Name(it), output: m.name, places: j.locate(m, []match.Gap{g})[it], followed: true}
	s.overwritten = m.sort == Table && j.concerns(m, it, m.name, j.Outputs[m.name].Records)
	j.follow(&s, m, it)
	return s
}

// follow adds the events that concern an item to its story.
func (j *judge) follow(s *story, m *model, it match.Item) {
	calls := m.callRange(it)
	passed := map[Place]bool{}
	for _, e := range j.Events {
		ofCall := calls == callRange{e.Call - 1, e.Call}
		afterSend := e.Kind == Aborted && s.find(0, Sent) >= 0
		if e.Kind == Noted || ofCall || afterSend || s.touches(e, passed) || j.concerns(m, it, e.Topic, e.Records) {
			s.events = append(s.events, e)
		}
	}
}

// concerns reports whether some records of a topic are an item's output, or name the item.
func (j *judge) concerns(m *model, it match.Item, topic string, records match.Records) bool {
	if topic == m.name {
		_, found := m.First(it, records)
		return found
	}
	return m.mentioned(topic, records)[it]
}

// touches reports whether an event delivers one of the story's records, or is the first commit past it.
func (s story) touches(e Event, passed map[Place]bool) bool {
	for _, p := range s.places {
		if p.Topic != e.Topic || p.Partition != e.Partition {
			continue
		}
		if e.Kind == Began || (e.Kind == Fetched && e.Offset <= p.Offset && p.Offset < e.End) {
			return true
		}
		if e.Kind == Committed && e.Offset > p.Offset && !passed[p] {
			passed[p] = true
			return true
		}
	}
	return false
}

// fetchedAgain reports whether the item's input record was delivered more than once.
func (s story) fetchedAgain() bool {
	fetches := 0
	for _, e := range s.events {
		if e.Kind == Fetched && len(s.places) > 0 && e.Topic == s.places[0].Topic {
			fetches++
		}
	}
	return fetches > 1
}

// aroundAccident returns the notes, and the steps from the last commit before them on. Of the commits of a partition
// between two notes, it keeps the latest.
func aroundAccident(all []Event) (events []Event) {
	for _, e := range all {
		isRefusedCall := e.Kind == CallFailed && e.Call > 1 // the first fails until the service is ready
		if !isRefusedCall && !slices.Contains([]EventKind{Noted, Began, Committed, Refused, Aborted, CallAccepted}, e.Kind) {
			continue
		}
		e.Records = match.Records{}
		since := len(events)
		for since > 0 && events[since-1].Kind != Noted {
			since--
		}
		i := slices.IndexFunc(events[since:], func(old Event) bool {
			return old.Kind == e.Kind && old.Topic == e.Topic && old.Partition == e.Partition
		})
		if i >= 0 {
			events = slices.Delete(events, since+i, since+i+1)
		}
		events = append(events, e)
	}
	return events
}

// find returns the index of the first event of some kinds from an index on, or -1. Sends count only if they go to the output.
func (s story) find(from int, kinds ...EventKind) int {
	for i := max(0, from); i < len(s.events); i++ {
		e := s.events[i]
		if slices.Contains(kinds, e.Kind) && (e.Records.Len() == 0 || e.Topic == s.output) {
			return i
		}
	}
	return -1
}

// lines puts the story into words. A send and its result are one line, unless something came between.
func (s story) lines() (lines []string) {
	last, fetches := "", 0
	for i := 0; i < len(s.events); i++ {
		e := s.events[i]
		text := e.inWords(s.followed)
		if e.Kind == Sent && i+1 < len(s.events) && s.events[i+1].Records == e.Records && s.events[i+1].Kind != Sent {
			i++
			text += ", and " + s.events[i].result()
		}
		if e.Kind == Fetched && len(s.places) > 0 && e.Topic == s.places[0].Topic {
			if fetches > 0 {
				text += " again"
			}
			fetches++
		}
		if text != last {
			lines = append(lines, fmt.Sprintf("%5.2fs  %s", e.At.Seconds(), text))
		}
		last = text
	}
	if len(lines) > storyLines {
		return slices.Concat(lines[:storyLines/2], []string{"..."}, lines[len(lines)-storyLines/2:])
	}
	return lines
}

func (e Event) inWords(followed bool) string {
	at := fmt.Sprintf("%s/%d", e.Topic, e.Partition)
	switch e.Kind {
	case Began:
		return fmt.Sprintf("instance %d %sbegan at offset %d of %s", e.Instance, e.Text, e.Offset, at)
	case Fetched:
		return fmt.Sprintf("instance %d fetched it from %s", e.Instance, at)
	case Committed:
		return fmt.Sprintf("offset %d of %s was committed", e.Offset, at)
	case Sent:
		return "its record was sent to " + at
	case Stored, Refused, Interrupted:
		if !followed {
			return "a record for " + at + " " + e.result()
		}
		return "its record for " + at + " " + e.result()
	case Aborted:
		return "the transaction was aborted"
	case CallAccepted:
		return fmt.Sprintf("call %d was accepted", e.Call)
	case CallFailed:
		return fmt.Sprintf("call %d failed", e.Call)
	default:
		return e.Text
	}
}

func (e Event) result() string {
	switch {
	case e.Kind == Stored:
		return "was stored"
	case e.Text == "":
		return "got no response"
	}
	return "was refused with " + e.Text
}
