package engine_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
)

func TestDeletionBehindProxyHidesNoLoss(t *testing.T) {
	t.Parallel()
	for _, who := range []string{"the test", "a client", "somebody else"} {
		for fate, isLost := range map[string]bool{"a loss": true, "no fault": false} {
			t.Run(who+" deletes after "+fate, func(t *testing.T) {
				t.Parallel()
				c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
				c.Accept("lost")
				user := &faketest.T{}
				p := minikafka.Connect(user, c.Addrs()...)
				client := proxied(t, p, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
				leader := c.Leader("orders", 0)
				release := c.HoldReplication("orders", 0)
				check(t, client.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr())
				if isLost {
					leader.Crash()
				}
				release()
				switch who {
				case "the test":
					p.DeleteTopic("orders")
				case "a client":
					q := &kmsg.DeleteTopicsRequest{TimeoutMillis: 60_000, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("orders")}}}
					resp, err := q.RequestWith(t.Context(), client.Broker(int(leader.ID()+1)%3))
					check(t, err)
					check(t, kerr.ErrorForCode(resp.Topics[0].ErrorCode))
				default:
					c.DeleteTopic("orders")
				}
				user.End()
				log := strings.Join(user.Logs, "\n")
				isTold := strings.Contains(user.Failure, "a book") || strings.Contains(log, `the records of "orders" were not checked`)
				if isTold != isLost || (!isLost && user.Failure+log != "") {
					t.Errorf("the test has failed with %q, and logged %q", user.Failure, log)
				}
			})
		}
	}
}

// The proxy warns while it holds its own lock, which a call of Expect takes while it holds that of the tests.
func TestExpectDuringDeletionBehindProxy(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.Topic("bills", 1))
	p := minikafka.Connect(t, c.Addrs()...)
	client := proxied(t, p)
	check(t, client.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr())
	ctx, stop := context.WithCancel(t.Context())
	var expecting sync.WaitGroup
	expecting.Go(func() {
		for ctx.Err() == nil {
			p.ExpectCount("bills", 0)
		}
	})
	defer expecting.Wait()
	defer stop()
	c.Leader("orders", 0).Crash()
	c.DeleteTopic("orders")
	p.Audit()
}

func TestNoteOfADeletionBehindProxyEndsWithItsTest(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	shared := minikafka.Connect(t, c.Addrs()...)
	hasNote := func(p *minikafka.Cluster) bool {
		return strings.Contains(p.Audit().String(), "deleted records of orders")
	}
	first := &faketest.T{}
	p := minikafka.Use(first, shared.Unchecked())
	client := proxied(t, p)
	for range 20 { // The proxy may compare the new leader's log in time.
		check(t, client.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr())
		leader := c.Leader("orders", 0)
		leader.Crash()
		c.DeleteTopic("orders")
		isNoted := hasNote(p)
		leader.Restart()
		if isNoted {
			break
		}
		c.CreateTopic("orders", 1)
		client = proxied(t, p)
	}
	if !hasNote(p) {
		t.Fatalf("the test of the deletion has no note:\n%v", p.Audit())
	}
	first.End()
	if p := minikafka.Use(t, shared.Unchecked()); hasNote(p) {
		t.Errorf("a later test has the note:\n%v", p.Audit())
	}
}
