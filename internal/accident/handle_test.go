package accident_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

func virtual(t *testing.T, test func(*testing.T, *minikafka.Cluster), opts ...minikafka.Option) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, start(t, opts...)) })
}

func TestVirtualTime(t *testing.T) {
	t.Parallel()
	for _, definition := range accident.Definitions {
		t.Run(string(definition.Kind), func(t *testing.T) {
			virtual(t, func(t *testing.T, c *minikafka.Cluster) {
				begin := time.Now()
				a := c.Accident(definition.Kind, "orders", 0, minikafka.Outage(time.Minute))
				_, _ = c.Unchecked().Produce("orders", 0, cluster.Values("a")...) // some accidents fail it
				a.Wait()
				if took := time.Since(begin); took < time.Minute && definition.Kind != accident.LeaderMoves && definition.Kind != accident.WriteRefused {
					t.Errorf("the outage took %v", took)
				}
				if p := c.Partition("orders", 0); len(p.ISR) != 3 {
					t.Errorf("after the repair: %+v", p)
				}
			}, minikafka.KafkaTimings())
		})
	}
}

// The audit waits for the next leader, and not for the outage. Followers stay in sync, however
// slow the broker is.
func TestAuditWaitsForTheFate(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		c.Accident(minikafka.CrashBeforeReplication, "orders", 0, minikafka.Outage(time.Hour))
		time.Sleep(2 * time.Second)
		c.Leader("orders", 0).Produce("orders", 0, cluster.Values("a")...)
		r := c.Audit()
		if r.Count(audit.Lost) != 1 || len(r.Limits) > 0 || strings.Contains(r.String(), "only broker") {
			t.Errorf("want one lost record: %v", r)
		}
	}, minikafka.Config("replica.lag.time.max.ms", "20"))
}

func TestOneAfterAnother(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		for _, kind := range []accident.Kind{accident.CrashBeforeReplication, accident.NoLeader, accident.CrashBeforeWrite} {
			c.Accident(kind, "orders", 0)
		}
		c.Produce("orders", 0, cluster.Values("a")...)
		wantRecords(t, c, "orders", "a")
	})
}

func TestCounting(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		for _, tc := range []struct {
			partition int32
			request   string
			want      int // requests of two records, to partitions 0 and 1 in turn
		}{{minikafka.AnyPartition, "", 2}, {1, "", 4}, {minikafka.AnyPartition, "produce", 3}, {0, "Produce", 5}} {
			a, n := c.Accident(minikafka.LeaderMoves, "two", tc.partition, minikafka.Nth(3), minikafka.AtRequest(tc.request)), 0
			for ; !a.Happened() && n < 10; n++ {
				c.Produce("orders", 0, cluster.Values("other")...)
				c.Produce("two", int32(n%2), cluster.Values("a", "b")...)
			}
			if a.Wait(); n != tc.want {
				t.Errorf("%v: after %d requests, want %d", a, n, tc.want)
			}
		}
	}, minikafka.Topic("two", 2))
}

// failures is a test that only notes why it fails.
type failures struct {
	*testing.T
	said *string
}

func (f failures) Fatalf(format string, args ...any) { *f.said += fmt.Sprintf(format, args...) }

func TestNeverHappened(t *testing.T) {
	t.Parallel()
	c, said := start(t), ""
	t.Run("armed", func(t *testing.T) {
		c := c.For(failures{t, &said})
		c.Accident(minikafka.NoLeader, "orders", 0).End()
		c.Accident(minikafka.Pause, "orders", 0, minikafka.Nth(2))
		c.Produce("orders", 0, cluster.Values("a")...)
	})
	if want := "minikafka: the accident never happened: the leader of orders/0 freezes for 3s when record 2 arrives: 1 arrived"; !strings.HasPrefix(said, want) || strings.Contains(said, "crashes") {
		t.Errorf("the test failed with %q, want %q", said, want)
	}
}

func TestTooFewToStage(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		h, err := accident.Arm(c.Unchecked(), accident.Accident{Kind: accident.LeaderMoves, Target: accident.Target{Topic: "later"}, Early: true})
		if err != nil {
			t.Fatal(err)
		}
		c.CreateTopic("later", 1, minikafka.ReplicationFactor(1))
		c.Produce("later", 0, cluster.Values("a")...)
		if err := h.Wait(t.Context()); !strings.Contains(fmt.Sprint(err), "needs 2 in-sync replicas") || h.Status().State != accident.Failed {
			t.Errorf("%v: %v", h.Status(), err)
		}
	})
}

func TestCloseEndsTheOutage(t *testing.T) {
	t.Parallel()
	dir := minikafka.DataDir(t.TempDir())
	c := start(t, dir)
	c.Produce("orders", 0, cluster.Values("a")...)
	a := c.Accident(minikafka.NoLeader, "orders", 0, minikafka.Outage(time.Hour))
	client(t, c, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0)).ProduceSync(deadline(t), kgo.StringRecord("b"))
	c.Close()
	a.Wait()
	if os.Getenv("MINIKAFKA_ENGINE") == "kafka" {
		t.Skip("processes of Apache Kafka cannot continue an earlier cluster")
	}
	c = start(t, dir)
	c.WaitISR("orders", 0, 0, 1, 2)
	c.Wait("the record", func() bool { return len(c.Records("orders")) == 1 })
}

func TestCrashInsideHandle(t *testing.T) {
	t.Parallel()
	c, restarted := start(t), make(chan error, 1)
	c.Fault(faults.Fault{APIs: []string{"Produce"}, Handle: func(q *faults.Request) (kmsg.Response, error) {
		c.Broker(q.Broker).Crash()
		c.Broker(q.Broker).Restart()
		<-q.Context.Done()
		answer, err := q.Work()
		restarted <- err
		return answer, err
	}})
	if err := client(t, c).ProduceSync(deadline(t), kgo.StringRecord("a")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	c.Wait("the restart", func() bool { return len(restarted) > 0 })
	if err := <-restarted; !errors.Is(err, faults.ErrClosed) {
		t.Errorf("Work after the crash: %v", err)
	}
	wantRecords(t, c, "orders", "a")
}

func TestWhyNoLeader(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		c.HoldReplication("held", 0)
		c.Produce("held", 0, cluster.Values("a")...)
		c.Broker(0).Crash()
		if _, err := c.Unchecked().WaitLeader("held", 0); !strings.Contains(fmt.Sprint(err), "broker 0 is crashed, broker 1 is not in sync") {
			t.Error(err)
		}
	}, minikafka.Topic("held", 1, minikafka.Replicas(0, 0, 1), minikafka.TopicConfig("min.insync.replicas", "1")))
}

// The followers lead other partitions, so each of their shutdowns takes 2 s.
func TestRequestDoesNotWaitForShutdowns(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		a := c.Accident(accident.TooFewReplicas, "orders", 0, minikafka.Outage(time.Second))
		producer := client(t, c, kgo.Dialer(c.DialContext), kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
		begin := time.Now()
		err := producer.ProduceSync(deadline(t), kgo.StringRecord("a")).FirstErr()
		if took := time.Since(begin); err == nil || took >= time.Second {
			t.Errorf("the record has got %v after %v, want a refusal at once", err, took)
		}
		a.Wait()
		c.WaitISR("orders", 0, 0, 1, 2)
	}, minikafka.KafkaTimings(), minikafka.Topic("others", 3))
}
