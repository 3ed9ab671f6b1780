package control

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

// In JSON, records cost ten times as much as reading them. So the command sends and asks for them in a packed form, which follows
// the line of the request or the response. Numbers are varints. Bytes follow their length, which is -1 for null.

// MaxPackedBytes limits the packed records of a request, because the cluster reserves their memory before they arrive.
const MaxPackedBytes = 4 << 20

// pack returns the packed form of records.
func pack(records []Found) []byte {
	const usualOverhead = 32
	size := 0
	for i := range records {
		size += usualOverhead + len(records[i].Key) + len(records[i].Value)
	}
	b := make([]byte, 0, size)
	for i := range records {
		b = AppendPacked(b, &records[i])
	}
	return b
}

// AppendPacked appends the packed form of a record.
func AppendPacked(b []byte, r *Found) []byte {
	b = binary.AppendVarint(b, int64(r.Partition))
	b = binary.AppendVarint(b, r.Offset)
	b = binary.AppendVarint(b, r.Timestamp.UnixMilli())
	b = appendBytes(b, []byte(r.Transaction))
	b = appendBytes(b, r.Key)
	b = appendBytes(b, r.Value)
	b = binary.AppendVarint(b, int64(len(r.Headers)))
	for _, h := range r.Headers {
		b = appendBytes(b, []byte(h.Key))
		b = appendBytes(b, h.Value)
	}
	return b
}

// readPacked reads the packed records after a line of JSON, which the decoder has just read from in.
func readPacked(line *json.Decoder, in io.Reader, size int) ([]byte, error) {
	rest := make([]byte, len("\n")+size)
	_, err := io.ReadFull(io.MultiReader(line.Buffered(), in), rest)
	return rest[len("\n"):], err
}

func appendBytes(b, data []byte) []byte {
	if data == nil {
		return binary.AppendVarint(b, -1)
	}
	return append(binary.AppendVarint(b, int64(len(data))), data...)
}

// Unpack calls fn for each record in [Response.Packed]. The records point into these bytes.
func Unpack(packed []byte, fn func(Found)) error { return unpack(packed, math.MaxInt64, fn) }

// unpack refuses a record with too many headers before it takes their memory.
func unpack(packed []byte, maxHeaders int64, fn func(Found)) error {
	u := unpacker{rest: packed}
	for len(u.rest) > 0 {
		var r Found
		r.Partition = int32(u.number())
		r.Offset = u.number()
		r.Timestamp = time.UnixMilli(u.number())
		r.Transaction = string(u.bytes())
		r.Key = u.bytes()
		r.Value = u.bytes()
		n := u.number()
		if n > maxHeaders {
			return fmt.Errorf("a record has %d headers: it may have at most %d", n, maxHeaders)
		}
		for ; n > 0 && !u.failed; n-- {
			r.Headers = append(r.Headers, cluster.Header{Key: string(u.bytes()), Value: u.bytes()})
		}
		if u.failed {
			return errors.New("a packed record is incomplete")
		}
		fn(r)
	}
	return nil
}

// UnpackRecords returns the records from [AppendPacked]. They point into these bytes.
func UnpackRecords(packed []byte) ([]cluster.Record, error) {
	count := 0 // Counting costs less than a slice that grows.
	if err := Unpack(packed, func(Found) { count++ }); err != nil {
		return nil, err
	}
	records := make([]cluster.Record, 0, count)
	err := Unpack(packed, func(r Found) { records = append(records, r.Record) })
	return records, err
}

// unpacker reads the packed form. What it returns after it has failed has no meaning.
type unpacker struct {
	rest   []byte
	failed bool
}

func (u *unpacker) number() int64 {
	n, size := binary.Varint(u.rest)
	if size <= 0 {
		u.failed = true
		return 0
	}
	u.rest = u.rest[size:]
	return n
}

func (u *unpacker) bytes() []byte {
	n := u.number()
	if n < 0 {
		return nil
	}
	if n > int64(len(u.rest)) {
		u.failed = true
		return nil
	}
	data := u.rest[:n:n]
	u.rest = u.rest[n:]
	return data
}
