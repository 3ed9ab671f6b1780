// Package fetched builds the Fetch and ListOffsets requests that minikafka sends itself, and reads the record batches
// in a response to Fetch.
package fetched

import (
	"iter"

	"github.com/minikafka/minikafka/log"
)

// Batches iterates over the whole batches of one partition in a response. A broker may cut the last
// batch at the size limit of the request, so the iteration ends at the first one that cannot be parsed.
func Batches(data []byte) iter.Seq[log.Batch] {
	return func(yield func(log.Batch) bool) {
		for rest := data; len(rest) > 0; {
			b, behind, err := log.ParseBatch(rest)
			if err != nil || !yield(b) {
				return
			}
			rest = behind
		}
	}
}

// Check returns an error if data is not empty, but does not begin with a whole batch. Fetching the
// same offset again would then make no progress.
func Check(data []byte) error {
	if len(data) == 0 {
		return nil
	}
	_, _, err := log.ParseBatch(data)
	return err
}

// NextOffset returns the offset at which a consumer continues after a batch.
func NextOffset(b *log.Batch) int64 { return b.BaseOffset + int64(b.LastOffset) + 1 }
