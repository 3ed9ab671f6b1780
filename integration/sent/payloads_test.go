package sent

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"strings"
	"time"

	"github.com/minikafka/minikafka"
)

// payload is a way to put an id into a record. The books decode it, where Sent searches the bytes.
type payload struct {
	name   string
	encode func(id string) minikafka.Record
	decode func(minikafka.Record) string
}

// order has its id behind the 200 bytes that the audit's findings show, if its note is long.
type order struct {
	Note   string `json:"note"`
	ID     string `json:"id"`
	TimeNs int64  `json:"time_ns"` // so that an application's retry is another record
}

func inJSON(name, note string) payload {
	return payload{
		name: name,
		encode: func(id string) minikafka.Record {
			value, _ := json.Marshal(order{note, id, time.Now().UnixNano()})
			return minikafka.Record{Value: value}
		},
		decode: func(r minikafka.Record) string {
			var o order
			_ = json.Unmarshal(r.Value, &o) // The books have no empty id.
			return o.ID
		},
	}
}

var payloads = []payload{
	inJSON("JSON", "a book"),
	inJSON("long JSON", strings.Repeat("an order-of books ", 20)),
	{
		name: "protobuf", // The string is field 1. The tag of the number, field 6, is the digit 0.
		encode: func(id string) minikafka.Record {
			value := append([]byte{0x0a, byte(len(id))}, id...)
			return minikafka.Record{Value: binary.AppendUvarint(append(value, 0x30), 4711)}
		},
		decode: func(r minikafka.Record) string { return string(r.Value[2 : 2+r.Value[1]]) },
	},
	{
		name: "base64 with a key",
		encode: func(id string) minikafka.Record {
			return minikafka.Record{Key: []byte("shop/" + id), Value: base64.StdEncoding.AppendEncode(nil, []byte(id))}
		},
		decode: func(r minikafka.Record) string {
			id, _ := base64.StdEncoding.AppendDecode(nil, r.Value) // The books have no empty id.
			return string(id)
		},
	},
	{
		name: "equal values with a header",
		encode: func(id string) minikafka.Record {
			return minikafka.Record{Value: []byte("a book"), Headers: []minikafka.Header{{Key: "id", Value: []byte(id)}}}
		},
		decode: func(r minikafka.Record) string { return string(r.Headers[0].Value) },
	},
}
