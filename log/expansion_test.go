package log

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

// expanding returns a small batch that expands beyond the limit. Its records have the key "big", and the timestamps 1000, 1001 and so on.
func expanding(t *testing.T) []byte {
	t.Helper()
	const valueBytes = 1 << 20
	zeros := make([]byte, valueBytes)
	records := make([]Record, expandedBytes/valueBytes+1)
	for i := range records {
		records[i] = Record{Timestamp: 1000 + int64(i), Key: []byte("big"), Value: zeros}
	}
	raw, err := BuildBatch(records, BatchOptions{ProducerID: -1, Codec: CodecZstd})
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestBatchThatExpandsTooMuchIsNotRecompressed(t *testing.T) {
	t.Parallel()
	tiny := franzBatch(t, make([]Record, expandedBytes/decodedBytes+1), CodecZstd, nil)
	for name, raw := range map[string][]byte{"bytes": expanding(t), "records": tiny} {
		r := plainRules()
		r.MaxMessageBytes = 0
		if _, err := Validate(readBatch(raw), r); err != nil {
			t.Errorf("%s: without recompression, the error is %v", name, err)
		}
		r.Recompress, r.Codec = true, CodecLz4
		if _, err := Validate(readBatch(raw), r); !errors.Is(err, ErrMessageTooLarge) {
			t.Errorf("%s: with recompression, the error is %v", name, err)
		}
	}
}

func TestBatchThatExpandsTooMuchStaysWhole(t *testing.T) {
	t.Parallel()
	p := testPartition(t, testDB(t, Options{}), 0)
	keyed(t, p, BatchOptions{}, "a", "1")
	appendBatches(t, p, 1, expanding(t))
	tombstone := p.LogEndOffset()
	keyed(t, p, BatchOptions{}, "big", "")
	for _, now := range []int64{10_000, 20_000} { // The second pass is after the tombstone's delete horizon.
		keyed(t, p, BatchOptions{}, "a", "2")
		keyed(t, p, BatchOptions{}, "z", "1")
		c := everySegment(p.LogEndOffset())
		c.Now = time.UnixMilli(now)
		compactNow(t, p, c, true)
	}
	var got []string
	for b, err := range p.Batches(0, tombstone+1) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%d from %d", b.NumRecords, b.BaseOffset))
	}
	if want := []string{"65 from 1", "1 from 66"}; !slices.Equal(got, want) {
		t.Errorf("the batches have the records %q, want %q", got, want)
	}
	if found, ok, err := p.OffsetForTimestamp(1040); err != nil || !ok || found.Offset != 41 || found.Timestamp != 1040 {
		t.Errorf("the search by time has found %+v, %v, %v", found, ok, err)
	}
	if found, _, err := p.MaxTimestamp(); err != nil || found.Offset != 65 {
		t.Errorf("the latest record is %+v, %v", found, err)
	}
}
