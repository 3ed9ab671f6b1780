package log

import (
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
			p := testPartition(t, testDB(t, Options{BeforeCommit: func(int) error { <-time.After(2 * time.Second); return nil }}), 0)
			for range 5 {
				keyed(t, p, BatchOptions{}, "k", "v")
			}
			var cleaner sync.WaitGroup
			cleaner.Go(func() { compactNow(t, p, everySegment(5), true) })
			<-time.After(time.Duration(1+delay) * time.Second)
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
