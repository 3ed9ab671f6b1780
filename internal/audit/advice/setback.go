package advice

import (
	"time"
)

// SetbackKind says what a broker has done to a client.
type SetbackKind int

// The kinds of setbacks.
const (
	// Refused means that the client cannot write at all, as with a wrong password.
	Refused SetbackKind = iota
	// Closed means that a broker has closed a connection, and would accept another.
	Closed
	// Throttled means that a quota delays the client.
	Throttled
	// Failed means that a broker has closed a connection because a request with acks=0 has failed.
	Failed
	// Expired means that records were older than retention.ms when they arrived.
	Expired
	// NoLeader means that a Metadata response had a partition without a leader.
	NoLeader
	// NoTopic means that a Metadata response lacked a topic for which the client had asked.
	NoTopic
	// OtherAddress means that a broker has advertised another address than the one at which the client reached it.
	OtherAddress
	// Invalid means that a broker has refused a batch which no retry can deliver. Only the calls of Sent keep it.
	Invalid
)

// IsHint reports whether setbacks of the kind never explain why a request has failed. Clients usually get over a missing
// leader or topic, and another address is normal behind a port mapping.
func (k SetbackKind) IsHint() bool { return k == NoLeader || k == NoTopic || k == OtherAddress }

// Setback is something that a broker has seen or done, and that can explain why records are missing or were sent again.
type Setback struct {
	Kind   SetbackKind
	Broker int32
	// ClientID is "" if the client has not sent one yet. Address is host:port of its connection.
	ClientID, Address string
	// Topic is "" unless the setback concerns only one.
	Topic string
	// What continues a sentence that begins with the broker, such as "closed the connection because it was idle".
	// For [Expired] it is a whole sentence, and for [Invalid] the error and its reason.
	What string
	// Remedy is an imperative sentence. It is "" if the client's retries are enough.
	Remedy string
	// Lasts is how long the client is [Throttled].
	Lasts time.Duration
	// ErrorCode is that of a request that has [Failed].
	ErrorCode int16
}
