package bench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// TestProxySoak kills the brokers of an Apache Kafka with 2,000 partitions in turn, while clients use
// 500 connections through the proxy, and a few others connect directly. No record may be lost or
// stored twice, the clients of the proxy may not wait longer than the others, and memory may not
// grow.
func TestProxySoak(t *testing.T) {
	duration, err := time.ParseDuration(os.Getenv("MINIKAFKA_SOAK"))
	if err != nil {
		t.Skip("set MINIKAFKA_SOAK to how long it takes, such as 10m")
	}
	reference.Require(t)
	c, err := reference.Start(t.Context(), reference.Config{Properties: map[string]string{
		"offsets.topic.num.partitions": "9", "leader.imbalance.check.interval.seconds": "10", // so that restarted brokers lead again
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	seeds := slices.Sorted(maps.Values(c.Addrs()))
	p, err := proxy.Start(cluster.ProxyConfig{To: seeds})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	through := &fleet{target: target{name: "through the proxy", seeds: p.Addrs()}, next: map[string]int64{}}
	direct := &fleet{target: target{name: "direct", seeds: seeds}, next: map[string]int64{}}
	for i := range soakTopics {
		through.create(t, soakTopic(i), soakPartitions, 3)
	}
	producing, stop := context.WithTimeout(t.Context(), duration)
	defer stop()
	var producers sync.WaitGroup
	through.start(producing, t, &producers, 60)
	direct.start(producing, t, &producers, 5)
	var usage []footprint
	for i := 0; producing.Err() == nil; i++ {
		killed := c.Brokers()[i%3]
		if err := c.Kill(killed); err != nil {
			t.Fatal(err)
		}
		waitISR(t, p, slices.DeleteFunc(c.Brokers(), func(id int32) bool { return id == killed })...)
		if err := c.Start(killed); err != nil {
			t.Fatal(err)
		}
		waitISR(t, p)
		usage = append(usage, measure(through.connections()+direct.connections()))
		t.Logf("broker %d was killed and is in sync again; %+v\n%v\n%v", killed, usage[i], through, direct)
	}
	producers.Wait()
	checkRecords(t, p, through, direct)
	var before footprint // the most in the first half
	for _, u := range usage[:(len(usage)+1)/2] {
		before = footprint{max(before.HeapMB, u.HeapMB), max(before.Goroutines, u.Goroutines), max(before.FilesOf100, u.FilesOf100)}
	}
	if last := usage[len(usage)-1]; last.HeapMB > before.HeapMB*5/4 || last.Goroutines > before.Goroutines*5/4 || last.FilesOf100 > before.FilesOf100*5/4 {
		t.Errorf("the proxy and its clients have grown from %+v to %+v", before, last)
	}
}

const soakTopics, soakPartitions = 20, 100

func soakTopic(i int) string { return fmt.Sprintf("soak-%d", i) }

func eachPartition(fn func(topic string, n int32)) {
	for i := range soakTopics {
		for n := range int32(soakPartitions) {
			fn(soakTopic(i), n)
		}
	}
}

// waitISR waits until these brokers are in sync in all partitions; without ids, all of them.
func waitISR(t *testing.T, p *proxy.Proxy, ids ...int32) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute) // Three brokers and 130 clients may share two cores.
	defer cancel()
	eachPartition(func(topic string, n int32) {
		if _, err := p.WaitISR(ctx, topic, n, ids...); err != nil {
			t.Fatal(err)
		}
	})
}

// footprint is what this process uses: the proxy and its clients.
type footprint struct {
	HeapMB, Goroutines int
	FilesOf100         int // files for every hundred connections of clients, whose number varies
}

func measure(connections int) footprint {
	files, _ := os.ReadDir("/proc/self/fd") // none on other systems
	return footprint{int(heap() >> 20), runtime.NumGoroutine(), 100 * len(files) / max(connections, 1)}
}

// checkRecords compares what is stored with what clients know of it.
func checkRecords(t *testing.T, p *proxy.Proxy, through, direct *fleet) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	var stored int64
	eachPartition(func(topic string, n int32) {
		o, err := p.Offsets(ctx, topic, n)
		if err != nil {
			t.Fatal(err)
		}
		stored += o.End
		for _, c := range []*fleet{through, direct} {
			if err := c.waitRead(ctx, topic, n, o.End); err != nil {
				t.Fatal(err)
			}
		}
	})
	r := p.Audit(ctx)
	through.mu.Lock()
	defer through.mu.Unlock()
	if acked := through.acked + direct.acked; stored != acked {
		t.Errorf("%d records were acknowledged, but %d are stored", acked, stored)
	}
	if len(r.Findings) > len(r.Find(audit.Redelivered)) || r.Acknowledged != through.acked {
		t.Errorf("%d records were acknowledged through the proxy, but its audit knows of %d, and says:\n%v\n%v", through.acked, r.Acknowledged, r, r.Limits)
	}
	if through.slowest > 2*direct.slowest {
		t.Errorf("a record took %v through the proxy, and at most %v without", through.slowest, direct.slowest)
	}
	if through.most < 500 {
		t.Errorf("%d connections, want 500", through.most)
	}
}

// fleet are clients with the same addresses: producers, and as many members of a group that reads all
// topics.
type fleet struct {
	target
	read notify.Notifier // signalled when next has changed

	mu      sync.Mutex // guards the following
	open    int        // connections
	most    int        // of them at a time
	acked   int64      // records
	slowest time.Duration
	next    map[string]int64 // behind the last record that was read, by partition
}

func (c *fleet) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return fmt.Sprintf("%s: %d connections, %d records, the slowest took %v", c.name, c.open, c.acked, c.slowest)
}

func (c *fleet) connections() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open
}

// OnBrokerConnect and OnBrokerDisconnect count connections.
func (c *fleet) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, conn net.Conn, _ error) {
	if conn != nil {
		c.count(1)
	}
}

func (c *fleet) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) { c.count(-1) }

func (c *fleet) count(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open += n
	c.most = max(c.most, c.open)
}

func (c *fleet) start(producing context.Context, t *testing.T, producers *sync.WaitGroup, n int) {
	var topics []string
	for i := range soakTopics {
		topics = append(topics, soakTopic(i))
	}
	for range n {
		// A broker may die during the first request of a connection, and knows topics late when it has restarted.
		producer := c.client(t, kgo.WithHooks(c), kgo.AlwaysRetryEOF(), kgo.UnknownTopicRetries(-1))
		producers.Go(func() { c.produce(producing, t, producer) })
		member := c.client(t, kgo.WithHooks(c), kgo.ConsumerGroup(c.name), kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		go c.consume(t, member)
	}
}

// produce writes ten records a second.
func (c *fleet) produce(producing context.Context, t *testing.T, cl *kgo.Client) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for producing.Err() == nil {
		<-tick.C
		start, v := time.Now(), fmt.Appendf(nil, "%-500d", rand.Uint64()) // no two are equal
		cl.Produce(t.Context(), &kgo.Record{Topic: soakTopic(rand.IntN(soakTopics)), Value: v}, func(_ *kgo.Record, err error) {
			if err != nil {
				t.Errorf("a record %s: %v", c.name, err)
				return
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			c.acked++
			c.slowest = max(c.slowest, time.Since(start))
		})
	}
	if err := cl.Flush(t.Context()); err != nil {
		t.Error(err)
	}
}

// consume reads until the client is closed.
func (c *fleet) consume(t *testing.T, cl *kgo.Client) {
	for {
		fetches := cl.PollFetches(context.Background())
		if fetches.IsClientClosed() {
			return
		}
		fetches.EachError(func(topic string, n int32, err error) {
			if !errors.As(err, new(*kgo.ErrGroupSession)) { // the client joins again
				t.Errorf("reading %s/%d %s: %v", topic, n, c.name, err)
			}
		})
		c.mu.Lock()
		fetches.EachRecord(func(r *kgo.Record) {
			at := fmt.Sprintf("%s/%d", r.Topic, r.Partition)
			if r.Offset > c.next[at] {
				t.Errorf("reading %s %s: offset %d comes after %d", at, c.name, r.Offset, c.next[at]-1)
			}
			c.next[at] = max(c.next[at], r.Offset+1)
		})
		c.mu.Unlock()
		c.read.Signal()
	}
}

// waitRead waits until the group has read a partition up to an offset.
func (c *fleet) waitRead(ctx context.Context, topic string, n int32, to int64) error {
	for {
		changed := c.read.Next()
		c.mu.Lock()
		next := c.next[fmt.Sprintf("%s/%d", topic, n)]
		c.mu.Unlock()
		if next == to {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("clients %s have read %s/%d up to offset %d, not %d", c.name, topic, n, next, to)
		}
	}
}
