package audit

import (
	"encoding/json"

	"github.com/minikafka/minikafka/internal/base/escape"
)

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
