package mini_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestWaitTellsTheStateAtItsDeadline(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1), minikafka.WaitTimeout(time.Minute))
		var own atomic.Bool
		begin := time.Now()
		time.AfterFunc(10*time.Second, func() { own.Store(true) })
		c.Wait("the test's own state", own.Load)
		if took := time.Since(begin); took > 11*time.Second {
			t.Errorf("a change of the test's own state after 10 s was seen after %v", took)
		}
		begin = time.Now()
		err := try(c, func(c *minikafka.Cluster) { c.Wait("pigs to fly", func() bool { return false }) })
		if !errors.Is(err, cluster.ErrTimeout) {
			t.Fatalf("got %v", err)
		}
		if took := time.Since(begin); took != time.Minute {
			t.Errorf("waited %v, not the minute of WaitTimeout", took)
		}
		for _, want := range []string{"pigs to fly", "orders/0", "controller 0", c.Broker(1).Addr()} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("the error does not say %q:\n%v", want, err)
			}
		}
	})
}

// TestKafkaTimings holds the waits of a Kafka with its defaults, in virtual
// time: a crash is noticed when its session ends, and a restart has to wait for
// its old one.
func TestKafkaTimings(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1),
			minikafka.KafkaTimings())
		old := c.Leader("orders", 0)
		begin := time.Now()
		old.Crash()
		if c.WaitLeader("orders", 0) == old {
			t.Error("the crashed broker still leads")
		}
		// The session counts from the last heartbeat, which is up to 2 s old.
		if took := time.Since(begin); took < 6*time.Second || took > 11*time.Second {
			t.Errorf("a new leader after %v, want the end of a session of 9 s", took)
		}
		old.Restart()
		follower := c.Broker((old.ID() + 1) % 3)
		begin = time.Now()
		follower.Crash()
		follower.Restart()
		if took := time.Since(begin); took < 6*time.Second || took > 14*time.Second {
			t.Errorf("back after %v, want to wait for the old session of 9 s", took)
		}
		c.WaitHealthy()
	})
}

// TestTimePassesQuickly lets a client produce and consume a record a second for a
// minute.
func TestTimePassesQuickly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { recordsASecond(t, 60) })
}

// Some clients repeat a refused request at once, until the broker knows that it leads.
func TestTimePassesForImpatientProducers(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		follower := c.Broker((c.Leader("orders", 0).ID() + 1) % 3)
		conn := dialWire(t, c, follower)
		q := produce(-1, "v", 0)
		q.Version = 10 // the first with the current leader in the answer
		begin := time.Now()
		for range 10 {
			resp, err := conn.Request(q)
			if err != nil {
				t.Fatal(err)
			}
			if code := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != kerr.NotLeaderForPartition.Code {
				t.Fatalf("a follower answered %v", kerr.ErrorForCode(code))
			}
		}
		if time.Since(begin) < 10*time.Millisecond {
			t.Errorf("only %v passed", time.Since(begin))
		}
	})
}

// BenchmarkVirtualHour is an hour of a cluster with Kafka's timings, and of a
// client that produces and consumes a record a second.
func BenchmarkVirtualHour(b *testing.B) {
	for b.Loop() {
		// A bubble needs a test of its own.
		ok := testing.RunTests(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{{
			Name: "hour",
			F:    func(t *testing.T) { synctest.Test(t, func(t *testing.T) { recordsASecond(t, 3600) }) },
		}})
		if !ok {
			b.Fatal("the hour failed")
		}
	}
}

func recordsASecond(t *testing.T, n int) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1),
		minikafka.KafkaTimings())
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext),
		kgo.DefaultProduceTopic("orders"), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	begin := time.Now()
	for i := range n {
		time.Sleep(time.Second)
		if err := cl.ProduceSync(t.Context(), kgo.StringRecord(fmt.Sprint(i))).FirstErr(); err != nil {
			t.Fatal(err)
		}
		for got := 0; got < 1; {
			cl.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
				if r.Offset != int64(i) || string(r.Value) != fmt.Sprint(i) {
					t.Fatalf("read %q at offset %d, want %d", r.Value, r.Offset, i)
				}
				got++
			})
		}
	}
	if took := time.Since(begin); took < time.Duration(n)*time.Second {
		t.Errorf("%d records took %v", n, took)
	}
	if s := c.Partition("orders", 0); s.HighWatermark != int64(n) || s.LeaderEpoch != 0 {
		t.Errorf("afterwards: %+v", s)
	}
}

// TestNothingIsLeftBehind crashes, powers off, shuts down and restarts nodes: a
// bubble fails when a goroutine of it is left at its end.
func TestNothingIsLeftBehind(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Controllers(3), minikafka.Topic("orders", 3))
		for _, b := range c.Brokers() {
			for _, end := range []func(){b.Crash, b.PowerOff, b.Shutdown} {
				end()
				b.Restart()
			}
			ctl := c.Controller()
			ctl.Crash()
			c.Controller()
			ctl.Restart()
		}
		c.WaitHealthy()
		c.Close()
		synctest.Wait()
	})
}
