package log

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func refusalOf(raw []byte) string {
	b, err := SplitProduced(raw)
	if err == nil {
		_, err = Validate(b, plainRules())
	}
	return fmt.Sprint(err)
}

func withPayload(t *testing.T, records int, payload []byte, codec Codec) []byte {
	return forge(t, records, CodecNone, func(b *kmsg.RecordBatch) {
		b.Attributes = int16(codec)
		b.Records = payload
		b.Length = int32(batchRecordsAt - batchOverhead + len(payload))
	})
}

func TestWrongPartOfARecordIsNamed(t *testing.T) {
	t.Parallel()
	const good = "\x10\x00\x00\x00\x02k\x02v\x00"
	for name, c := range map[string]struct {
		records       int
		payload, want string
	}{
		"no mistake":            {1, good, "<nil>"},
		"no zigzag, odd":        {1, "\x07\x00\x00\x00\x01k\x00\x00", "its length is -4 when read as a zigzag varint"},
		"no header count":       {1, "\x0e\x00\x00\x00\x02k\x02v", "its length is 7, but it has no complete varint for the header count"},
		"a long value":          {1, "\x10\x00\x00\x00\x02k\x08v\x00", "the length of the value is 4, and only 2 bytes are left"},
		"a header without key":  {1, "\x14\x00\x00\x00\x02k\x02v\x02\x01\x01", "the key of header 0 is null"},
		"a count that is high":  {2, good, "Record 1: invalid record structure: the batch ends before this record"},
		"padding before a next": {2, "\x12\x00\x00\x00\x02k\x02v\x00\x00" + good, "its length is 9, but its headers end 1 bytes earlier"},
	} {
		var zipped bytes.Buffer
		w := gzip.NewWriter(&zipped)
		_, _ = w.Write([]byte(c.payload)) // A buffer takes everything.
		_ = w.Close()
		if got := refusalOf(withPayload(t, c.records, []byte(c.payload), CodecNone)); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		// As in Kafka, the length of a compressed record is not checked.
		if got := refusalOf(withPayload(t, c.records, zipped.Bytes(), CodecGzip)); !strings.Contains(got, c.want) && name != "no zigzag, odd" {
			t.Errorf("%s, compressed: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWrongChecksumAndLengthAreExplained(t *testing.T) {
	t.Parallel()
	raw := forge(t, 1, CodecNone, nil)
	want := fmt.Sprint("The expected crc is ", binary.BigEndian.Uint32(raw[batchCRCAt:]), ": the CRC-32C")
	binary.BigEndian.PutUint32(raw[batchCRCAt:], crc32.ChecksumIEEE(raw[batchAttributesAt:]))
	if got := refusalOf(raw); !strings.Contains(got, want) || !strings.Contains(got, "(IEEE)") {
		t.Errorf("got %q, want %q, and the name of the other checksum", got, want)
	}
	binary.BigEndian.PutUint32(raw[batchLengthAt:], uint32(len(raw)))
	if got, want := refusalOf(raw), "the length of the batch is 70, but only 58 bytes follow"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
