package log

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/minikafka/minikafka/internal/testkit/allocated"
)

// clientBatches returns a small batch of each client and codec, by the name of its file.
func clientBatches(t testing.TB) map[string]Batch {
	t.Helper()
	paths, _ := filepath.Glob("testdata/batches/[a-z]*")
	all := map[string]Batch{}
	for _, path := range paths {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all[filepath.Base(path)] = readBatch(raw)
	}
	if len(all) == 0 {
		t.Fatal("testdata has no batches")
	}
	return all
}

// leastAllocated returns the cheapest of many calls. A pool may drop what it is given, and often does with -race.
func leastAllocated(t *testing.T, f func() error) int64 {
	t.Helper()
	least := int64(math.MaxInt64)
	for range 40 {
		least = min(least, allocated.Bytes(func() {
			if err := f(); err != nil {
				t.Fatal(err)
			}
		}))
	}
	return least
}

func TestSmallBatchAllocatesNoWindow(t *testing.T) {
	const smallestWindow = 32 << 10
	for name, b := range clientBatches(t) {
		rules := plainRules()
		rules.NowMs = b.MaxTimestamp
		records, _ := Records(b, 0)
		for what, f := range map[string]func() error{
			"checking":  func() error { _, err := Validate(b, rules); return err },
			"decoding":  func() error { _, err := Records(b, 0); return err },
			"rewriting": func() error { _, err := assemble(b, records[1:], 0); return err },
		} {
			if cost := leastAllocated(t, f); cost > smallestWindow/2 {
				t.Errorf("%s: %s allocates %d bytes", name, what, cost)
			}
		}
	}
}

func TestCheckingSnappyAllocatesNoBlock(t *testing.T) {
	records := []Record{{Timestamp: 1, Value: bytes.Repeat([]byte("a book"), 50_000)}}
	b := readBatch(franzBatch(t, records, CodecSnappy, nil))
	if cost := leastAllocated(t, func() error { _, err := Validate(b, plainRules()); return err }); cost > 50_000 {
		t.Errorf("a batch that holds 300 kB allocates %d bytes", cost)
	}
}

func TestPayloadsAroundThePoolsLimit(t *testing.T) {
	t.Parallel()
	w, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20), zstd.WithSingleSegment(false))
	var got, want [][]byte
	for i, size := range []int{pooledBytes / 4, pooledBytes - 1, pooledBytes, pooledBytes + 1, pooledBytes + 1, 100} {
		plain := bytes.Repeat([]byte{byte(i)}, size)
		data := w.EncodeAll(plain, nil)
		if atOnce := decodeSmallZstd(data) != nil; atOnce != (size <= pooledBytes) {
			t.Errorf("%d bytes are decoded at once: %t", size, atOnce)
		}
		if _, err := decompress(CodecZstd, data, int64(size-1)); !errors.Is(err, errTooMuch) {
			t.Errorf("%d bytes above their limit get %v", size, err)
		}
		payload, err := decompress(CodecZstd, data, int64(size))
		must(t, err)
		got, want = append(got, payload), append(want, plain)
	}
	if !slices.EqualFunc(got, want, bytes.Equal) {
		t.Error("a later payload has overwritten an earlier one")
	}
}

func orderLines(random *rand.Rand, size int) (text []byte) {
	for len(text) < size {
		text = fmt.Appendf(text, "%d books for customer %d\n", random.IntN(50), random.IntN(1000))
	}
	return text
}

// Each worker keeps its results while the others use the pools, also for damaged payloads.
func TestPoolsServeBubblesAndRealTimeSideBySide(t *testing.T) {
	t.Parallel()
	work := func(t *testing.T, seed uint64) {
		var all sync.WaitGroup
		for _, codec := range allCodecs()[1:] {
			all.Go(func() {
				random := rand.New(rand.NewPCG(seed, uint64(codec)))
				var got, want [][]byte
				for range 5 {
					plain := orderLines(random, 1+random.IntN(200_000))
					data, _ := appendCompressed(nil, codec, 0, plain)
					_, _ = decompress(codec, data[:len(data)/2], maxRecordsBytes)
					payload, _ := decompress(codec, data, maxRecordsBytes)
					got, want = append(got, payload), append(want, plain)
				}
				if !bytes.Equal(bytes.Join(got, nil), bytes.Join(want, nil)) {
					t.Errorf("codec %d: the payloads have changed", codec)
				}
			})
		}
		all.Wait()
	}
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { work(t, seed) }) // It fails if a goroutine is left.
			work(t, seed)
		})
	}
}

// freshReader is payloadReader with a new decoder and new memory.
func freshReader(codec Codec, data []byte) (io.Reader, error) {
	switch {
	case codec == CodecGzip:
		return gzip.NewReader(bytes.NewReader(data))
	case codec == CodecLz4:
		if frame, ok := firstLz4Frame(data); ok {
			data = frame.whole
		}
		return lz4.NewReader(bytes.NewReader(data)), nil
	case codec == CodecZstd:
		return zstdReader(data)
	case len(data) >= xerialHeaderBytes && bytes.HasPrefix(data, []byte(xerialMagic)):
		return &xerialReader{rest: data[xerialHeaderBytes:], block: new(decompressed)}, nil
	default:
		block := new(decompressed)
		return block, decodeSnappy(block, data, true)
	}
}

// FuzzPooledReaders checks that the pools change neither a payload nor an error.
func FuzzPooledReaders(f *testing.F) {
	for _, b := range clientBatches(f) {
		if data := b.Raw[batchRecordsAt:]; b.Codec() != CodecNone {
			f.Add(uint8(b.Codec()-CodecGzip), data)
			f.Add(uint8(b.Codec()-CodecGzip), data[:len(data)-5])
			f.Add(uint8(b.Codec()-CodecGzip), bytes.Repeat(data, 2))
		}
	}
	read := func(r io.Reader, err error) (payload []byte, failure string) {
		if err == nil {
			payload, err = io.ReadAll(io.LimitReader(r, 2*pooledBytes))
		}
		return payload, fmt.Sprint(err)
	}
	f.Fuzz(func(t *testing.T, choice uint8, data []byte) {
		codec := CodecGzip + Codec(choice%4)
		want, wantErr := read(freshReader(codec, data))
		r, err := payloadReader(codec, data, false)
		if err == nil {
			defer r.Close()
		}
		if got, gotErr := read(r, err); gotErr != wantErr || !bytes.Equal(got, want) {
			t.Errorf("codec %d: got %d bytes and %s, want %d bytes and %s", codec, len(got), gotErr, len(want), wantErr)
		}
	})
}
