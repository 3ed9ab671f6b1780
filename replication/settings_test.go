package replication_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/replication"
)

// overtake lets the ISR shrink to the leader, and then gives the leader older metadata with another minimum.
func (c *cluster) overtake(minISR int, elr ...int32) {
	c.must(0, -1, "a")
	c.mu.Lock()
	older := c.state
	c.state.ELR = elr
	c.mu.Unlock()
	c.holds.Hold(c.id)
	c.must(0, 1, "b")
	time.Sleep(2 * c.timing.LagTime)
	older.Settings.MinInsyncReplicas = minISR
	c.brokers[0].manager.Apply([]replication.Assignment{older}, nil, c)
}

func TestSettingsThatAChangeOfTheISRHasOvertakenAreInForce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 1)
		c.overtake(2)
		c.wantISR(0, "[0]")
		if _, err := c.produce(0, -1, "c"); !errors.Is(err, replication.ErrNotEnoughReplicas) {
			t.Errorf("acks=all gets %v, want ErrNotEnoughReplicas", err)
		}
	})
}

// The controller has lowered min.insync.replicas and raised it again before the ISR shrinks.
func TestOvertakenMinimumCommitsNothingWithoutTheELR(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 2)
		c.overtake(1, 1, 2)
		if hw := c.replica(0).State().HighWatermark; hw != 1 {
			t.Errorf("the high watermark is %d, want 1", hw)
		}
	})
}

// The controller has raised min.insync.replicas, and so puts those that leave the ISR into the ELR.
func TestLeaderWithAnOldMinimumCommitsNothingWithoutTheELR(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a")
		c.mu.Lock()
		c.state.Settings.MinInsyncReplicas = 2
		c.refuse = func(replication.ISRChange) error {
			c.state.ELR = []int32{1, 2}
			return nil
		}
		c.mu.Unlock()
		defer c.holds.Hold(c.id)()
		c.must(0, 1, "b")
		time.Sleep(2 * c.timing.LagTime)
		c.publish()
		c.wantISR(0, "[0]")
		if hw := c.replica(0).State().HighWatermark; hw != 1 {
			t.Errorf("the high watermark is %d, want 1", hw)
		}
	})
}
