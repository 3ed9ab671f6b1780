package inforce

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each case writes four records, of which a power cut keeps exactly those that had to be synced.
func TestFlush(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, with string
		write      func(*cell)
		kept       int64
	}{
		{"records are counted across batches", "log.flush.interval.messages=3", func(c *cell) { c.put("a", "b", "c", "d") }, 3},
		{"later records do not put a sync off", "log.flush.interval.ms=100", func(c *cell) {
			for range 4 {
				sleep(40)
				c.put("a")
			}
		}, 3},
		{"a shorter time also applies to earlier records", "log.flush.interval.ms=3600000", func(c *cell) {
			c.put("a", "b")
			c.alter(0, place{kmsg.ConfigResourceTypeTopic, topic, "flush.ms"}, kmsg.StringPtr("100"))
			sleep(100)
			c.put("c", "d")
		}, 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &cell{t: t, probe: probe{with: test.with}}
				c.start()
				test.write(c)
				c.Broker(0).PowerOff()
				c.Broker(0).Restart()
				if end := c.state().Log(0).LogEnd; end != test.kept {
					t.Errorf("the log ends at %d, want %d", end, test.kept)
				}
			})
		})
	}
}
