package server_test

import "testing"

// Every replica deletes old records by itself.
func TestRetention(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, map[string]string{"log.retention.check.interval.ms": "20", "log.cleaner.backoff.ms": "20"})
	c.createTopic("t", 1, 2, map[string]string{"retention.ms": "1", "segment.ms": "1"})
	conn := c.dial(c.leader("t", 0))
	for range 3 {
		conn.produce(produceRequest("t", 0, -1, batch("a")))
	}
	c.eventually("the log start", func() bool {
		for _, b := range c.brokers {
			if r := b.Replicas.Replica(c.id("t", 0)); r == nil || r.State().LogStartOffset < 2 {
				return false
			}
		}
		return true
	})
}
