package rawclient

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Attributes of a record batch (KIP-98, message format 2).
const (
	// LogAppendTime is set if the batch has the broker's timestamp.
	LogAppendTime int16 = 1 << 3
	// Transactional is set if the batch belongs to a transaction.
	Transactional int16 = 1 << 4
	// Control is set if the broker wrote the batch, to end a transaction for example.
	Control int16 = 1 << 5
)

// Zstd is a compression codec. Codecs are the lowest three bits of the attributes.
const Zstd int16 = 4

// batchOverhead is the size of a batch's header (Kafka's RECORD_BATCH_OVERHEAD).
const batchOverhead = 61

// ErrBatch is the error for bytes that are not a record batch.
var ErrBatch = errors.New("rawclient: malformed record batch")

// Record is one record of a batch.
type Record struct {
	Key, Value []byte
	// Headers are written as name=value. ParseBatches sets them.
	Headers []string
	// Timestamp is in milliseconds since 1970.
	Timestamp int64
	// Offset is the record's offset in the log. ParseBatches sets it.
	Offset int64
}

// Batch is a record batch of message format 2. Use NewBatch to make one, because the defaults of some fields are not zero.
type Batch struct {
	BaseOffset    int64
	LeaderEpoch   int32
	Magic         int8
	Attributes    int16
	ProducerID    int64
	ProducerEpoch int16
	BaseSequence  int32
	// MaxTimestamp is set by ParseBatches.
	MaxTimestamp int64
	Records      []Record
	// Compressed is set by ParseBatches for a compressed batch, whose records it leaves out.
	Compressed bool
}

// NewBatch returns an uncompressed batch without a producer id. It has one record for each value, without a key.
func NewBatch(values ...string) Batch {
	b := Batch{LeaderEpoch: -1, Magic: 2, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1}
	for _, v := range values {
		b.Records = append(b.Records, Record{Value: []byte(v), Timestamp: time.Now().UnixMilli()})
	}
	return b
}

// From returns the batch with a producer id, epoch and base sequence.
func (b Batch) From(pid int64, epoch int16, sequence int32) Batch {
	b.ProducerID, b.ProducerEpoch, b.BaseSequence = pid, epoch, sequence
	return b
}

// InTransaction returns the batch as part of a transaction.
func (b Batch) InTransaction() Batch {
	b.Attributes |= Transactional
	return b
}

// At returns the batch with the timestamp ms in all records.
func (b Batch) At(ms int64) Batch {
	records := make([]Record, len(b.Records))
	copy(records, b.Records)
	for i := range records {
		records[i].Timestamp = ms
	}
	b.Records = records
	return b
}

// LastOffset returns the offset of the last record.
func (b Batch) LastOffset() int64 { return b.BaseOffset + int64(len(b.Records)) - 1 }

// Bytes encodes the batch with its checksum.
func (b Batch) Bytes() []byte { return b.Encode(nil) }

// Encode is [Batch.Bytes], but overwrites a buffer. It allocates nothing if that is large enough.
func (b Batch) Encode(buffer []byte) []byte {
	first, latest := int64(0), int64(-1)
	if len(b.Records) > 0 {
		first = b.Records[0].Timestamp
	}
	for _, r := range b.Records {
		latest = max(latest, r.Timestamp)
	}
	kb := kmsg.RecordBatch{
		FirstOffset:          b.BaseOffset,
		PartitionLeaderEpoch: b.LeaderEpoch,
		Magic:                b.Magic,
		Attributes:           b.Attributes,
		LastOffsetDelta:      int32(len(b.Records) - 1),
		FirstTimestamp:       first,
		MaxTimestamp:         latest,
		ProducerID:           b.ProducerID,
		ProducerEpoch:        b.ProducerEpoch,
		FirstSequence:        b.BaseSequence,
		NumRecords:           int32(len(b.Records)),
	}
	raw := kb.AppendTo(buffer[:0])
	for i, r := range b.Records {
		raw = appendRecord(raw, r, int32(i), r.Timestamp-first)
	}
	binary.BigEndian.PutUint32(raw[8:], uint32(len(raw)-12)) // The length counts what follows it.
	return Seal(raw)
}

// Seal corrects the checksum in an encoded batch, and returns the batch.
func Seal(batch []byte) []byte {
	binary.BigEndian.PutUint32(batch[17:], crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)))
	return batch
}

func appendRecord(dst []byte, r Record, offsetDelta int32, timestampDelta int64) []byte {
	start := len(dst)
	dst = append(dst, 0) // no attributes
	dst = kbin.AppendVarlong(dst, timestampDelta)
	dst = kbin.AppendVarint(dst, offsetDelta)
	dst = kbin.AppendVarintBytes(dst, r.Key)
	dst = kbin.AppendVarintBytes(dst, r.Value)
	dst = kbin.AppendVarint(dst, 0) // no headers
	return slices.Insert(dst, start, kbin.AppendVarint(nil, int32(len(dst)-start))...)
}

// ParseBatches decodes the batches of a Fetch response. partial is the number of bytes of an incomplete batch at the end,
// which Kafka sends when it reaches the size limit.
func ParseBatches(b []byte) (batches []Batch, partial int, err error) {
	for len(b) > 0 {
		if len(b) < 12 {
			return batches, len(b), nil
		}
		size := 12 + int(int32(binary.BigEndian.Uint32(b[8:])))
		if size < batchOverhead {
			return batches, 0, fmt.Errorf("%w: it has %d bytes", ErrBatch, size)
		}
		if size > len(b) {
			return batches, len(b), nil
		}
		batch, err := parseBatch(b[:size])
		if err != nil {
			return batches, 0, err
		}
		batches = append(batches, batch)
		b = b[size:]
	}
	return batches, 0, nil
}

func parseBatch(raw []byte) (Batch, error) {
	var kb kmsg.RecordBatch
	if err := kb.ReadFrom(raw); err != nil {
		return Batch{}, fmt.Errorf("%w: %w", ErrBatch, err)
	}
	if got, want := binary.BigEndian.Uint32(raw[17:]), crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli)); got != want {
		return Batch{}, fmt.Errorf("%w: checksum %08x, want %08x", ErrBatch, got, want)
	}
	b := Batch{
		BaseOffset:    kb.FirstOffset,
		LeaderEpoch:   kb.PartitionLeaderEpoch,
		Magic:         kb.Magic,
		Attributes:    kb.Attributes,
		ProducerID:    kb.ProducerID,
		ProducerEpoch: kb.ProducerEpoch,
		BaseSequence:  kb.FirstSequence,
		MaxTimestamp:  kb.MaxTimestamp,
		Compressed:    kb.Attributes&7 != 0,
	}
	if b.Compressed {
		return b, nil
	}
	r := kbin.Reader{Src: kb.Records}
	for range kb.NumRecords {
		r.Varint() // length
		r.Int8()   // attributes
		timestamp, offset := r.Varlong(), r.Varint()
		key, value := r.VarintBytes(), r.VarintBytes()
		var headers []string
		for range r.Varint() {
			name := string(r.VarintBytes())
			headers = append(headers, name+"="+string(r.VarintBytes()))
		}
		b.Records = append(b.Records, Record{Key: key, Value: value, Headers: headers, Timestamp: kb.FirstTimestamp + timestamp, Offset: kb.FirstOffset + int64(offset)})
	}
	if err := r.Complete(); err != nil || len(r.Src) > 0 {
		return Batch{}, fmt.Errorf("%w: its records do not fill it: %w", ErrBatch, err)
	}
	return b, nil
}
