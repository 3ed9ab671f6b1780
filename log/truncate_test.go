package log

import (
	"errors"
	"path/filepath"
	"testing"
)

func TestProducersAfterATruncationThatFailedHalfway(t *testing.T) {
	t.Parallel()
	path, failing := filepath.Join(t.TempDir(), "x.db"), false
	var p *Partition
	d, err := Open(path, Options{BeforeCommit: func(int) error {
		if failing && p.LastIndex() <= truncateChunk {
			return errors.New("the disk fails")
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	p = testPartition(t, d, 0)
	for sequence := range int32(truncateChunk + 10) {
		keyed(t, p, BatchOptions{ProducerID: 7, BaseSequence: sequence}, "k", "v")
	}
	failing = true
	if err := p.TruncateFrom(2); !errors.Is(err, ErrDisk) {
		t.Fatalf("the truncation ends with %v", err)
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	if d, err = Open(path, Options{}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = d.Crash() }()
	p = testPartition(t, d, 0)
	if got, end := p.Producers()[0].LastSequence, p.LogEndOffset(); got != 9 || end != 10 {
		t.Errorf("the last sequence is %d in a log that ends at %d, want 9 and 10", got, end)
	}
}
