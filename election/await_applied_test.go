package election_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/replication/fabric"
)

// slowBroker delays each image of a broker by *slow.
func slowBroker(slow *time.Duration) func(*election.ClientConfig) {
	return func(c *election.ClientConfig) {
		note := c.OnImage
		c.OnImage = func(m *election.Image) {
			if *slow > 0 {
				time.Sleep(*slow)
			}
			note(m)
		}
	}
}

// TestSettle checks that Settle waits for a slow broker until its context ends, and only a
// short time for impaired brokers that do not lead, and for leaders that are paused or cut off.
func TestSettle(t *testing.T) {
	t.Parallel()
	badDisk := func(f *fabric.Fabric, broker fabric.Node) { f.SetBadDisk(broker, true) }
	for _, c := range []struct {
		what     string
		topic    string
		slow     time.Duration
		patience time.Duration
		atLeast  time.Duration
		atMost   time.Duration
		err      error
		link     func(f *fabric.Fabric, broker fabric.Node)
	}{
		{"a leader", "led", 400 * time.Millisecond, time.Second, 400 * time.Millisecond, 401 * time.Millisecond, nil, nil},
		{"a leader on a bad disk", "led", 400 * time.Millisecond, time.Second, 400 * time.Millisecond, 401 * time.Millisecond, nil, badDisk},
		{"another broker", "other", 400 * time.Millisecond, time.Second, 400 * time.Millisecond, 401 * time.Millisecond, nil, nil},
		{"another broker on a bad disk", "other", 400 * time.Millisecond, time.Second, 100 * time.Millisecond, 101 * time.Millisecond, nil, badDisk},
		{"another broker that is fast", "other", 40 * time.Millisecond, time.Second, 40 * time.Millisecond, 41 * time.Millisecond, nil, nil},
		{"no broker", "led", 0, time.Second, 0, time.Millisecond, nil, nil},
		{"a leader that is too slow", "led", time.Minute, 300 * time.Millisecond, 300 * time.Millisecond, 301 * time.Millisecond, context.DeadlineExceeded, nil},
		{"a paused leader", "led", 0, time.Second, 100 * time.Millisecond, 101 * time.Millisecond, nil, (*fabric.Fabric).Pause},
		{
			"a leader that does not hear the controller", "led", 0, time.Second, 100 * time.Millisecond, 101 * time.Millisecond, nil,
			func(f *fabric.Fabric, broker fabric.Node) { f.Cut(fabric.Controller(1), broker) },
		},
		{
			"a leader that pauses later", "led", 400 * time.Millisecond, time.Second, 200 * time.Millisecond, 201 * time.Millisecond, nil,
			func(f *fabric.Fabric, broker fabric.Node) {
				time.AfterFunc(200*time.Millisecond, func() { f.Pause(broker) })
			},
		},
	} {
		t.Run(c.what, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var slow time.Duration
				k := newCluster(t, kafka(), 1).run()
				defer k.stop()
				k.startBrokers(1)
				k.startBroker(2, slowBroker(&slow))
				k.await("broker 2 unfenced", k.brokers[2].Unfenced())
				do[[]election.CreateTopicResult](k, k.brokers[1], &election.CreateTopics{Topics: []election.NewTopic{
					{Name: "led", Partitions: -1, ReplicationFactor: -1, Assignment: map[int32][]int32{0: {2}}},
					{Name: "other", Partitions: -1, ReplicationFactor: -1, Assignment: map[int32][]int32{0: {1}}},
				}})
				synctest.Wait()
				slow = c.slow
				if c.link != nil {
					c.link(k.fabric, fabric.Broker(2))
				}
				do[[]error](k, k.brokers[1], &election.AlterConfigs{Resources: []election.ResourceChange{{
					Resource: election.ConfigResource{Topic: c.topic},
					Changes:  []election.ConfigChange{{Name: "retention.ms", Value: new("5")}},
				}}})
				ctx, cancel := context.WithTimeout(t.Context(), c.patience)
				defer cancel()
				start := time.Now()
				if err := k.brokers[1].Settle(ctx, []string{c.topic}); !errors.Is(err, c.err) {
					t.Errorf("error %v, want %v", err, c.err)
				}
				if took := time.Since(start); took < c.atLeast || took > c.atMost {
					t.Errorf("Settle took %v, want %v", took, c.atLeast)
				}
			})
		})
	}
}
