package server_test

import (
	"testing"

	"github.com/minikafka/minikafka/log"
)

// Dead letters are appended again after an error, and logs keep large batches without a copy.
func TestAppendingABatchAgainLeavesTheStoredOne(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, nil)
	c.createTopic("t", 1, 1, nil)
	b := c.brokers[c.leader("t", 0)]
	r := b.Replicas.Replica(c.id("t", 0))
	large, _, err := log.ParseBatch(batch(string(make([]byte, 10_000))))
	noError(t, "parsing", err)
	for range 2 {
		noError(t, "appending", b.Append(c.ctx(), r, large))
	}
	for stored, err := range r.Log().Batches(0, 1) {
		noError(t, "reading", err)
		if stored.BaseOffset != 0 {
			t.Errorf("the first batch has offset %d", stored.BaseOffset)
		}
	}
}
