package log

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strconv"
)

// Positions of the fields of a record batch (magic 2); see DefaultRecordBatch.
const (
	batchLengthAt        = 8
	batchEpochAt         = 12
	batchMagicAt         = 16
	batchCRCAt           = 17
	batchAttributesAt    = 21
	batchLastDeltaAt     = 23
	batchBaseTimestampAt = 27
	batchMaxTimestampAt  = 35
	batchProducerIDAt    = 43
	batchProducerEpochAt = 51
	batchBaseSequenceAt  = 53
	batchCountAt         = 57
	batchRecordsAt       = 61
	// batchOverhead is how many bytes the length field does not count.
	batchOverhead = 12
)

// The bits of a batch's attributes.
const (
	attrCodec         = 0x07
	attrLogAppendTime = 0x08
	attrTransactional = 0x10
	attrControl       = 0x20
	attrDeleteHorizon = 0x40
)

// Codec is a batch's compression codec (attribute bits 0-2).
type Codec int8

// The codecs, numbered as in the attributes.
const (
	CodecNone Codec = iota
	CodecGzip
	CodecSnappy
	CodecLz4
	CodecZstd
)

var codecNames = map[Codec]string{CodecNone: "none", CodecGzip: "gzip", CodecSnappy: "snappy", CodecLz4: "lz4", CodecZstd: "zstd"}

// Name returns Kafka's name of the codec, or its number if it is unknown.
func (c Codec) Name() string { return cmp.Or(codecNames[c], strconv.Itoa(int(c))) }

// Batch is the header of a record batch (magic 2), and its bytes.
type Batch struct {
	BaseOffset    int64
	LeaderEpoch   int32
	Magic         int8
	CRC           uint32
	Attributes    int16
	LastOffset    int32 // last offset delta
	BaseTimestamp int64
	MaxTimestamp  int64
	ProducerID    int64
	ProducerEpoch int16
	BaseSequence  int32
	NumRecords    int32
	// Raw is the whole batch.
	Raw []byte
}

// Codec returns the compression codec. Values 5 to 7 are invalid.
func (b *Batch) Codec() Codec { return Codec(b.Attributes & attrCodec) }

// Transactional reports whether the batch belongs to a transaction.
func (b *Batch) Transactional() bool { return b.Attributes&attrTransactional != 0 }

// Control reports whether the batch holds control records.
func (b *Batch) Control() bool { return b.Attributes&attrControl != 0 }

// LogAppendTime reports whether MaxTimestamp is the timestamp of all records.
func (b *Batch) LogAppendTime() bool { return b.Attributes&attrLogAppendTime != 0 }

// deleteHorizon returns the time from which on tombstones of the batch may be deleted.
// Compaction stores it in place of the base timestamp.
func (b *Batch) deleteHorizon() (ms int64, ok bool) {
	return b.BaseTimestamp, b.Attributes&attrDeleteHorizon != 0
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum returns the CRC that the batch should have.
func checksum(raw []byte) uint32 { return crc32.Checksum(raw[batchAttributesAt:], castagnoli) }

// ValidCRC reports whether the batch is complete and its CRC-32C is correct.
func (b *Batch) ValidCRC() bool {
	return len(b.Raw) >= batchRecordsAt && checksum(b.Raw) == b.CRC
}

// sign writes the CRC of the batch.
func sign(raw []byte) { binary.BigEndian.PutUint32(raw[batchCRCAt:], checksum(raw)) }

func lastOffsetDelta(raw []byte) int32 {
	return int32(binary.BigEndian.Uint32(raw[batchLastDeltaAt:]))
}

// ParseBatch reads the batch at the front of b and returns the bytes after it. An
// incomplete batch or another magic is ErrCorruptMessage. The CRC is not checked; see
// [Batch.ValidCRC].
func ParseBatch(b []byte) (batch Batch, rest []byte, err error) {
	if len(b) < batchRecordsAt {
		return Batch{}, nil, fmt.Errorf("%w: %d bytes are too few for a batch", ErrCorruptMessage, len(b))
	}
	length := int64(int32(binary.BigEndian.Uint32(b[batchLengthAt:]))) + batchOverhead
	if length < batchRecordsAt || length > int64(len(b)) {
		return Batch{}, nil, fmt.Errorf("%w: batch length %d, but only %d bytes", ErrCorruptMessage, length, len(b))
	}
	if b[batchMagicAt] != 2 {
		return Batch{}, nil, fmt.Errorf("%w: magic %d", ErrCorruptMessage, int8(b[batchMagicAt]))
	}
	return readBatch(b[:length:length]), b[length:], nil
}

// readBatch reads the header of a whole batch.
func readBatch(raw []byte) Batch {
	be := binary.BigEndian
	return Batch{
		BaseOffset:    int64(be.Uint64(raw)),
		LeaderEpoch:   int32(be.Uint32(raw[batchEpochAt:])),
		Magic:         int8(raw[batchMagicAt]),
		CRC:           be.Uint32(raw[batchCRCAt:]),
		Attributes:    int16(be.Uint16(raw[batchAttributesAt:])),
		LastOffset:    lastOffsetDelta(raw),
		BaseTimestamp: int64(be.Uint64(raw[batchBaseTimestampAt:])),
		MaxTimestamp:  int64(be.Uint64(raw[batchMaxTimestampAt:])),
		ProducerID:    int64(be.Uint64(raw[batchProducerIDAt:])),
		ProducerEpoch: int16(be.Uint16(raw[batchProducerEpochAt:])),
		BaseSequence:  int32(be.Uint32(raw[batchBaseSequenceAt:])),
		NumRecords:    int32(be.Uint32(raw[batchCountAt:])),
		Raw:           raw,
	}
}
