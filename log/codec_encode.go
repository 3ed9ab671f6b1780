package log

import (
	"bytes"
	"cmp"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// encoder compresses one payload after the other. None of them uses a channel or a goroutine, so it may pass from one
// synctest bubble to another.
type encoder struct {
	level  int
	stream interface {
		io.WriteCloser
		Reset(io.Writer)
	}
	out bytes.Buffer
}

// encoders has a pool of *encoder for each codec.
var encoders [CodecZstd + 1]sync.Pool

// appendCompressed compresses the payload and appends it to b. Level 0 is the
// codec's default.
func appendCompressed(b []byte, codec Codec, level int, payload []byte) ([]byte, error) {
	switch codec {
	case CodecNone:
		return append(b, payload...), nil
	case CodecSnappy:
		return append(b, xerial.Encode(nil, payload)...), nil
	case CodecGzip, CodecLz4, CodecZstd:
	default:
		return nil, errUnknownCodec
	}
	e, _ := encoders[codec].Get().(*encoder)
	if e == nil || e.level != level {
		var err error
		if e, err = newEncoder(codec, level); err != nil {
			return nil, err
		}
	}
	e.out = *bytes.NewBuffer(b)
	e.stream.Reset(&e.out)
	if _, err := e.stream.Write(payload); err != nil {
		return nil, err
	}
	if err := e.stream.Close(); err != nil {
		return nil, err
	}
	b = e.out.Bytes()
	e.out = bytes.Buffer{}
	encoders[codec].Put(e)
	return b, nil
}

// newEncoder returns an encoder for gzip, lz4 or zstd.
func newEncoder(codec Codec, level int) (e *encoder, err error) {
	e = &encoder{level: level}
	switch codec {
	case CodecGzip:
		e.stream, err = gzip.NewWriterLevel(nil, cmp.Or(level, gzip.DefaultCompression))
	case CodecLz4:
		w := lz4.NewWriter(nil)
		e.stream = w
		err = w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false),
			lz4.CompressionLevelOption(lz4Level(level)))
	default:
		e.stream, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true),
			zstd.WithEncoderCRC(false), zstd.WithEncoderLevel(zstd.EncoderLevelFromZstd(cmp.Or(level, zstdDefault))))
	}
	return e, err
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
