package bench

import (
	"encoding/json"
	"fmt"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// A job prepares work of size n on a new cluster, and returns the part to measure.
type job func(t testing.TB, c *minikafka.Cluster, n int) func()

// BenchmarkGrowth compares the processor time of a job with that of a job ten times as large.
// The garbage collector is off meanwhile: a small job would end before its first cycle.
func BenchmarkGrowth(b *testing.B) {
	for _, g := range []struct {
		name string
		size int
		job  job
	}{
		{"create partitions", 500, createPartitions},
		{"crash and return", 500, crashAndReturn},
		{"crash and return with records", 100, func(t testing.TB, c *minikafka.Cluster, n int) func() {
			crash := crashAndReturn(t, c, n)
			target{seeds: c.Addrs()}.fill(t, "many", n)
			return crash
		}},
		{"connections", 300, connect},
		{"groups", 200, formGroups},
		{"list groups", 200, listGroups},
		{"read partitions", 200, readPartitions},
		{"crash with unread requests", 1600, crashWithUnreadRequests(false)},
		{"crash with unread requests after a reconnect", 1600, crashWithUnreadRequests(true)},
	} {
		b.Run(g.name, func(b *testing.B) {
			var small, large []float64
			for range rounds {
				small, large = append(small, g.job.cpuMs(b, g.size)), append(large, g.job.cpuMs(b, 10*g.size))
			}
			b.Logf("CPU at %d: %.1f ms, at %d: %.1f ms, ratio %.1f", g.size, median(small), 10*g.size, median(large), median(large)/median(small))
			for b.Loop() {
			}
		})
	}
}

func (j job) cpuMs(b *testing.B, n int) (used float64) {
	scoped(b, func(t testing.TB) {
		work := j(t, minikafka.Start(t, minikafka.Brokers(3), minikafka.Config("group.initial.rebalance.delay.ms", "0")), n)
		defer debug.SetGCPercent(debug.SetGCPercent(-1))
		debug.FreeOSMemory() // so that both sizes pay for their memory
		used = cpuMs(work)
	})
	return used
}

func createPartitions(_ testing.TB, c *minikafka.Cluster, n int) func() {
	return func() {
		c.CreateTopic("many", n)
		c.WaitHealthy()
	}
}

func crashAndReturn(t testing.TB, c *minikafka.Cluster, n int) func() {
	createPartitions(t, c, n)()
	return func() {
		c.Broker(0).Crash()
		c.WaitHealthy()
		c.Broker(0).Restart()
		c.WaitHealthy()
	}
}

// crashWithUnreadRequests crashes a broker that has yet to read requests with acks=0. Their client may have opened
// another connection meanwhile.
func crashWithUnreadRequests(reconnects bool) job {
	return func(t testing.TB, c *minikafka.Cluster, n int) func() {
		c.Accept("lost")
		c.CreateTopic("orders", 1)
		leader := c.Leader("orders", 0)
		order := func(acks int16, i int) *kmsg.ProduceRequest {
			batch := rawclient.NewBatch(fmt.Sprint("order-", i)).At(time.Now().UnixMilli()).Bytes()
			topic := kmsg.ProduceRequestTopic{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}
			return &kmsg.ProduceRequest{Version: 9, Acks: acks, Topics: []kmsg.ProduceRequestTopic{topic}}
		}
		held := c.Fault(minikafka.Fault{APIs: []string{"Produce"}, DelayRequest: time.Hour})
		first := rawclient.New(dialMember(t, leader.Addr(), "", "").conn, "shop")
		for i := range n {
			if err := first.Send(order(0, i)); err != nil {
				t.Fatal(err)
			}
		}
		held.Wait(1)
		if reconnects {
			if _, err := rawclient.New(dialMember(t, leader.Addr(), "", "").conn, "shop").Request(order(1, n)); err != nil {
				t.Fatal(err)
			}
		}
		return leader.Crash
	}
}

// listGroups runs the command groups, while each group has a connection.
func listGroups(t testing.TB, c *minikafka.Cluster, n int) func() {
	formGroups(t, c, n)()
	return func() {
		if r := control.NewExecutor(c.Unchecked()).Do(control.Request{Verb: "groups"}); r.Error != "" {
			t.Fatal(r.Error)
		}
	}
}

// readPartitions reads ten records of each partition as the command records does, which sends its positions with each request.
func readPartitions(t testing.TB, c *minikafka.Cluster, n int) func() {
	createPartitions(t, c, n)()
	for p := range int32(n) {
		c.Produce("many", p, minikafka.Values(slices.Repeat([]string{"a book"}, 10)...)...)
	}
	return func() {
		for page := (control.Page{Reading: &cluster.Reading{}, Searched: 1}); page.Searched > 0; {
			r := control.NewExecutor(c.Unchecked()).Do(control.Request{Verb: "records", Args: []string{"many"}, Reading: page.Reading})
			if err := json.Unmarshal(r.Result, &page); err != nil {
				t.Fatal(r.Error, err)
			}
		}
	}
}

// connect opens connections, which stay open, and asks for metadata on each.
func connect(t testing.TB, c *minikafka.Cluster, n int) func() {
	return func() {
		for i := range n {
			if err := dialMember(t, c.Addrs()[i%3], "", "").ask(kmsg.NewPtrMetadataRequest(), 8, kmsg.NewPtrMetadataResponse()); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// formGroups forms groups of one member, which commits an offset.
func formGroups(t testing.TB, c *minikafka.Cluster, n int) func() {
	c.CreateTopic("orders", 1)
	find := kmsg.NewPtrFindCoordinatorRequest()
	for i := range n {
		find.CoordinatorKeys = append(find.CoordinatorKeys, fmt.Sprint("group-", i))
	}
	var members []*member
	for group, address := range coordinators(t, target{seeds: c.Addrs()}.client(t), find) {
		members = append(members, dialMember(t, address, group, "orders"))
	}
	c.WaitHealthy()
	return func() {
		for _, m := range members {
			if err := m.join(0); err != nil {
				t.Fatal(err)
			}
			if err := m.commit(1); err != nil {
				t.Fatal(err)
			}
		}
	}
}
