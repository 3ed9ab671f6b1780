package mini_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestRecordsComeBackAsTheyWere(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	when := time.UnixMilli(1_700_000_000_123)
	sent := []cluster.Record{
		{Key: []byte("k"), Value: []byte("v"), Timestamp: when, Headers: []cluster.Header{{Key: "h", Value: []byte("x")}}},
		{Value: []byte{}},
		{Key: []byte("tombstone")},
	}
	if base := c.Produce("orders", 0, sent...); base != 0 {
		t.Errorf("the first offset is %d", base)
	}
	if base := c.Produce("orders", 0, minikafka.Values("later")...); base != 3 {
		t.Errorf("the offset of the second batch is %d", base)
	}
	got := c.Records("orders", 0)
	if len(got) != 4 {
		t.Fatalf("read %d records, want 4", len(got))
	}
	if r := got[0]; string(r.Key) != "k" || string(r.Value) != "v" || !r.Timestamp.Equal(when) || len(r.Headers) != 1 ||
		r.Headers[0].Key != "h" || string(r.Headers[0].Value) != "x" {
		t.Errorf("the first record is %+v", r)
	}
	if got[3].Offset != 3 {
		t.Errorf("the last record has offset %d", got[3].Offset)
	}
	if got[1].Key != nil || got[1].Value == nil || got[2].Value != nil {
		t.Errorf("null and empty are not told apart: %+v, %+v", got[1], got[2])
	}
	if since := time.Since(got[3].Timestamp); since < 0 || since > time.Minute {
		t.Errorf("a record without a time has %v", got[3].Timestamp)
	}
	c.CreateTopic("texts", 2)
	c.Produce("texts", 1, cluster.Record{Key: []byte("k"), Value: []byte("paid")}, cluster.Record{Value: []byte{0, 0xff}}, cluster.Record{})
	c.Produce("texts", 0, minikafka.Values("a b")...)
	want := `[partition 0, offset 0: "a b" partition 1, offset 0: "k" = "paid" partition 1, offset 1: 0x00ff partition 1, offset 2: null]`
	if all := fmt.Sprint(c.Records("texts")); all != want {
		t.Errorf("all partitions: %s, want %s", all, want)
	}
	if some := minikafka.Strings(c.Records("texts", 1, 0)); !slices.Equal(some, []string{"paid", "\x00\xff", "", "a b"}) {
		t.Errorf("partitions 1 and 0: %q", some)
	}
}

func TestProduceIsRefusedAsAClientIs(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2),
		minikafka.Topic("small", 1, minikafka.TopicConfig("max.message.bytes", "100")),
		minikafka.Topic("safe", 1, minikafka.TopicConfig("min.insync.replicas", "2")))
	cases := []struct {
		name string
		do   func(*minikafka.Cluster)
		want error
	}{
		{"too large", func(c *minikafka.Cluster) {
			c.Produce("small", 0, minikafka.Values(strings.Repeat("x", 1000))...)
		}, kerr.MessageTooLarge},
		{"too few in sync", func(c *minikafka.Cluster) {
			c.Broker(1).Crash()
			c.WaitISR("safe", 0, 0)
			c.Produce("safe", 0, minikafka.Values("x")...)
		}, kerr.NotEnoughReplicas},
	}
	for _, tc := range cases {
		if err := try(c, tc.do); !errors.Is(err, tc.want) {
			t.Errorf("%s: %v, want %v", tc.name, err, tc.want)
		}
	}
	if err := try(c, func(c *minikafka.Cluster) { c.Broker(1).Produce("safe", 0, minikafka.Values("x")...) }); !errors.Is(err, cluster.ErrNotRunning) {
		t.Errorf("on a crashed broker: %v", err)
	}
	c.Broker(1).Restart()
	follower := c.Broker(1 - c.WaitLeader("safe", 0).ID())
	if _, err := c.Unchecked().Brokers()[follower.ID()].Produce("safe", 0, minikafka.Values("x")...); !errors.Is(err, kerr.NotLeaderForPartition) {
		t.Errorf("on a follower: %v", err)
	}
	if err := try(c, func(c *minikafka.Cluster) { c.Broker(follower.ID()).Produce("safe", 0) }); err == nil {
		t.Error("a batch without records was taken")
	}
}

// A broker that has not heard of a controller since its start has no metadata, and
// answers nobody.
func TestBrokerWithoutMetadata(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.InMemory(), minikafka.WaitTimeout(5*time.Second))
		b := c.Broker(0)
		c.Controller().Crash()
		b.Crash()
		b.Restart()
		if err := try(c, func(c *minikafka.Cluster) { c.Broker(0).Produce("orders", 0, minikafka.Values("x")...) }); !errors.Is(err, server.ErrNoMetadata) {
			t.Errorf("Produce: %v", err)
		}
		if groups := groups(t, c); len(groups) != 0 {
			t.Errorf("there are groups: %v", groups)
		}
		if g := c.Group("readers"); g.State == "Stable" {
			t.Errorf("a group: %v", g)
		}
		c.Controllers()[0].Restart()
		c.WaitHealthy()
		if err := try(c, func(c *minikafka.Cluster) { c.Broker(0).Produce("orders", 0, minikafka.Values("x")...) }); err != nil {
			t.Errorf("Produce: %v", err)
		}
	})
}
