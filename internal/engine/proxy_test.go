package engine_test

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/server/faults"
)

var consume = []kgo.Opt{kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())}

func proxied(t *testing.T, p *minikafka.Cluster, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	return newClient(t, append([]kgo.Opt{
		kgo.SeedBrokers(p.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(10 * time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 5 * time.Millisecond }),
	}, opts...)...)
}

// Clients reach each broker through the proxy only, and continue when leaders crash.
func TestFailoverBehindProxy(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 3), minikafka.RequireNoLoss())
	p := minikafka.Connect(t, c.Addrs()...)
	cl := proxied(t, p, consume...)
	var crashed *minikafka.Node
	for i := range 300 {
		switch i % 100 {
		case 50:
			crashed = c.Leader("orders", int32(i/100))
			crashed.Crash()
		case 99:
			crashed.Restart()
			c.WaitHealthy()
		}
		if err := cl.ProduceSync(t.Context(), kgo.StringRecord(strconv.Itoa(i))).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	seen := map[string]bool{}
	for len(seen) < 300 {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		fetches := cl.PollFetches(ctx)
		cancel()
		if err := fetches.Err(); err != nil {
			t.Fatalf("after %d records: %v", len(seen), err)
		}
		fetches.EachRecord(func(r *kgo.Record) { seen[string(r.Value)] = true })
	}
	m, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), cl)
	if err != nil || len(m.Brokers) != 3 {
		t.Fatalf("%d brokers, %v", len(m.Brokers), err)
	}
	for _, b := range m.Brokers {
		if address := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))); !slices.Contains(p.Addrs(), address) {
			t.Errorf("broker %d has the address %s for clients", b.NodeID, address)
		}
	}
}

func TestFaultsBehindProxy(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	p := minikafka.Connect(t, c.Addrs()...)
	producer := proxied(t, p, kgo.DisableIdempotentWrite())
	f := p.Fault(faults.Fault{APIs: []string{"Produce"}, Topic: "orders", Effect: faults.LoseAnswer})
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr(); err != nil {
		t.Error(err)
	}
	f.Wait(1)
	if n := len(c.Records("orders")); n != 2 {
		t.Errorf("%d records, want two, as the answer to the first one was lost", n)
	}
	f = p.Fault(faults.Fault{APIs: []string{"Fetch"}, Topic: "orders", Error: "NOT_LEADER_OR_FOLLOWER"})
	if fetched := proxied(t, p, consume...).PollFetches(t.Context()); fetched.Err() != nil || fetched.NumRecords() != 2 || f.Hits() != 1 {
		t.Errorf("%d records after %d errors, %v", fetched.NumRecords(), f.Hits(), fetched.Err())
	}
}

func TestAPanicBehindProxyFailsOnlyItsTest(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	fake := &faketest.T{}
	p := minikafka.Connect(fake, c.Addrs()...)
	p.Fault(faults.Fault{APIs: []string{"Produce"}, Handle: func(*faults.Request) (kmsg.Response, error) { panic("a mistake") }})
	check(t, proxied(t, p).ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr())
	if fake.End(); !strings.Contains(fake.Failure, "has panicked: a mistake") {
		t.Errorf("the test has failed with %q", fake.Failure)
	}
}

// The request that the fault matches is on its way when the test ends.
func TestAFaultBehindProxyMeetsARequestWithoutAcks(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	for range 10 {
		t.Run("slow broker", func(t *testing.T) {
			p := minikafka.Connect(t, c.Addrs()...)
			f := p.Fault(faults.Fault{APIs: []string{"Produce"}, DelayRequest: faults.UntilRemoved})
			defer f.Remove()
			producer := proxied(t, p, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck()))
			check(t, producer.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr())
		})
	}
}

// A test must also pass the second time, although its container has kept the record of the first.
func TestRecordsFromBeforeTheProxyAreInput(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	for _, copies := range []int{1, 1, 2} {
		fake := &faketest.T{}
		p := minikafka.Connect(fake, c.Addrs()...)
		p.ExpectCount("orders", 1)
		for range copies {
			check(t, proxied(t, p).ProduceSync(t.Context(), kgo.StringRecord("order-001")).FirstErr())
		}
		p.Sent("orders", "order-001", nil)
		if fake.End(); (fake.Failure != "") != (copies > 1) {
			t.Errorf("with %d copies, the test has failed with %q", copies, fake.Failure)
		}
	}
}

func TestWaitsBehindProxy(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	p := minikafka.Connect(t, c.Addrs()...)
	old := c.Leader("orders", 0)
	if got := p.WaitLeader("orders", 0); got.ID() != old.ID() {
		t.Errorf("%v leads, but the proxy says %v", old, got)
	}
	p.WaitISR("orders", 0)
	old.Crash()
	leader := p.WaitLeader("orders", 0)
	if leader.ID() == old.ID() {
		t.Errorf("%v crashed, but the proxy says that it leads", old)
	}
	p.WaitISR("orders", 0, slices.DeleteFunc([]int32{0, 1, 2}, func(id int32) bool { return id == old.ID() })...)
	old.Restart()
	p.WaitISR("orders", 0)
}

// A leader that is cut off still believes that it leads, and the proxy has asked it last.
func TestSplitBehindProxy(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)))
	p := minikafka.Connect(t, c.Addrs()...)
	old := p.WaitLeader("orders", 0)
	c.Split(c.Broker(old.ID()))
	c.Wait("another leader", func() bool { return c.WaitLeader("orders", 0).ID() != old.ID() })
	if got := p.WaitLeader("orders", 0); got.ID() == old.ID() {
		t.Errorf("the proxy says that %v leads, which is cut off", got)
	}
}

// The proxy reads a replica as Kafka does when it moves one to another log directory.
func TestRecordsOfAReplicaBehindProxyPassTheHighWatermark(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.Config("replica.lag.time.max.ms", "600000"))
	p := minikafka.Connect(t, c.Addrs()...)
	leader, followers := c.Leader("orders", 0), c.Followers("orders", 0)
	c.Cut(leader, followers[0])
	leader.Produce("orders", 0, minikafka.Values("a book")...)
	for _, n := range []*minikafka.Node{leader, followers[1]} {
		c.Wait("the record", func() bool { return len(n.Records("orders", 0)) == 1 })
		if got := p.Broker(n.ID()).Records("orders", 0); len(got) != 1 {
			t.Errorf("%v has %v, want the record that is not committed yet", n, got)
		}
	}
}
