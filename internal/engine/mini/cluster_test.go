package mini_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// client returns a franz-go client of the cluster.
func client(t *testing.T, c *minikafka.Cluster, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.Addrs()...),
		kgo.Dialer(c.DialContext),
		kgo.MetadataMinAge(10 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 10 * time.Millisecond }),
	}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

// within bounds a test's own waits.
func within(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// consume reads n records from the beginning of a topic.
func consume(t *testing.T, c *minikafka.Cluster, topic string, n int) []*kgo.Record {
	t.Helper()
	cl := client(t, c, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	ctx := within(t, 20*time.Second)
	var got []*kgo.Record
	for len(got) < n {
		fetches := cl.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("read %d records of %s, want %d", len(got), topic, n)
		}
		got = append(got, fetches.Records()...)
	}
	return got
}

func values(records []cluster.Record) string { return strings.Join(minikafka.Strings(records), " ") }

func TestProduceAndConsume(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 6))
	const n = 100
	for i, codec := range []kgo.CompressionCodec{
		kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(),
	} {
		cl := client(t, c, kgo.DefaultProduceTopic("orders"), kgo.ProducerBatchCompression(codec))
		var sent []*kgo.Record
		for j := range n / 5 {
			sent = append(sent, kgo.StringRecord(fmt.Sprintf("order %d of codec %d", j, i)))
		}
		if err := cl.ProduceSync(within(t, 20*time.Second), sent...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	got := map[string]bool{}
	for _, r := range consume(t, c, "orders", n) {
		got[string(r.Value)] = true
	}
	if len(got) != n {
		t.Fatalf("read %d different records, want %d", len(got), n)
	}
	for p := range int32(6) {
		s := c.Partition("orders", p)
		if len(s.Replicas) != 3 || len(s.ISR) != 3 || s.Leader != s.Replicas[0] || s.LeaderEpoch != 0 {
			t.Errorf("orders/%d: %+v", p, s)
		}
		for _, l := range s.Logs {
			if l.LogEnd != s.HighWatermark {
				t.Errorf("orders/%d: broker %d ends at %d, the high watermark is %d", p, l.Broker, l.LogEnd, s.HighWatermark)
			}
		}
	}
	if total := len(c.Records("orders")); total != n {
		t.Errorf("Records tells %d records, want %d", total, n)
	}
}

func TestVerbsOnTheWrongNode(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1))
	cases := []struct {
		name string
		do   func(*minikafka.Cluster)
		want error
		says string
	}{
		{"restart of a running broker", func(c *minikafka.Cluster) { c.Broker(0).Restart() }, cluster.ErrRunning, "Crash"},
		{"restart of a running controller", func(c *minikafka.Cluster) { c.Controller().Restart() }, cluster.ErrRunning, "Crash"},
		{"an unknown broker", func(c *minikafka.Cluster) { c.Broker(7) }, cluster.ErrUnknownNode, "the brokers are 0, 1"},
		{"an unknown topic", func(c *minikafka.Cluster) { c.Partition("nope", 0) }, cluster.ErrUnknownTopic, "nope/0"},
		{"the leader of an unknown topic", func(c *minikafka.Cluster) { c.Leader("nope", 0) }, cluster.ErrUnknownTopic, "nope/0"},
		{"records of an unknown topic", func(c *minikafka.Cluster) { c.Records("nope", 0) }, cluster.ErrUnknownTopic, "nope/0"},
		{"records of a broker", func(c *minikafka.Cluster) { c.Broker(0).Records("nope", 0) }, cluster.ErrUnknownTopic, "nope/0"},
		{"produce to an unknown topic", func(c *minikafka.Cluster) { c.Produce("nope", 0, minikafka.Values("x")...) }, cluster.ErrUnknownTopic, "nope/0"},
		{"produce nothing", func(c *minikafka.Cluster) { c.Produce("orders", 0) }, cluster.ErrArgument, "no records"},
		{"elect in an unknown topic", func(c *minikafka.Cluster) { c.Elect("nope", 0, false) }, cluster.ErrUnknownTopic, "nope/0"},
		{"delete an unknown topic", func(c *minikafka.Cluster) { c.DeleteTopic("nope") }, cluster.ErrUnknownTopic, "nope"},
		{"a topic without partitions", func(c *minikafka.Cluster) { c.CreateTopic("new", 0) }, cluster.ErrArgument, "0 partitions"},
		{"more replicas than brokers", func(c *minikafka.Cluster) { c.CreateTopic("new", 1, minikafka.ReplicationFactor(3)) }, cluster.ErrArgument, "3 replicas on 2"},
		{"crash twice", func(c *minikafka.Cluster) { c.Broker(1).Crash(); c.Broker(1).Crash() }, cluster.ErrNotRunning, "is crashed: Restart"},
	}
	for _, tc := range cases {
		if err := try(c, tc.do); !errors.Is(err, tc.want) || !strings.Contains(err.Error(), tc.says) {
			t.Errorf("%s: %v, want %v, and %q in it", tc.name, err, tc.want, tc.says)
		}
	}
}

func TestDataDirectoryIsKept(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open := func(opts ...minikafka.Option) (cluster.Cluster, error) {
		return minikafka.New(append([]minikafka.Option{
			minikafka.Brokers(2), minikafka.DataDir(dir), minikafka.Topic("orders", 1),
		}, opts...)...)
	}
	c, err := open()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Produce("orders", 0, minikafka.Values("a", "b")...); err != nil {
		t.Fatal(err)
	}
	if _, err := open(); !errors.Is(err, cluster.ErrInUse) {
		t.Errorf("a second cluster over the same files: %v", err)
	}
	id := c.ID()
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := open(minikafka.Controllers(3)); !errors.Is(err, cluster.ErrDataDir) {
		t.Errorf("with another number of controllers: %v", err)
	}
	c, err = open()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if c.ID() != id {
		t.Errorf("the id was %s and is %s", id, c.ID())
	}
	if got, err := c.Records("orders"); err != nil || values(got) != "a b" {
		t.Errorf("the records are %q, %v", got, err)
	}
}

func TestTemporaryFilesAreRemoved(t *testing.T) {
	t.Parallel()
	t.Run("on this system", func(t *testing.T) { testTemporaryFiles(t, false) })
	t.Run("outside Linux", func(t *testing.T) { testTemporaryFiles(t, true) })
}

func testTemporaryFiles(t *testing.T, onDisk bool) {
	c, err := minikafka.New(minikafka.Topic("orders", 1), func(o *cluster.Options) { o.OnDisk = onDisk })
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if runtime.GOOS == "linux" && !onDisk {
		if len(openFiles(c)) == 0 || c.DataDir() != "" {
			t.Errorf("the open files are %v, their directory is %q", openFiles(c), c.DataDir())
		}
	} else if _, err := os.Stat(filepath.Join(c.DataDir(), "broker-0.db")); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c.Brokers()[0].Crash(), c.Brokers()[0].Restart()); err != nil {
		t.Fatal(err)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if open := openFiles(c); len(open) > 0 {
		t.Errorf("after Close there are %v", open)
	}
	if c.DataDir() != "" {
		if _, err := os.Stat(c.DataDir()); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("after Close: %v", err)
		}
	}
	if err := c.Brokers()[0].Restart(); err == nil {
		t.Error("a closed cluster restarts a broker")
	}
}

func TestCloseClientConnections(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t)
	w := dialWire(t, c, c.Broker(0))
	// An answer tells that the broker has accepted the connection.
	if _, err := w.Request(kmsg.NewPtrApiVersionsRequest()); err != nil {
		t.Fatal(err)
	}
	c.Broker(0).CloseClientConnections()
	if err := w.WaitClosed(); err != nil {
		t.Error(err)
	}
	if _, err := dialWire(t, c, c.Broker(0)).Request(kmsg.NewPtrApiVersionsRequest()); err != nil {
		t.Errorf("on a new connection: %v", err)
	}
}
