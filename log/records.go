package log

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// maxRecordsBytes bounds the expanded records of a batch that is read as a stream.
const maxRecordsBytes = 1 << 30

// Unless its caller sets a limit, [Records] expands a batch to expandedBytes, or to expandedRatio times its size.
const expandedBytes, expandedRatio = 64 << 20, 32

// decodedBytes is about how much memory a record or a header takes at least, even one of a few bytes.
const decodedBytes = 64

// Record is one record of a batch.
type Record struct {
	Offset    int64
	Timestamp int64 // ms
	Key       []byte
	Value     []byte
	Headers   []Header
}

// Header is a record header.
type Header struct {
	Key   string
	Value []byte
}

var errRecord = errors.New("invalid record structure")

// Records decodes the records of a batch, decompressing at most maxBytes. With 0, a small batch cannot take more than
// about 200 MiB of memory. Keys and values may share the memory of the batch and must not be changed.
func Records(b Batch, maxBytes int64) ([]Record, error) {
	if maxBytes <= 0 {
		maxBytes = min(max(expandedBytes, expandedRatio*int64(len(b.Raw))), maxRecordsBytes)
	}
	if len(b.Raw) < batchRecordsAt {
		return nil, fmt.Errorf("%w: %d bytes are too few for a batch", ErrCorruptMessage, len(b.Raw))
	}
	payload, err := decompress(b.Codec(), b.Raw[batchRecordsAt:], maxBytes)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUndecodableRecords, err)
	}
	// A record has at least seven bytes.
	if b.NumRecords < 0 || int64(b.NumRecords) > int64(len(payload)/7) {
		return nil, fmt.Errorf("%w: %d records in %d bytes", ErrInvalidRecord, b.NumRecords, len(payload))
	}
	most := max(maxBytes/decodedBytes, int64(len(b.Raw)))
	if int64(b.NumRecords) > most {
		return nil, fmt.Errorf("%w: %w of %d records", ErrInvalidRecord, errTooMuch, most)
	}
	records := make([]Record, b.NumRecords)
	headers := most
	for i := range records {
		if payload, err = b.nextRecord(payload, &records[i], &headers); err != nil {
			return nil, fmt.Errorf("%w: record %d: %w", ErrInvalidRecord, i, err)
		}
	}
	if len(payload) > 0 {
		return nil, fmt.Errorf("%w: %d bytes after the last record", ErrInvalidRecord, len(payload))
	}
	return records, nil
}

// nextRecord decodes the record at the front of the payload (DefaultRecord.readFrom) and
// returns the rest. headers counts down how many more may be set; with nil they are only checked.
func (b *Batch) nextRecord(payload []byte, r *Record, headers *int64) (rest []byte, err error) {
	d := decoder{b: payload}
	body := d.bytes()
	if len(body) == 0 {
		return nil, errRecord
	}
	rest = payload[d.at:]
	d = decoder{b: body, at: 1} // after the attributes, which are unused
	r.Timestamp = b.timestampOf(d.varint(binary.MaxVarintLen64))
	r.Offset = b.BaseOffset + int64(d.length())
	r.Key = d.bytes()
	r.Value = d.bytes()
	n := d.length()
	if n < 0 || int(n) > d.left() {
		return nil, fmt.Errorf("%w: %d headers", errRecord, n)
	}
	if headers != nil && n > 0 {
		if *headers -= int64(n); *headers < 0 {
			return nil, fmt.Errorf("%w of headers", errTooMuch)
		}
		r.Headers = make([]Header, 0, n)
	}
	for ; n > 0 && !d.failed; n-- {
		key, value := d.bytes(), d.bytes()
		if key == nil {
			return nil, fmt.Errorf("%w: header without a key", errRecord)
		}
		if headers != nil {
			r.Headers = append(r.Headers, Header{Key: string(key), Value: value})
		}
	}
	if d.failed || d.left() > 0 {
		return nil, errRecord
	}
	return rest, nil
}

// timestampOf returns the time of a record: that of the batch if it has the log
// append time.
func (b *Batch) timestampOf(delta int64) int64 {
	if b.LogAppendTime() {
		return b.MaxTimestamp
	}
	return b.BaseTimestamp + delta
}

// decoder reads the parts of an encoded record. After a failure it returns zeroes.
type decoder struct {
	b      []byte
	at     int
	failed bool
}

func (d *decoder) fail() { d.at, d.failed = len(d.b), true }

func (d *decoder) left() int { return len(d.b) - d.at }

func (d *decoder) varint(most int) int64 {
	v, n := varint(d.b[d.at:], most)
	d.at += n
	if n == 0 {
		d.fail()
	}
	return v
}

func (d *decoder) length() int32 { return int32(d.varint(binary.MaxVarintLen32)) }

// bytes reads bytes that follow their length. A negative length is nil.
func (d *decoder) bytes() []byte {
	n := int(d.length())
	if n > d.left() {
		d.fail()
	}
	if n < 0 || d.failed {
		return nil
	}
	d.at += n
	return d.b[d.at-n : d.at : d.at]
}

// varint reads a zigzag varint of at most so many bytes, five for an int32 and ten
// for an int64 (ByteUtils.readVarint, readVarlong); n is 0 when there is none.
func varint(b []byte, most int) (v int64, n int) {
	if len(b) > 0 && b[0] < 0x80 { // the usual case
		return int64(b[0]>>1) ^ -int64(b[0]&1), 1
	}
	var u uint64
	for i := range min(len(b), most) {
		u |= uint64(b[i]&0x7f) << (7 * i)
		if b[i] < 0x80 {
			if most == binary.MaxVarintLen32 {
				u = uint64(uint32(u))
			}
			return int64(u>>1) ^ -int64(u&1), i + 1
		}
	}
	return 0, 0
}

// Producer returns what the producer state needs to know of the batch. It is nil
// for a batch without a producer id and for a control batch that is no transaction
// marker. A damaged marker is ErrCorruptMessage.
func (b *Batch) Producer() (*ProducerBatch, error) {
	if b.ProducerID < 0 {
		return nil, nil
	}
	pb := &ProducerBatch{
		ProducerID: b.ProducerID, ProducerEpoch: b.ProducerEpoch, BaseSequence: b.BaseSequence,
		Records: b.LastOffset + 1, MaxTimestamp: b.MaxTimestamp, Base: b.BaseOffset, Transactional: b.Transactional(),
	}
	if !b.Control() {
		return pb, nil
	}
	if b.NumRecords == 0 {
		return nil, nil // emptied by compaction
	}
	return markerOf(b, pb)
}

// MarkerRecord returns the record of a transaction marker (EndTransactionMarker),
// without a timestamp. It belongs into a control batch.
func MarkerRecord(coordinatorEpoch int32, commit bool) (r Record) {
	be := binary.BigEndian
	kind := uint16(0)
	if commit {
		kind = 1
	}
	r.Key = be.AppendUint16(be.AppendUint16(nil, 0), kind)
	r.Value = be.AppendUint32(be.AppendUint16(nil, 0), uint32(coordinatorEpoch))
	return r
}

// markerOf adds to pb what the transaction marker says.
func markerOf(b *Batch, pb *ProducerBatch) (*ProducerBatch, error) {
	records, err := Records(*b, math.MaxInt16)
	if err != nil {
		return nil, fmt.Errorf("%w: control batch: %w", ErrCorruptMessage, err)
	}
	be := binary.BigEndian
	r := records[0]
	if len(r.Key) < 4 {
		return nil, fmt.Errorf("%w: control record with a key of %d bytes", ErrCorruptMessage, len(r.Key))
	}
	kind := be.Uint16(r.Key[2:])
	if kind > 1 {
		return nil, nil // not of a transaction
	}
	if len(r.Value) < 6 {
		return nil, fmt.Errorf("%w: transaction marker of %d bytes", ErrCorruptMessage, len(r.Value))
	}
	pb.Control, pb.Commit = true, kind == 1
	pb.CoordinatorEpoch = int32(be.Uint32(r.Value[2:]))
	pb.MaxTimestamp = r.Timestamp
	return pb, nil
}

// producerBatchOf is [Batch.Producer] for the bytes of a whole batch.
func producerBatchOf(raw []byte) (*ProducerBatch, error) {
	if int64(binary.BigEndian.Uint64(raw[batchProducerIDAt:])) < 0 {
		return nil, nil
	}
	b := readBatch(raw)
	return b.Producer()
}
