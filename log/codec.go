package log

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Coders are created for each batch, not pooled: a zstd decoder has channels, which
// must not pass from one testing/synctest bubble to another.

// zstdWindow is the largest window of a zstd frame, as in Kafka. Level 22 asks for it, and
// levels up to 19 for zstdUsualWindow at most.
const (
	zstdWindow      = 128 << 20
	zstdUsualWindow = 8 << 20
)

// Flags in the byte after the magic number of an lz4 frame.
const (
	lz4ContentSize    = 0x08
	lz4BlockChecksums = 0x10
	lz4Independent    = 0x20
)

var (
	errUnknownCodec = errors.New("unknown compression codec")
	errTooMuch      = errors.New("decompressed data exceeds the limit")
	errSnappy       = errors.New("damaged snappy data")
	errLinkedLz4    = errors.New("linked lz4 blocks are unsupported")
)

// payloadReader returns a reader of the decompressed records of a batch. Kafka refuses linked lz4
// blocks when they are produced; older data directories may have them.
func payloadReader(codec Codec, data []byte, produced bool) (io.ReadCloser, error) {
	switch codec {
	case CodecNone:
		return io.NopCloser(bytes.NewReader(data)), nil
	case CodecGzip:
		return gzip.NewReader(bytes.NewReader(data))
	case CodecSnappy:
		r, err := snappyReader(data)
		return io.NopCloser(r), err
	case CodecLz4:
		if len(data) > 4 && data[4]&lz4Independent == 0 && produced {
			return nil, errLinkedLz4
		}
		if produced && !lz4HasEndMark(data) {
			return nil, io.ErrUnexpectedEOF
		}
		return io.NopCloser(lz4.NewReader(bytes.NewReader(data))), nil
	case CodecZstd:
		return zstdReader(data)
	default:
		return nil, errUnknownCodec
	}
}

// lz4HasEndMark reports whether the blocks of a frame end as they must. The oldest lz4 that go.mod
// allows takes the end of the data for the end of the frame.
func lz4HasEndMark(frame []byte) bool {
	const header, uncompressed = 7, 1 << 31
	if len(frame) < header {
		return false
	}
	at, checksum := int64(header), int64(0)
	if frame[4]&lz4ContentSize != 0 {
		at += 8
	}
	if frame[4]&lz4BlockChecksums != 0 {
		checksum = 4
	}
	for at+4 <= int64(len(frame)) {
		size := int64(binary.LittleEndian.Uint32(frame[at:]) &^ uncompressed)
		if size == 0 {
			return true
		}
		at += 4 + size + checksum
	}
	return false
}

// zstdReader decodes a small frame with a large window at once: a stream allocates the whole window.
func zstdReader(data []byte) (io.ReadCloser, error) {
	r, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(zstdWindow), zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		return nil, err
	}
	if h := new(zstd.Header); h.Decode(data) == nil && h.WindowSize > zstdUsualWindow {
		if all, err := r.DecodeAll(data, make([]byte, 0, zstdUsualWindow)); !errors.Is(err, zstd.ErrDecoderSizeExceeded) {
			r.Close()
			return io.NopCloser(bytes.NewReader(all)), err
		}
	}
	return r.IOReadCloser(), r.Reset(bytes.NewReader(data))
}

// decompress returns the decompressed records of a batch. Without compression it
// returns data itself.
func decompress(codec Codec, data []byte, limit int64) ([]byte, error) {
	if codec == CodecNone {
		return data, nil
	}
	r, err := payloadReader(codec, data, false)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var b bytes.Buffer
	n, err := b.ReadFrom(io.LimitReader(r, limit+1))
	if err == nil && n > limit {
		err = fmt.Errorf("%w of %d bytes", errTooMuch, limit)
	}
	return b.Bytes(), err
}

// appendCompressed compresses the payload and appends it to b. Level 0 is the
// codec's default.
func appendCompressed(b []byte, codec Codec, level int, payload []byte) ([]byte, error) {
	buffer := bytes.NewBuffer(b)
	var w io.WriteCloser
	var err error
	switch codec {
	case CodecNone:
		return append(b, payload...), nil
	case CodecSnappy:
		return append(b, xerial.Encode(nil, payload)...), nil
	case CodecGzip:
		w, err = gzip.NewWriterLevel(buffer, cmp.Or(level, gzip.DefaultCompression))
	case CodecLz4:
		z := lz4.NewWriter(buffer)
		w, err = z, z.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false), lz4.CompressionLevelOption(lz4Level(level)))
	case CodecZstd:
		w, err = zstd.NewWriter(buffer, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true), zstd.WithEncoderCRC(false),
			zstd.WithEncoderLevel(zstd.EncoderLevelFromZstd(cmp.Or(level, zstdDefault))))
	default:
		err = errUnknownCodec
	}
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(payload); err != nil {
		return nil, err
	}
	err = w.Close()
	return buffer.Bytes(), err
}

// Kafka's default levels. With that of lz4 Kafka uses the fast compressor, which has
// no levels, and with all others the high compressor (Lz4BlockOutputStream).
const (
	lz4Default  = 9
	zstdDefault = 3
)

// lz4Level maps Kafka's levels 1 to 17 to the nine of the library.
func lz4Level(level int) lz4.CompressionLevel {
	if level <= 0 || level == lz4Default {
		return lz4.Fast
	}
	return lz4.Level1 << (min(level, 9) - 1)
}

// Snappy data is either one raw block or, from Java clients, in xerial framing: a
// header, then blocks that each follow their length.
const (
	xerialMagic       = "\x82SNAPPY\x00"
	xerialHeaderBytes = 16
	// snappyRatio is more than a snappy block can grow when decompressed.
	snappyRatio = 22
)

// snappyReader reads both forms. The library's xerial.Decode would allocate whatever
// length a block claims.
func snappyReader(data []byte) (io.Reader, error) {
	if len(data) >= xerialHeaderBytes && string(data[:len(xerialMagic)]) == xerialMagic {
		return &xerialReader{rest: data[xerialHeaderBytes:]}, nil
	}
	block, err := snappyBlock(data)
	return bytes.NewReader(block), err
}

// snappyBlock decompresses a raw block.
func snappyBlock(data []byte) ([]byte, error) {
	n, err := s2.DecodedLen(data)
	if err != nil {
		return nil, err
	}
	if n > snappyRatio*len(data)+64 {
		return nil, errSnappy
	}
	return s2.Decode(nil, data)
}

type xerialReader struct {
	rest, block []byte
}

func (x *xerialReader) Read(p []byte) (int, error) {
	for len(x.block) == 0 {
		if len(x.rest) == 0 {
			return 0, io.EOF
		}
		if len(x.rest) < 4 {
			return 0, io.ErrUnexpectedEOF
		}
		n := int64(int32(binary.BigEndian.Uint32(x.rest)))
		if n < 0 || n > int64(len(x.rest)-4) {
			return 0, fmt.Errorf("%w: block of %d bytes", errSnappy, n)
		}
		block, err := snappyBlock(x.rest[4 : 4+n])
		if err != nil {
			return 0, err
		}
		x.block, x.rest = block, x.rest[4+n:]
	}
	n := copy(p, x.block)
	x.block = x.block[n:]
	return n, nil
}
