package log

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/pierrec/lz4/v4"
)

// Flags in the byte after the magic number of an lz4 frame.
const (
	lz4ContentChecksum = 0x04
	lz4ContentSize     = 0x08
	lz4BlockChecksums  = 0x10
	lz4Independent     = 0x20
)

const lz4Magic = "\x04\x22\x4d\x18"

var errLinkedLz4 = errors.New("linked lz4 blocks are unsupported")

// lz4Frame is where the parts of the first frame of some data are. Like Kafka, minikafka ignores whatever follows that frame.
type lz4Frame struct {
	flags  byte
	blocks []byte // without the end mark
	whole  []byte
}

// firstLz4Frame reports false if data does not begin with a frame's header.
func firstLz4Frame(data []byte) (lz4Frame, bool) {
	const shortHeader, uncompressed = 7, 1 << 31
	if len(data) < shortHeader || !bytes.HasPrefix(data, []byte(lz4Magic)) {
		return lz4Frame{}, false
	}
	flags, all := data[len(lz4Magic)], int64(len(data))
	bytesOf := func(flag byte, n int64) int64 {
		if flags&flag == 0 {
			return 0
		}
		return n
	}
	from := min(shortHeader+bytesOf(lz4ContentSize, 8), all)
	to := from
	for to+4 <= all {
		size := binary.LittleEndian.Uint32(data[to:])
		if size == 0 {
			break
		}
		to = min(to+4+int64(size&^uncompressed)+bytesOf(lz4BlockChecksums, 4), all)
	}
	end := min(to+4+bytesOf(lz4ContentChecksum, 4), all)
	return lz4Frame{flags: flags, blocks: data[from:to], whole: data[:end]}, true
}

func newLz4Reader(data []byte, produced bool) (io.ReadCloser, error) {
	frame, ok := firstLz4Frame(data)
	switch {
	case produced && !ok:
		return nil, lz4.ErrInvalidFrame
	case produced && frame.flags&lz4Independent == 0:
		return nil, errLinkedLz4
	case ok:
		data = frame.whole
	}
	return lz4Reader{lz4.NewReader(bytes.NewReader(data))}, nil
}

type lz4Reader struct{ *lz4.Reader }

// Close returns the buffers to the library's pool. They have the frame's block size, which is 4 MiB with Go's clients.
func (r lz4Reader) Close() error {
	r.Reset(nil)
	return nil
}

// repairLz4 puts the blocks of a stored frame into a valid one. Older data directories may have frames that the library refuses:
// with another version, reserved bits, a wrong content size, or without their end.
func repairLz4(data []byte) []byte {
	frame, ok := firstLz4Frame(data)
	if !ok {
		return data
	}
	descriptor := "\x40\x70\xdf" // version 1, linked blocks of up to 4 MiB, and the checksum of that
	if frame.flags&lz4BlockChecksums != 0 {
		descriptor = "\x50\x70\x81"
	}
	const endMark = "\x00\x00\x00\x00"
	return slices.Concat([]byte(lz4Magic+descriptor), frame.blocks, []byte(endMark))
}
