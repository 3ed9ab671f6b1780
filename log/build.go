package log

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
)

// BatchOptions say how a batch is built.
type BatchOptions struct {
	Codec         Codec
	ProducerID    int64 // -1: none
	ProducerEpoch int16
	BaseSequence  int32
	Transactional bool
	Control       bool
	LeaderEpoch   int32
}

var errTooLarge = errors.New("log: a batch is limited to 2 GiB")

// BuildBatch encodes records as one batch with base offset 0. The records' own
// offsets are ignored.
func BuildBatch(records []Record, o BatchOptions) ([]byte, error) {
	if len(records) == 0 {
		return nil, fmt.Errorf("%w: a batch needs at least one record", ErrInvalidRecord)
	}
	records = slices.Clone(records)
	for i := range records {
		records[i].Offset = int64(i)
	}
	h := Batch{
		LeaderEpoch: o.LeaderEpoch, Attributes: int16(o.Codec), LastOffset: int32(len(records) - 1), BaseTimestamp: records[0].Timestamp,
		ProducerID: o.ProducerID, ProducerEpoch: o.ProducerEpoch, BaseSequence: o.BaseSequence,
	}
	if o.ProducerID < 0 {
		h.ProducerID, h.ProducerEpoch, h.BaseSequence = -1, -1, noSequence
	}
	if o.Transactional {
		h.Attributes |= attrTransactional
	}
	if o.Control {
		h.Attributes |= attrControl
		h.BaseSequence = noSequence
	}
	return assemble(h, records, 0)
}

// assemble writes a batch with the header's fields and these records. It sets the
// record count and, unless the batch has the log append time, the largest timestamp.
func assemble(h Batch, records []Record, level int) ([]byte, error) {
	h.NumRecords = int32(len(records))
	if !h.LogAppendTime() {
		h.MaxTimestamp = noTimestamp
		for i := range records {
			h.MaxTimestamp = max(h.MaxTimestamp, records[i].Timestamp)
		}
	}
	payload := encodeRecords(records, h.BaseOffset, h.BaseTimestamp)
	raw, err := appendCompressed(make([]byte, batchRecordsAt, batchRecordsAt+len(payload)), h.Codec(), level, payload)
	if err != nil {
		return nil, err
	}
	if len(raw) > math.MaxInt32 {
		return nil, errTooLarge
	}
	writeHeader(raw, &h)
	return raw, nil
}

// writeHeader writes the header in front of the records, with length and CRC.
func writeHeader(raw []byte, h *Batch) {
	be := binary.BigEndian
	be.PutUint64(raw, uint64(h.BaseOffset))
	be.PutUint32(raw[batchLengthAt:], uint32(len(raw)-batchOverhead))
	be.PutUint32(raw[batchEpochAt:], uint32(h.LeaderEpoch))
	raw[batchMagicAt] = 2
	be.PutUint16(raw[batchAttributesAt:], uint16(h.Attributes))
	be.PutUint32(raw[batchLastDeltaAt:], uint32(h.LastOffset))
	be.PutUint64(raw[batchBaseTimestampAt:], uint64(h.BaseTimestamp))
	be.PutUint64(raw[batchMaxTimestampAt:], uint64(h.MaxTimestamp))
	be.PutUint64(raw[batchProducerIDAt:], uint64(h.ProducerID))
	be.PutUint16(raw[batchProducerEpochAt:], uint16(h.ProducerEpoch))
	be.PutUint32(raw[batchBaseSequenceAt:], uint32(h.BaseSequence))
	be.PutUint32(raw[batchCountAt:], uint32(h.NumRecords))
	sign(raw)
}

func encodeRecords(records []Record, baseOffset, baseTimestamp int64) []byte {
	const usualOverhead = 16
	size := 0 // An estimate saves most of the copies that a growing slice needs.
	for i := range records {
		size += usualOverhead + len(records[i].Key) + len(records[i].Value)
	}
	payload := make([]byte, 0, size)
	var body []byte
	for i := range records {
		r := &records[i]
		body = append(body[:0], 0) // attributes, unused
		body = binary.AppendVarint(body, r.Timestamp-baseTimestamp)
		body = binary.AppendVarint(body, r.Offset-baseOffset)
		body = appendVarBytes(body, r.Key)
		body = appendVarBytes(body, r.Value)
		body = binary.AppendVarint(body, int64(len(r.Headers)))
		for j := range r.Headers {
			body = appendVarBytes(body, []byte(r.Headers[j].Key))
			body = appendVarBytes(body, r.Headers[j].Value)
		}
		payload = appendVarBytes(payload, body)
	}
	return payload
}

// appendVarBytes appends the length, -1 for nil, and the data.
func appendVarBytes(b, data []byte) []byte {
	if data == nil {
		return binary.AppendVarint(b, -1)
	}
	return append(binary.AppendVarint(b, int64(len(data))), data...)
}
