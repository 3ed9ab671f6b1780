package mini_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/faults"
)

// A client that calls itself kafkajs sends a record twice. That is a duplicate if a fault has delayed the first response.
func TestDelayIsEvidenceOnlyIfAFaultCausesIt(t *testing.T) {
	t.Parallel()
	const delay = 400 * time.Millisecond
	forAWhile := func(end func()) { time.AfterFunc(delay, end) }
	pause := func(broker int32) func(c *minikafka.Cluster) {
		return func(c *minikafka.Cluster) {
			c.Broker(broker).Pause()
			forAWhile(c.Broker(broker).Resume)
		}
	}
	slowDisk := func(broker int32) func(c *minikafka.Cluster) {
		return func(c *minikafka.Cluster) { c.Broker(broker).Disk(minikafka.Disk{SlowWrites: delay}) }
	}
	slowLink := func(broker int32) func(c *minikafka.Cluster) {
		return func(c *minikafka.Cluster) { c.Delay(c.Broker(0), c.Broker(broker), delay, 0) }
	}
	fault := func(f faults.Fault) func(c *minikafka.Cluster) {
		f.APIs = []string{"Produce"}
		return func(c *minikafka.Cluster) { c.Fault(f).Hits() }
	}
	for name, tc := range map[string]struct {
		fault func(c *minikafka.Cluster)
		want  string
	}{
		"no fault":                {func(*minikafka.Cluster) {}, ""},
		"a delayed request":       {fault(faults.Fault{DelayRequest: delay}), "duplicated a"},
		"a delayed response":      {fault(faults.Fault{DelayAnswer: delay}), "duplicated a"},
		"another client's delay":  {fault(faults.Fault{ClientID: "other", DelayAnswer: delay}), ""},
		"a paused leader":         {pause(0), "duplicated a"},
		"a paused follower":       {pause(1), "duplicated a"},
		"another paused broker":   {pause(2), ""},
		"the leader's disk":       {slowDisk(0), "duplicated a"},
		"a follower's disk":       {slowDisk(1), "duplicated a"},
		"another broker's disk":   {slowDisk(2), ""},
		"the link to a follower":  {slowLink(1), "duplicated a"},
		"the link to another one": {slowLink(2), ""},
		"held replication":        {func(c *minikafka.Cluster) { forAWhile(c.HoldReplication("orders", 0)) }, "duplicated a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)), minikafka.InMemory())
				producer := client(t, c, append(onPipes(c), kgo.SoftwareNameAndVersion("kafkajs", "1"), kgo.DisableIdempotentWrite())...)
				send := func(value string) {
					// Each record is older than any timeout, as on a slow machine.
					record := &kgo.Record{Topic: "orders", Value: []byte(value), Timestamp: time.Now().Add(-time.Second)}
					if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
						t.Fatal(err)
					}
					time.Sleep(2 * time.Second)
				}
				send("first")
				tc.fault(c)
				send("a")
				send("a")
				audited{c, t}.finds(tc.want)
			})
		})
	}
}
