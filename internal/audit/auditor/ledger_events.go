package auditor

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/server/audit"
)

// eventQueue holds the latest events.
type eventQueue struct {
	events []queuedEvent // a queue
	// notes counts the events that are not of batches.
	notes int
	seq   int64 // of the latest event
	added notify.Notifier
}

// queuedEvent is an [audit.Event]; those of batches get their text from the offsets.
type queuedEvent struct {
	audit.Event
	first, last, count int64
	joined             int64 // how many further batches it stands for
	noAcks             bool  // the batches have acks=0
	notes              int   // eventQueue.notes when it was added
}

// add adds an event, and returns it with its number.
func (t *eventQueue) add(e audit.Event) audit.Event {
	t.notes++
	return t.push(queuedEvent{Event: e}).Event
}

func (t *eventQueue) push(e queuedEvent) *queuedEvent {
	t.seq++
	e.Seq = t.seq
	e.notes = t.notes
	t.added.Signal()
	if len(t.events) >= eventsKept {
		t.events = slices.Delete(t.events, 0, eventsKept/2)
	}
	t.events = append(t.events, e)
	return &t.events[len(t.events)-1]
}

// InSync is the text of an event of the kind [ISR].
func InSync(isr []int32) string {
	if len(isr) == 0 {
		return "no broker is in sync"
	}
	if len(isr) == 1 {
		return fmt.Sprintf("only broker %d is in sync", isr[0])
	}
	return "brokers " + strings.Trim(fmt.Sprint(isr), "[]") + " are in sync"
}

// batch adds a batch that was acknowledged or refused. Neighbours become one event.
func (t *eventQueue) batch(e queuedEvent) *queuedEvent {
	for i := len(t.events) - 1; i >= max(0, len(t.events)-eventsJoined); i-- {
		old := &t.events[i]
		if old.notes != t.notes {
			break
		}
		samePartition := old.Topic == e.Topic && old.Partition == e.Partition
		if samePartition && old.Kind == e.Kind && old.Broker == e.Broker && old.noAcks == e.noAcks {
			old.first, old.last = min(old.first, e.first), max(old.last, e.last)
			old.joined++
			old.Text = ""
			return old
		}
		if samePartition {
			break // The order matters.
		}
	}
	return t.push(e)
}

// eventsJoined is how many events back a neighbour is looked for.
const eventsJoined = 8

// EventsSince returns the events with an [audit.Event.Seq] above seq, and a channel that the next
// event closes. Further batches that join an event are no new event.
func (l *Ledger) EventsSince(seq int64) ([]audit.Event, <-chan struct{}) {
	if l == nil {
		return nil, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.timeline.since(seq), l.timeline.added.Next()
}

// since returns the events after seq, with their texts.
func (t *eventQueue) since(seq int64) []audit.Event {
	events := t.events[sort.Search(len(t.events), func(i int) bool { return t.events[i].Seq > seq }):]
	out := make([]audit.Event, len(events))
	for i := range events {
		if events[i].Text == "" { // The text is kept, because each report has all events.
			events[i].Event = events[i].event()
		}
		out[i] = events[i].Event
	}
	return out
}

func (e *queuedEvent) event() audit.Event {
	out := e.Event
	verb := "acknowledge"
	if e.noAcks {
		verb = "store"
	}
	switch e.Kind {
	case audit.Acknowledged:
		out.Text = verb + "s " + basis.OffsetsText(e.first, e.last)
	case audit.Refused:
		what := basis.RecordsText(e.count)
		if e.joined > 0 { // The batches may be retries of the same records.
			what = fmt.Sprintf("%d batches", 1+e.joined)
		}
		out.Text = "does not " + verb + " " + what
	default: // it has its text
	}
	return out
}
