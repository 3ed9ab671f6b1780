package inforce

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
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
		{"a slow disk delays a sync by one write", "log.flush.interval.ms=100", func(c *cell) {
			c.put("a", "b", "c", "d")
			c.Broker(0).Disk(minikafka.Disk{SlowWrites: 200 * time.Millisecond})
			sleep(300)
		}, 4},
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

// With this min.insync.replicas, a broker that is alone cannot raise its high watermark.
const flushing = "log.flush.interval.ms=100 min.insync.replicas=2 "

// stored is what a replica has of its log.
type stored struct{ start, highWatermark, end, records int64 }

func (c *cell) storedOn(broker int32) stored {
	l := c.state().Log(broker)
	return stored{l.LogStart, l.HighWatermark, l.LogEnd, int64(len(c.Broker(broker).Records(topic, 0)))}
}

// Each case changes a log whose records have been synced. The broker that returns first has nobody to learn from.
func TestFlushMsAppliesToEveryChange(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		with   string
		change func(*cell)
		want   stored
	}{
		"an append": {"", func(c *cell) { c.put("c") }, stored{0, 4, 4, 4}},
		"a late high watermark": {"", func(c *cell) {
			release := c.HoldReplication(topic, 0)
			c.Broker(0).Produce(topic, 0, minikafka.Values("c")...)
			sleep(150)
			release()
		}, stored{0, 4, 4, 4}},
		"a follower's late high watermark": {"", func(c *cell) {
			c.Broker(2).Pause()
			c.Broker(0).Produce(topic, 0, minikafka.Values("c")...)
			sleep(150)
			c.Broker(2).Resume()
			sleep(50)
		}, stored{0, 4, 4, 4}},
		"EmptyTopic": {"", func(c *cell) { c.EmptyTopic(topic) }, stored{3, 3, 3, 0}},
		"retention":  {retaining + "log.retention.ms=300", func(*cell) { sleep(300) }, stored{3, 3, 3, 0}},
		"compaction": {compacting + eagerly, func(*cell) { sleep(300) }, stored{0, 3, 3, 2}},
		"a follower's reset": {"", func(c *cell) {
			c.EmptyTopic(topic)
			c.Isolate(c.Broker(1))
			c.put("c")
			c.EmptyTopic(topic)
			c.Heal()
			c.WaitHealthy()
		}, stored{4, 4, 4, 0}},
	} {
		for first := range int32(2) {
			t.Run(fmt.Sprintf("%s on broker %d", name, first), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					c := &cell{t: t, probe: probe{with: flushing + test.with, replicas: 3}}
					c.start()
					c.put("a", "a", "b")
					sleep(194)
					test.change(c)
					sleep(100)
					for _, n := range c.Brokers() {
						n.PowerOff()
					}
					c.Broker(first).Restart()
					if got := c.storedOn(first); got != test.want {
						t.Errorf("after the power cut, the replica has %+v, want %+v", got, test.want)
					}
				})
			})
		}
	}
}

func TestOnlyAChangeIsSynced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cell{t: t, probe: probe{with: flushing + retaining + compacting, replicas: 3}}
		c.start()
		for _, n := range c.Brokers() {
			n.Disk(minikafka.Disk{FailSync: 2})
		}
		c.put("a")
		sleep(60_000)
		for _, n := range c.Brokers() {
			if state := n.State(); state != minikafka.Running {
				t.Errorf("%v is %s, so it has synced twice for one record", n, state)
			}
		}
		c.put("b")
		sleep(300)
		if state := c.Broker(0).State(); state != minikafka.Halted {
			t.Errorf("broker 0 is %s, so its disk has not counted the syncs", state)
		}
	})
}

// Each change gets a sync, so that it survives a power cut. Kafka would not sync the log for it.
func TestOnlyRecordsMeetAFailingSync(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*cell){
		"a high watermark": func(*cell) {},
		"a deletion":       func(c *cell) { c.EmptyTopic(topic) },
		"a new leader":     func(c *cell) { c.MoveLeader(topic, 0, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := &cell{t: t, probe: probe{with: flushing + "log.flush.interval.messages=1", replicas: 3}}
				c.start()
				sleep(1000)
				c.put("a")
				for _, n := range c.Brokers() {
					n.Disk(minikafka.Disk{FailSync: 1})
				}
				change(c)
				sleep(1000)
				for _, n := range c.Brokers() {
					if state := n.State(); state != minikafka.Running {
						t.Errorf("%v is %s, although it has got no record", n, state)
					}
				}
			})
		})
	}
}

func TestASendCostsOneSlowSync(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cell{t: t, probe: probe{with: "log.flush.interval.messages=1 log.flush.interval.ms=0"}}
		c.start()
		c.put("a")
		sleep(10)
		c.Broker(0).Disk(minikafka.Disk{SlowSyncs: time.Second})
		for range 3 {
			began := time.Now()
			c.put("a")
			if took := time.Since(began); took.Round(time.Second) != time.Second {
				t.Errorf("the send has taken %v, want one second", took)
			}
			sleep(10)
		}
	})
}
