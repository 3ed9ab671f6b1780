package engine

import (
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/log"
)

const (
	// maxDecodedBytes limits the records of a compressed batch, because a few kilobytes can expand to gigabytes.
	maxDecodedBytes = 64 << 20
	// overheadBytes is the memory that a decoded record or header takes besides its contents.
	overheadBytes = 64
	// maxDecodedRecords is the same limit for empty records.
	maxDecodedRecords = maxDecodedBytes / overheadBytes
)

// Decode returns the records of a batch from an offset on.
func Decode(b *log.Batch, from int64) ([]log.Record, error) {
	if !b.ValidCRC() {
		return nil, fmt.Errorf("%w: the batch at offset %d has a wrong checksum", log.ErrCorruptMessage, b.BaseOffset)
	}
	if b.Codec() != log.CodecNone && b.NumRecords > maxDecodedRecords {
		return nil, fmt.Errorf("the batch at offset %d exceeds the limit of %d records: read it with a Kafka client", b.BaseOffset, maxDecodedRecords)
	}
	records, err := log.Records(*b, maxDecodedBytes)
	if err != nil {
		return nil, fmt.Errorf("the batch at offset %d: %w: read it with a Kafka client", b.BaseOffset, err)
	}
	return slices.DeleteFunc(records, func(r log.Record) bool { return r.Offset < from }), nil
}

// decodedBytes returns about how much memory some records take.
func decodedBytes(records []log.Record) int {
	bytes := 0
	for _, r := range records {
		bytes += overheadBytes + len(r.Key) + len(r.Value)
		for _, h := range r.Headers {
			bytes += overheadBytes + len(h.Key) + len(h.Value)
		}
	}
	return bytes
}
