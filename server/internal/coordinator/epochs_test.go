package coordinator_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// A shard of one epoch is loaded again in the next, with the batch that it was still appending.
func TestShardOfAnEpoch(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var epochs []int32
		b := newBench(t, newDisk(), func(c *coordinator.Config[*store]) {
			newShard := c.NewShard
			c.NewEpochShard = func(ctx coordinator.Context, epoch int32) *store {
				epochs = append(epochs, epoch)
				return newShard(ctx)
			}
		})
		b.lead(3)
		b.disk.change(func() { b.disk.held = true })
		appending := b.write(put("a", "1"))
		appending.waits()
		b.lead(4)
		appending.gets(kerr.NotCoordinator)
		b.write(nothing).gets(kerr.CoordinatorLoadInProgress)
		b.disk.change(func() { b.disk.held = false })
		after(0)
		b.has("a", "1", "1")
		if !slices.Equal(epochs, []int32{3, 4}) {
			t.Errorf("shards were made for the epochs %v", epochs)
		}
	})
}

func TestSkippedEpoch(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := newBench(t, newDisk())
		b.lead(0)
		b.disk.fill(t, "a", "of epoch 1")
		b.lead(2)
		b.has("a", "of epoch 1", "of epoch 1")
	})
}

// The replica refuses appends between two of its epochs. The shard stays, and so do its timers.
func TestTimerBetweenEpochs(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := newBench(t, newDisk())
		b.lead(0)
		b.disk.change(func() { b.disk.refuse = replication.ErrNotLeader })
		b.write(func(s *store) (coordinator.Outcome, error) {
			s.ctx.ScheduleRetried("a", 0, func() (coordinator.Outcome, error) { return put("a", "1")(s) })
			return coordinator.Outcome{}, nil
		}).gets(nil)
		b.disk.change(func() { b.disk.refuse = nil })
		b.lead(1)
		after(coordinator.RetryAfter)
		b.has("a", "1", "1")
	})
}

// A replica can lose its role, or go offline, before its coordinator has been loaded.
func TestNothingIsReadWithoutALeadersHighWatermark(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := newBench(t, newDisk())
		b.disk.fill(t, "a", "1")
		b.disk.change(func() { b.disk.deposed = true })
		b.lead(0)
		var value string
		err := b.Read(t.Context(), 0, func(s *store, at int64) error {
			value, _ = s.values.GetAt(at, "a")
			return nil
		})
		if !errors.Is(err, kerr.CoordinatorLoadInProgress) {
			t.Errorf("read %q with the error %v", value, err)
		}
		b.disk.change(func() { b.disk.deposed = false })
		b.lead(1)
		b.has("a", "1", "1")
	})
}
