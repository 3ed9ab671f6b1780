package replication_test

import (
	"testing"
	"time"
)

func TestFollowersGetTimeForARecordAfterAPause(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		for _, record := range []string{"first", "second"} {
			<-time.After(3*c.timing.LagTime - time.Millisecond) // until just before the ISR is checked
			release := c.holds.Hold(c.id)
			c.must(0, 1, record)
			<-time.After(time.Millisecond)
			c.wantISR(0, "[0 1 2]")
			<-time.After(c.timing.LagTime / 2)
			c.wantISR(0, "[0]")
			release()
			c.wantISR(0, "[0 1 2]")
		}
	})
}
