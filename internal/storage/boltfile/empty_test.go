package boltfile

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestEmptyIsWhatBboltWrites(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "new")
	if err := Touch(path); err != nil {
		t.Fatal(err)
	}
	written, err := os.ReadFile(path)
	// On Windows, the file grows to the size of its mapping.
	if err != nil || !bytes.Equal(bytes.TrimRight(written, "\x00"), bytes.TrimRight(Empty(), "\x00")) {
		t.Errorf("bbolt has written another file (%v)", err)
	}
}
