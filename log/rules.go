package log

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
)

// Errors of batch validation, in Kafka's words; server/broker/errors.go maps them.
var (
	ErrInvalidRecord       = errors.New("log: invalid record")             // 87
	ErrCorruptMessage      = errors.New("log: corrupt message")            // 2
	ErrMessageTooLarge     = errors.New("log: message too large")          // 10
	ErrInvalidTimestamp    = errors.New("log: invalid timestamp")          // 32
	ErrRecordListTooLarge  = errors.New("log: record list too large")      // 18
	ErrUnsupportedCodec    = errors.New("log: unsupported compression")    // 76
	ErrUndecodableRecords  = errors.New("log: records cannot be decoded")  // -1
	ErrWholeRequestCorrupt = errors.New("log: batch length below minimum") // 2 on every partition of the request
)

// Rules are the settings a batch is validated by.
type Rules struct {
	// TopicPartition is how messages name the partition, such as "orders-0".
	TopicPartition  string
	MaxMessageBytes int // max.message.bytes; 0: no limit
	// MaxDecompressedBytes is max.decompressed.message.bytes: the largest body
	// a record of a compressed batch may have; 0: no limit of the topic's.
	MaxDecompressedBytes int64
	SegmentBytes         int64 // segment.bytes, for ErrRecordListTooLarge; 0: no limit
	Compacted            bool  // cleanup.policy contains compact: keys must not be null
	LogAppendTime        bool  // message.timestamp.type
	TimestampBeforeMaxMs int64 // message.timestamp.before.max.ms
	TimestampAfterMaxMs  int64 // message.timestamp.after.max.ms
	// Recompress is set unless the topic's compression.type is "producer"; Codec and
	// Level are then the topic's (compression.gzip.level and so on). Level 0 is the
	// codec's default.
	Recompress bool
	Codec      Codec
	Level      int
	NowMs      int64
	// Internal is set for batches of coordinators: control batches are allowed, and
	// the checks for clients are skipped.
	Internal bool
}

// RecordError is a refused record.
type RecordError struct {
	Index   int32
	Message string
}

// ValidationError is a refused batch, with the refused records.
type ValidationError struct {
	Err     error // one of this package's sentinels
	Message string
	Records []RecordError
}

func (e *ValidationError) Error() string { return e.Message }
func (e *ValidationError) Unwrap() error { return e.Err }

func refuse(err error, format string, args ...any) error {
	return &ValidationError{Err: err, Message: fmt.Sprintf(format, args...)}
}

// leastBatchLength is the smallest length field of any format
// (LegacyRecord.RECORD_OVERHEAD_V0).
const leastBatchLength = 14

// SplitProduced returns the batch in the records field of a Produce request, which must
// have exactly one complete batch of magic 2 (ProduceRequest.validateRecords). An
// incomplete second batch is ignored; for a complete one both the first batch and an
// error are returned. Only lengths and magic are checked. A batch that is shorter than
// a header has only Raw set, and is refused by Validate.
func SplitProduced(records []byte) (Batch, error) {
	size, err := nextBatchSize(records)
	if err != nil {
		return Batch{}, err
	}
	if size == 0 {
		return Batch{}, refuse(ErrInvalidRecord, "Produce requests must have at least one record batch per partition%s", explainLength(records))
	}
	if records[batchMagicAt] != 2 {
		return Batch{}, refuse(ErrInvalidRecord, "Produce requests are only allowed to contain record batches with magic version 2")
	}
	more, err := nextBatchSize(records[size:])
	if err != nil {
		return Batch{}, err
	}
	if more > 0 {
		err = refuse(ErrInvalidRecord, "Produce requests are only allowed to contain exactly one record batch per partition")
	}
	raw := records[:size:size]
	if size < batchRecordsAt {
		padded := make([]byte, batchRecordsAt)
		copy(padded, raw)
		b := readBatch(padded)
		b.Raw = raw
		return b, err
	}
	return readBatch(raw), err
}

// nextBatchSize returns the size of the complete batch at the front of b, or 0
// (ByteBufferLogInputStream.nextBatchSize).
func nextBatchSize(b []byte) (int, error) {
	if len(b) < batchOverhead {
		return 0, nil
	}
	length := int32(binary.BigEndian.Uint32(b[batchLengthAt:]))
	if length < leastBatchLength {
		return 0, refuse(ErrWholeRequestCorrupt, "Record size %d is less than the minimum record overhead (%d)", length, leastBatchLength)
	}
	if len(b) <= batchMagicAt {
		return 0, nil
	}
	if magic := int8(b[batchMagicAt]); magic < 0 || magic > 2 {
		return 0, refuse(ErrWholeRequestCorrupt, "Invalid magic found in record: %d", magic)
	}
	if int64(len(b)) < int64(length)+batchOverhead {
		return 0, nil
	}
	return int(length) + batchOverhead, nil
}

// recordErrors collects the refused records of a batch.
type recordErrors struct {
	list      []RecordError
	timestamp bool // a timestamp was refused
}

func (r *recordErrors) add(index int32, format string, args ...any) {
	r.list = append(r.list, RecordError{Index: index, Message: fmt.Sprintf(format, args...)})
}

// err returns the error for the whole batch (LogValidator.processRecordErrors).
func (r *recordErrors) err() error {
	if len(r.list) == 0 {
		return nil
	}
	if r.timestamp {
		return &ValidationError{
			Err: ErrInvalidTimestamp, Records: r.list,
			Message: "One or more records have been rejected due to invalid timestamp",
		}
	}
	var shown []string
	for _, e := range r.list[:min(3, len(r.list))] {
		shown = append(shown, fmt.Sprintf("RecordError(batchIndex=%d, message='%s')", e.Index, e.Message))
	}
	return &ValidationError{
		Err: ErrInvalidRecord, Records: r.list,
		Message: fmt.Sprintf("One or more records have been rejected due to %d record errors in total, "+
			"and only showing the first three errors at most: [%s]", len(r.list), strings.Join(shown, ", ")),
	}
}
