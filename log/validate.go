package log

import (
	"cmp"
	"encoding/binary"
	"errors"

	"github.com/minikafka/minikafka/internal/base/durations"
)

// Validate checks a produced batch in Kafka's order (UnifiedLog.
// analyzeAndValidateRecords, then LogValidator) and returns it as it is to be stored:
// timestamps, codec and CRC follow the rules. Base offset and leader epoch are set
// later, by the append. Validate may change b.Raw in place. A refusal is a
// *ValidationError.
func Validate(b Batch, r Rules) (Batch, error) {
	if err := checkBatch(&b, &r); err != nil {
		return Batch{}, err
	}
	v := validation{b: &b, r: &r, maxTimestamp: noTimestamp}
	scan := v.scanPlain
	if b.Codec() != CodecNone {
		scan = v.scanCompressed
	}
	if err := cmp.Or(scan(), v.errors.err()); err != nil {
		return Batch{}, err
	}
	stored, err := v.finish()
	if err != nil {
		return Batch{}, err
	}
	if r.SegmentBytes > 0 && int64(len(stored.Raw)) > r.SegmentBytes {
		return Batch{}, refuse(ErrRecordListTooLarge, "Message batch size is %d bytes in append to partition %s, which exceeds "+
			"the maximum configured segment size of %d.", len(stored.Raw), r.TopicPartition, r.SegmentBytes)
	}
	return stored, nil
}

// checkBatch makes the checks that only need the header.
func checkBatch(b *Batch, r *Rules) error {
	if !r.Internal && b.BaseOffset != 0 {
		return refuse(ErrInvalidRecord, "The baseOffset of the record batch in the append to %s should be 0, but it is %d", r.TopicPartition, b.BaseOffset)
	}
	if err := checkBatchSize(b.Raw, r); err != nil {
		return err
	}
	if !b.ValidCRC() {
		return refuse(ErrCorruptMessage, "Record is corrupt (stored crc = %d) in topic partition %s. %s", b.CRC, r.TopicPartition, b.explainCRC())
	}
	if b.Codec() > CodecZstd {
		return refuse(ErrUndecodableRecords, "Unknown compression type id: %d", b.Codec())
	}
	if r.Internal {
		return nil
	}
	switch count := int64(b.LastOffset) + 1; {
	case count <= 0:
		return refuse(ErrInvalidRecord, "Batch has an invalid offset range: [0, %d] in topic partition %s", b.LastOffset, r.TopicPartition)
	case b.NumRecords <= 0:
		return refuse(ErrInvalidRecord, "Invalid reported count for record batch: %d in topic partition %s", b.NumRecords, r.TopicPartition)
	case count != int64(b.NumRecords):
		return refuse(ErrInvalidRecord, "Inconsistent batch offset range [0, %d] and count of records %d in topic partition %s",
			b.LastOffset, b.NumRecords, r.TopicPartition)
	case b.Control():
		return refuse(ErrInvalidRecord, "Clients are not allowed to write control records in topic partition %s", r.TopicPartition)
	case b.ProducerID >= 0 && b.BaseSequence < 0:
		return refuse(ErrInvalidRecord, "Invalid sequence number %d in record batch with producerId %d in topic partition %s",
			b.BaseSequence, b.ProducerID, r.TopicPartition)
	}
	return nil
}

func checkBatchSize(raw []byte, r *Rules) error {
	if r.MaxMessageBytes <= 0 || len(raw) <= r.MaxMessageBytes {
		return nil
	}
	return refuse(ErrMessageTooLarge, "The record batch size in the append to %s is %d bytes which exceeds the maximum configured value of %d.",
		r.TopicPartition, len(raw), r.MaxMessageBytes)
}

// validation is the pass over the records of a batch.
type validation struct {
	b            *Batch
	r            *Rules
	errors       recordErrors
	maxTimestamp int64
	// reordered is set for a compressed batch with offset deltas other than 0, 1, 2...
	reordered bool
}

// scanPlain checks the records of an uncompressed batch.
func (v *validation) scanPlain() error {
	payload := v.b.Raw[batchRecordsAt:]
	var r Record
	for i := range v.b.NumRecords {
		rest, err := v.b.nextRecord(payload, &r, nil)
		if err != nil {
			return refuse(ErrInvalidRecord, "Record %d: %v", i, explainRecord(payload, err))
		}
		payload = rest
		v.check(i, r.Timestamp, recordInfo{offsetDelta: int32(r.Offset - v.b.BaseOffset), keyBytes: sizeOf(r.Key), valueBytes: sizeOf(r.Value)})
	}
	if len(payload) > 0 && v.b.NumRecords > 0 {
		return refuse(ErrInvalidRecord, "Incorrect declared batch size, records still remaining in file: %d bytes follow the %d records that the batch counts",
			len(payload), v.b.NumRecords)
	}
	return nil
}

func sizeOf(b []byte) int32 {
	if b == nil {
		return -1
	}
	return int32(len(b))
}

// scanCompressed checks the records of a compressed batch as a stream.
func (v *validation) scanCompressed() error {
	r, err := payloadReader(v.b.Codec(), v.b.Raw[batchRecordsAt:], true)
	if err != nil {
		return refuse(ErrUndecodableRecords, "%v", err)
	}
	defer r.Close()
	s := newRecordStream(r, v.r.MaxDecompressedBytes)
	for i := range v.b.NumRecords {
		info, err := s.next()
		if err != nil {
			return streamError(i, v.b.explainCompressed(i, err))
		}
		v.reordered = v.reordered || info.offsetDelta != i
		v.check(i, v.b.timestampOf(info.timestampDelta), info)
	}
	if v.b.NumRecords > 0 {
		if err := s.end(); err != nil {
			return streamError(v.b.NumRecords, err)
		}
	}
	return nil
}

// streamError distinguishes damaged records from a damaged stream.
func streamError(index int32, err error) error {
	if errors.Is(err, errRecord) || errors.Is(err, errTooMuch) {
		return refuse(ErrInvalidRecord, "Record %d: %v", index, err)
	}
	return refuse(ErrUndecodableRecords, "Failed to decompress record stream: %v", err)
}

// check checks key and timestamp of a record (LogValidator.validateRecord).
func (v *validation) check(i int32, timestamp int64, info recordInfo) {
	r := v.r
	v.maxTimestamp = max(v.maxTimestamp, timestamp)
	switch {
	case r.Compacted && info.keyBytes < 0:
		v.errors.add(i, "Compacted topic cannot accept message without key in topic partition %s", r.TopicPartition)
	case !r.LogAppendTime && timestamp != noTimestamp:
		// The difference may overflow, as in Kafka.
		if diff := r.NowMs - timestamp; diff > r.TimestampBeforeMaxMs || -diff > r.TimestampAfterMaxMs {
			v.errors.timestamp = true
			v.errors.add(i, "Timestamp %d of message with offset %d is out of range. The timestamp should be within [%d, %d]",
				timestamp, info.offsetDelta, r.NowMs-r.TimestampBeforeMaxMs, durations.AddMillis(r.NowMs, r.TimestampAfterMaxMs))
		}
	case v.b.LogAppendTime():
		v.errors.timestamp = true
		v.errors.add(i, "Invalid timestamp type in message DefaultRecord(offset=%d, timestamp=%d, key=%d bytes, value=%d bytes). "+
			"Producer should not set timestamp type to LogAppendTime.", info.offsetDelta, timestamp, max(info.keyBytes, 0), max(info.valueBytes, 0))
	}
}

// finish returns the batch as it is stored.
func (v *validation) finish() (Batch, error) {
	b, r := v.b, v.r
	if r.Recompress && r.Codec != b.Codec() && (!b.Control() || b.Codec() != CodecNone) {
		return v.recompress()
	}
	if v.reordered {
		// Kafka rewrites such a batch from records whose keys and values it has
		// skipped, and fails.
		return Batch{}, refuse(ErrUndecodableRecords, "Offset deltas of a compressed batch are not consecutive")
	}
	if r.LogAppendTime {
		v.maxTimestamp = r.NowMs
	}
	setMaxTimestamp(b, v.maxTimestamp, r.LogAppendTime)
	return *b, nil
}

// setMaxTimestamp sets the largest timestamp and its type, and the CRC if that is a
// change (DefaultRecordBatch.setMaxTimestamp).
func setMaxTimestamp(b *Batch, ms int64, logAppendTime bool) {
	if b.LogAppendTime() == logAppendTime && b.MaxTimestamp == ms {
		return
	}
	b.Attributes &= attrCodec | attrTransactional | attrControl | attrDeleteHorizon
	if logAppendTime {
		b.Attributes |= attrLogAppendTime
	}
	b.MaxTimestamp = ms
	binary.BigEndian.PutUint16(b.Raw[batchAttributesAt:], uint16(b.Attributes))
	binary.BigEndian.PutUint64(b.Raw[batchMaxTimestampAt:], uint64(ms))
	sign(b.Raw)
	b.CRC = binary.BigEndian.Uint32(b.Raw[batchCRCAt:])
}

// recompress writes the batch again in the topic's codec (MemoryRecordsBuilder).
func (v *validation) recompress() (Batch, error) {
	records, err := Records(*v.b, 0)
	if errors.Is(err, errTooMuch) {
		return Batch{}, refuse(ErrMessageTooLarge, "The batch is too large to be recompressed for %s (%v). Send smaller batches, "+
			"or set compression.type=producer for the topic.", v.r.TopicPartition, err)
	}
	if err != nil {
		return Batch{}, refuse(err, "%v", err)
	}
	for i := range records {
		if ts := records[i].Timestamp; ts < 0 && ts != noTimestamp {
			return Batch{}, refuse(ErrUndecodableRecords, "Invalid negative timestamp %d", ts)
		}
		records[i].Offset = int64(i)
	}
	h := *v.b
	h.Attributes = h.Attributes&(attrTransactional|attrControl) | int16(v.r.Codec)
	h.BaseOffset, h.BaseTimestamp = 0, records[0].Timestamp
	if v.r.LogAppendTime {
		h.Attributes |= attrLogAppendTime
		h.MaxTimestamp = v.r.NowMs
	}
	raw, err := assemble(h, records, v.r.Level)
	if err != nil {
		return Batch{}, err
	}
	return readBatch(raw), checkBatchSize(raw, v.r)
}
