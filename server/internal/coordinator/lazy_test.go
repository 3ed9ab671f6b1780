package coordinator_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

func TestLazyShardIsMadeForItsFirstOperation(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		made := 0
		b := newBench(t, newDisk(), func(c *coordinator.Config[*store]) {
			newShard := c.NewShard
			c.Lazy, c.NewShard = true, func(ctx coordinator.Context) *store { made++; return newShard(ctx) }
		})
		b.lead(0)
		b.Resign(0, 1)
		b.write(put("a", "0")).gets(kerr.NotCoordinator)
		b.lead(2)
		b.Update(&election.Image{Index: 1})
		if made != 0 || !b.Serves(0) {
			t.Fatalf("%d shards before the first operation; serves: %v", made, b.Serves(0))
		}
		b.write(put("a", "1")).gets(nil)
		b.Resign(0, 3)
		b.lead(4)
		if made != 2 {
			t.Fatalf("%d shards, want 2: a log with records is loaded at once, for its timers", made)
		}
		b.has("a", "1", "1")
	})
}
