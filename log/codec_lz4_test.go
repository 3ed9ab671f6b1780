package log

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/pierrec/lz4/v4"
)

func lz4FrameOf(t *testing.T, payload []byte, options ...lz4.Option) []byte {
	t.Helper()
	var frame bytes.Buffer
	w := lz4.NewWriter(&frame)
	must(t, w.Apply(append([]lz4.Option{lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false)}, options...)...))
	_, err := w.Write(payload)
	must(t, errors.Join(err, w.Close()))
	return frame.Bytes()
}

func TestProducedLz4MustBeWhole(t *testing.T) {
	t.Parallel()
	payload := bytes.Repeat([]byte("a book"), 20_000)
	for _, option := range []lz4.Option{
		lz4.BlockChecksumOption(false), lz4.BlockChecksumOption(true), lz4.SizeOption(uint64(len(payload))), lz4.ChecksumOption(true),
	} {
		frame := lz4FrameOf(t, payload, option)
		for n := range len(frame) + 1 {
			r, err := payloadReader(CodecLz4, frame[:n], true)
			if err == nil {
				_, err = io.Copy(io.Discard, r)
			}
			if (err == nil) != (n == len(frame)) {
				t.Errorf("%v: %d of %d bytes: %v", option, n, len(frame), err)
			}
		}
	}
}

// lz4Batch returns a batch with the records a=1 and b=1, which compress turns into its payload.
func lz4Batch(t *testing.T, compress func(payload []byte) []byte) []byte {
	t.Helper()
	records := []Record{{Timestamp: 1000, Key: []byte("a"), Value: []byte("1")}, {Timestamp: 1000, Key: []byte("b"), Value: []byte("1")}}
	raw, err := BuildBatch(records, BatchOptions{ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
	must(t, err)
	raw = slices.Concat(raw[:batchRecordsAt], compress(raw[batchRecordsAt:]))
	binary.BigEndian.PutUint32(raw[batchLengthAt:], uint32(len(raw)-batchOverhead))
	binary.BigEndian.PutUint16(raw[batchAttributesAt:], uint16(CodecLz4))
	sign(raw)
	return raw
}

func validateAt1000(raw []byte) error {
	rules := plainRules()
	rules.NowMs = 1000
	_, err := Validate(readBatch(raw), rules)
	return err
}

func TestOnlyTheFirstLz4FrameCounts(t *testing.T) {
	t.Parallel()
	must(t, validateAt1000(lz4Batch(t, func(p []byte) []byte { return append(lz4FrameOf(t, p), "more"...) })))
	split := lz4Batch(t, func(p []byte) []byte { return append(lz4FrameOf(t, p[:len(p)/2]), lz4FrameOf(t, p[len(p)/2:])...) })
	if validateAt1000(split) == nil {
		t.Error("records in a second frame are accepted")
	}
}

func TestInvalidLz4IsRefusedButStaysReadable(t *testing.T) {
	t.Parallel()
	described := func(descriptor string) func([]byte) []byte {
		return func(p []byte) []byte { return slices.Concat([]byte(lz4Magic+descriptor), lz4FrameOf(t, p)[7:]) }
	}
	cut := func(option lz4.Option) func([]byte) []byte {
		return func(p []byte) []byte {
			frame := lz4FrameOf(t, p, option)
			return frame[:len(frame)-4]
		}
	}
	for name, compress := range map[string]func([]byte) []byte{
		"version 0":           described("\x20\x40\x03"),
		"reserved flag":       described("\x62\x40\xf0"),
		"reserved size":       described("\x60\x41\xbd"),
		"no dictionary id":    described("\x61\x40\xa1"),
		"no end mark":         cut(lz4.BlockChecksumOption(true)),
		"no content checksum": cut(lz4.ChecksumOption(true)),
		"wrong content size": func(p []byte) []byte {
			header := lz4FrameOf(t, []byte("x"), lz4.SizeOption(1))[:15]
			return slices.Concat(header, lz4FrameOf(t, p)[7:])
		},
	} {
		raw := lz4Batch(t, compress)
		if err := validateAt1000(raw); !errors.Is(err, ErrUndecodableRecords) {
			t.Errorf("%s: a producer gets %v", name, err)
		}
		p := testPartition(t, testDB(t, Options{}), 0)
		appendBatches(t, p, 1, raw)
		wantServed(t, p, "0:a=1", "1:b=1")
		keyed(t, p, BatchOptions{}, "a", "2")
		keyed(t, p, BatchOptions{}, "c", "1") // active
		compactNow(t, p, everySegment(4), true)
		wantServed(t, p, "1:b=1", "2:a=2", "3:c=1")
	}
}
