package limits

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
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
