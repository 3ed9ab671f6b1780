package replication

import (
	"runtime"
	"testing"

	"github.com/minikafka/minikafka/log"
)

func TestResultDoesNotFallBetweenStoringAndCommit(t *testing.T) {
	t.Parallel()
	for range 100 {
		r := &Replica{}
		r.leading = true
		p := newPending(-1, log.ProducerBatch{})
		result := make(chan error, 1)
		r.mu.Lock()
		r.storedLocked(p, Appended{})
		go func() {
			_, err := p.Result()
			result <- err
		}()
		runtime.Gosched()
		p.finish(nil)
		r.mu.Unlock()
		if err := <-result; err != nil {
			t.Fatal(err)
		}
	}
}
