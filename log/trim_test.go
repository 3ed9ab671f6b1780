package log

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Retention and the cleaner run at the same time. One of them prepares its change while the other's is written.
func TestSizeAfterTrimmingWhileCompacting(t *testing.T) {
	t.Parallel()
	for delay := range 4 {
		synctest.Test(t, func(t *testing.T) {
			p := testPartition(t, testDB(t, Options{BeforeCommit: func(int) error { time.Sleep(2 * time.Second); return nil }}), 0)
			for range 5 {
				keyed(t, p, BatchOptions{}, "k", "v")
			}
			var cleaner sync.WaitGroup
			cleaner.Go(func() { compactNow(t, p, everySegment(5), true) })
			time.Sleep(time.Duration(1+delay) * time.Second)
			if err := p.RaiseLogStart(2); err != nil {
				t.Error(err)
			}
			cleaner.Wait()
			if got, want := p.Size(), p.BytesAvailable(2, 5, 1<<20); got != int64(want) {
				t.Errorf("after %d s: the size is %d, want %d", 1+delay, got, want)
			}
		})
	}
}

func TestBatchesContinueAtANewLogStart(t *testing.T) {
	t.Parallel()
	for _, published := range []bool{true, false} {
		p := testPartition(t, testDB(t, Options{CacheBytes: 1}), 0)
		for range 5 {
			keyed(t, p, BatchOptions{}, "k", strings.Repeat("v", readAtOnce)) // Each batch takes a read of its own.
		}
		var offsets []int64
		for b, err := range p.Batches(0, 5) {
			if err != nil {
				t.Fatalf("published=%v: %v", published, err)
			}
			offsets = append(offsets, b.BaseOffset)
			if b.BaseOffset > 0 {
				continue
			}
			if err := p.RaiseLogStart(3); err != nil {
				t.Fatal(err)
			}
			if !published { // For a moment, only the file has the new log start.
				p.mu.Lock()
				p.meta.logStart = 0
				p.mu.Unlock()
			}
		}
		if want := []int64{0, 3, 4}; !slices.Equal(offsets, want) {
			t.Errorf("published=%v: read the offsets %v, want %v", published, offsets, want)
		}
	}
}
