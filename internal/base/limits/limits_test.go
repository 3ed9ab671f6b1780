package limits

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

func TestReadSmallFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	for size, want := range map[int]error{SmallFileBytes: nil, SmallFileBytes + 1: ErrTooLarge} {
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, int64(size))); err != nil {
			t.Fatal(err)
		}
		if data, err := ReadSmallFile(path); !errors.Is(err, want) || (err == nil && len(data) != size) {
			t.Errorf("read %d of %d bytes: %v", len(data), size, err)
		}
	}
}

func TestJSON(t *testing.T) {
	t.Parallel()
	const limit, start, end = partBytes + 100, `["]\"]\\",{},"`, `"]`
	turn := make(chan struct{}, 1)
	for size, want := range map[int]error{100: nil, partBytes: nil, limit: nil, limit + 1: ErrTooLarge} {
		long := strings.Repeat("a", size-len(start+end))
		in := io.MultiReader(strings.NewReader(start+long+end), iotest.ErrReader(errors.New("a read after the end would hang")))
		var got []any
		err := json.NewDecoder(&JSON{In: in, MaxBytes: limit, Turn: turn}).Decode(&got)
		if !errors.Is(err, want) || (err == nil && got[2] != long) || len(turn) > 0 {
			t.Fatalf("%d bytes: %v", size, err)
		}
	}
}

// FuzzEndOfJSON compares the end of an array with what package json accepts.
func FuzzEndOfJSON(f *testing.F) {
	f.Add(`{"a]":["\\","\"}"]}`)
	f.Fuzz(func(t *testing.T, elements string) {
		array := "[" + elements + "]"
		var v jsonValue
		v.scan([]byte(array + "[]"))
		if json.Valid([]byte(array)) && (!v.hasEnded || v.bytes != len(array)) {
			t.Errorf("%s: %+v", array, v)
		}
	})
}
