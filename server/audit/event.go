package audit

import "time"

// Event is an entry of the timeline.
type Event struct {
	// Seq numbers the events of a cluster, from 1.
	Seq    int64     `json:"seq"`
	Time   time.Time `json:"time"`
	Broker int32     `json:"broker"` // -1: not of one broker
	Kind   EventKind `json:"kind"`
	// Topic and Partition are "" and 0 for events of nodes.
	Topic     string `json:"topic,omitempty"`
	Partition int32  `json:"partition"`
	// Text is what the broker does or what happens to it: "crashes", "leads from offset 12".
	Text string `json:"text"`
	// Name is the fault or accident behind the event, such as "cut"; "" for other events.
	Name string `json:"name,omitempty"`
	// Accident describes the accident that begins with the event; "" for other events.
	Accident string `json:"-"`
}

// EventKind is what has happened, for the timeline.
type EventKind string

// The kinds of events.
const (
	Acknowledged EventKind = "acknowledged" // Text has the offsets
	Refused      EventKind = "refused"      // an error, or no response
	NodeDown     EventKind = "down"         // crashed, powered off, shut down, paused
	NodeUp       EventKind = "up"           // restarted, resumed
	Leads        EventKind = "leads"
	ISR          EventKind = "isr"
	Truncated    EventKind = "truncated"
	Aborted      EventKind = "aborted" // a transaction
	Fault        EventKind = "fault"   // of links, disks or requests
)
