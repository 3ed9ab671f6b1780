package audit

import (
	"encoding/json"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/escape"
)

// Finding is something that has happened to records of one partition, with one cause.
type Finding struct {
	Kind      Kind   `json:"kind"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"` // -1 if it is not known
	// First and Last are offsets: those that the producer was told, or those in the log; -1
	// for records that no broker has stored.
	First int64 `json:"first_offset"`
	Last  int64 `json:"last_offset"`
	Count int64 `json:"count"` // of records
	// Records are the first of them, up to five.
	Records []Record `json:"records,omitempty"`
	// All are all of them that the audit remembers.
	All []Record `json:"all_records,omitempty"`
	// Producer is nil for findings about consumer groups, and if it is not known.
	Producer *Producer `json:"producer,omitempty"`
	Group    string    `json:"group,omitempty"` // the consumer group
	// Site is the line of the test that has passed one of the records to Sent, such as "orders_test.go:31", or "".
	Site string `json:"site,omitempty"`
	// Cause is a sentence: what did it.
	Cause string `json:"cause"`
	// Seen has what brokers have seen of the client, if none has received the records: a crash, a closed connection,
	// a partition without a leader, or another advertised address. It need not be the cause. It also names a backlog that
	// a fault has overtaken.
	Seen []string `json:"seen,omitempty"`
	// ClientRefused is set if the cause is that brokers refused a client before it could send, as for a wrong password.
	ClientRefused bool `json:"client_refused,omitempty"`
	// Time is when it happened. It is zero for an expected record that no broker has received.
	Time time.Time `json:"time"`
	// Events are the [Event.Seq] of the events that it blames. The timeline has them.
	Events []int64 `json:"events,omitempty"`
	// Remedy says what prevents it, with one sentence on each line, such as "Set acks=all." It is "" if nothing has to be done.
	// If no broker can know the cause, it says so, and names the usual ones.
	Remedy string `json:"remedy,omitempty"`
	// SafeConfigFor is the client library whose safe config helps, such as "sarama". The report's text ends with that config.
	// It is "" if the library is unknown, or if the remedy is not in the config, as with a change of the code or the topic.
	SafeConfigFor string `json:"safe_config_for,omitempty"`

	// Basis is what the texts are made from. It is for minikafka's own packages, and may change in any release.
	Basis basis.Finding `json:"-" yaml:"-"`
}

// IsLoss reports whether the finding is one of those that [Report.Lost] returns.
func (f *Finding) IsLoss() bool { return f.Kind == Lost || f.Kind == ReadThenLost }

// Record is a record as it was sent. Long keys and values are cut.
type Record struct {
	Offset int64     `json:"offset"` // -1 if it has none
	Time   time.Time `json:"time"`   // its timestamp
	Key    string    `json:"key,omitempty"`
	Value  string    `json:"value"`
	// Tombstone is set if the value is null, and not just empty.
	Tombstone bool `json:"tombstone,omitempty"`
	// ID is the one that a test has passed to Sent, or "". With an ID, Time is that of the call, and only a lost or abandoned record
	// that a broker has received has its own key and value. The others have the ID as their value.
	ID string `json:"id,omitempty"`
}

// text names the record in a line.
func (r Record) text() string {
	if r.ID != "" {
		return basis.RecordText("", r.ID)
	}
	return basis.RecordText(r.Key, r.Value)
}

// MarshalJSON encodes the record with any timestamp. One that JSON has no date for is given in milliseconds, as "ts".
func (r Record) MarshalJSON() ([]byte, error) {
	type fields Record // without this method
	nearest, exactMs := escape.Timestamp(r.Time)
	if exactMs != 0 {
		r.Time = nearest
	}
	return json.Marshal(struct {
		fields
		TimeMs int64 `json:"ts,omitempty"`
	}{fields(r), exactMs})
}
