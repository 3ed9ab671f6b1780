package log

import (
	"bytes"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// This file has the readers that use their memory again. Without them, a batch of 500 bytes would allocate its codec's
// window or block, which has up to 4 MiB. Callers only get copies of that memory, through Read.

// pooledBytes is the size up to which the memory of a decompressed payload is used again.
const pooledBytes = 2 << 20

func isPooled(memory []byte) bool { return cap(memory) <= pooledBytes }

var (
	gzipReaders = sync.Pool{New: func() any { return new(gzipReader) }}
	payloads    = sync.Pool{New: func() any { return new(decompressed) }}
)

// smallZstd serves the whole process, and starts no goroutine. Its options are valid.
var smallZstd, _ = zstd.NewReader(nil,
	zstd.WithDecoderConcurrency(0), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxMemory(pooledBytes))

// decompressed reads a payload or a block that has been decompressed at once.
type decompressed struct {
	bytes.Reader
	memory []byte // has the length 0
}

func newDecompressed() *decompressed { return payloads.Get().(*decompressed) }

// fill takes the result of a decoder that was given d.memory.
func (d *decompressed) fill(data []byte, err error) error {
	if err != nil {
		return err
	}
	d.Reset(data)
	if isPooled(data) {
		d.memory = data[:0]
	}
	return nil
}

func (d *decompressed) Close() error {
	d.Reset(nil)
	payloads.Put(d)
	return nil
}

// decodeSmallZstd needs no window, which has 2 MiB with librdkafka and Java. It returns nil if the payload or its
// window is larger than pooledBytes, or if it is damaged.
func decodeSmallZstd(data []byte) *decompressed {
	d := newDecompressed()
	if err := d.fill(smallZstd.DecodeAll(data, d.memory)); err != nil {
		_ = d.Close()
		return nil
	}
	return d
}

type gzipReader struct {
	gzip.Reader
	source bytes.Reader
}

func newGzipReader(data []byte) (io.ReadCloser, error) {
	r := gzipReaders.Get().(*gzipReader)
	r.source.Reset(data)
	return r, r.Reset(&r.source)
}

func (r *gzipReader) Close() error {
	r.source.Reset(nil)
	gzipReaders.Put(r)
	return nil
}
