package log

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A snapshot that includes a removed batch must go with it. Otherwise the broker, once it has restarted, would take the retry
// of that batch for a duplicate, and acknowledge it without storing it.
func TestTruncationAroundASnapshot(t *testing.T) {
	t.Parallel()
	const snapshotAt = 2
	for _, test := range []struct {
		from         uint64
		keeps        bool
		lastSequence int32
	}{{snapshotAt, false, 0}, {snapshotAt + 1, true, 1}} {
		path := filepath.Join(t.TempDir(), "x.db")
		d, err := Open(path, Options{})
		if err != nil {
			t.Fatal(err)
		}
		p := testPartition(t, d, 0)
		for sequence, value := range []string{"v", strings.Repeat("v", snapshotBytes), "v"} {
			keyed(t, p, BatchOptions{ProducerID: 7, BaseSequence: int32(sequence)}, "k", value)
		}
		if !slices.Contains(p.snapshots, snapshotAt) {
			t.Fatalf("the snapshots are at %v, want one at %d", p.snapshots, snapshotAt)
		}
		if err := p.TruncateFrom(test.from); err != nil {
			t.Fatal(err)
		}
		if slices.Contains(p.snapshots, snapshotAt) != test.keeps {
			t.Errorf("after a truncation from %d, the snapshots are at %v", test.from, p.snapshots)
		}
		keyed(t, p, BatchOptions{ProducerID: 8}, "k", "from the next leader")
		if err := d.Close(); err != nil {
			t.Fatal(err)
		}
		if d, err = Open(path, Options{}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = d.Crash() })
		if got := testPartition(t, d, 0).Producers()[0]; got.LastSequence != test.lastSequence {
			t.Errorf("after a truncation from %d, the producer is %+v, want the last sequence %d", test.from, got, test.lastSequence)
		}
	}
}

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
