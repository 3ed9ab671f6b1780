package virtual

import (
	"context"
	"flag"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/IBM/sarama"
	"github.com/rcrowley/go-metrics"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// These flags are for TestProducer.
var (
	library     = flag.String("library", "", "the producer to explore")
	careless    = flag.Bool("careless", false, "do not wait for all replicas")
	noDialer    = flag.Bool("no-dialer", false, "give kafka-go a global transport without the dialer")
	realTime    = flag.Bool("real-time", false, "explore over TCP and in real time")
	withMetrics = flag.Bool("metrics", false, "leave sarama's metrics on")
	parallel    = flag.Int("at-a-time", 0, "the option Parallel")
	runs        = flag.Int("runs", 0, "the option Runs")
)

var orders = []string{"order-001", "order-002", "order-003"}

// producers keep the timers of their libraries.
var producers = map[string]func(*testing.T, *minikafka.Cluster){
	"franz-go": franzGo, "kafka-go": kafkaGo, "sarama-sync": saramaSync, "sarama-async": saramaAsync,
}

func franzGo(t *testing.T, c *minikafka.Cluster) {
	opts := []kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.DefaultProduceTopic("orders")}
	if *careless {
		opts = append(opts, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	}
	client, err := kgo.NewClient(opts...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, id := range orders {
		c.Sent("orders", id, client.ProduceSync(t.Context(), kgo.StringRecord(id)).FirstErr())
	}
}

// globalTransport is like kafka-go's DefaultTransport, which finds nobody at a port in memory. But it opens no socket.
var globalTransport = &kafka.Transport{
	Dial: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
}

// kafkaGo leaves the goroutines of its transport behind. Its default is acks=0.
func kafkaGo(t *testing.T, c *minikafka.Cluster) {
	w := &kafka.Writer{Addr: kafka.TCP(c.Addrs()...), Topic: "orders", Transport: &kafka.Transport{Dial: c.DialContext}}
	if !*careless {
		w.RequiredAcks = kafka.RequireAll
	}
	if *noDialer {
		w.Transport = globalTransport
	}
	defer w.Close()
	for _, id := range orders {
		c.Sent("orders", id, w.WriteMessages(t.Context(), kafka.Message{Value: []byte(id)}))
	}
}

func saramaConfig(c *minikafka.Cluster) *sarama.Config {
	config := sarama.NewConfig()
	config.Net.Proxy.Enable = true
	config.Net.Proxy.Dialer = c
	config.Producer.Return.Successes = true
	if !*careless {
		config.Net.MaxOpenRequests = 1
		config.Producer.Idempotent = true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Producer.Retry.Max = 100
	}
	return config
}

func saramaSync(t *testing.T, c *minikafka.Cluster) {
	p, err := sarama.NewSyncProducer(c.Addrs(), saramaConfig(c))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for _, id := range orders {
		_, _, err := p.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(id)})
		c.Sent("orders", id, err)
	}
}

// saramaAsync has all records in flight at once.
func saramaAsync(t *testing.T, c *minikafka.Cluster) {
	p, err := sarama.NewAsyncProducer(c.Addrs(), saramaConfig(c))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for _, id := range orders {
		p.Input() <- &sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(id), Metadata: id}
	}
	for range orders {
		select {
		case sent := <-p.Successes():
			c.Sent("orders", sent.Metadata.(string), nil)
		case failed := <-p.Errors():
			c.Sent("orders", failed.Msg.Metadata.(string), failed.Err)
		}
	}
}

func TestProducer(t *testing.T) {
	if *library == "" {
		t.Skip("other tests run this one in a process of its own")
	}
	metrics.UseNilMetrics = !*withMetrics
	x := minikafka.ExploreOptions{VirtualTime: !*realTime, Parallel: *parallel, Runs: *runs, Also: []string{"write-refused"}}
	minikafka.Explore(t, producers[*library], minikafka.Topic("orders", 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}

// command returns a process for TestProducer.
func command(t testing.TB, flags string) *exec.Cmd {
	return exec.CommandContext(t.Context(), os.Args[0], strings.Fields("-test.v -test.timeout=8m -test.run=^TestProducer$ "+flags)...)
}

func TestWhatExploreSaysOnce(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"-library=kafka-go":                 "Call CloseIdleConnections",
		"-library=sarama-sync -metrics":     "set metrics.UseNilMetrics = true",
		"-library=sarama-sync -at-a-time=8": "1 had failed sends, 5 were fine",
		"-library=sarama-async -careless":   "6 runs with an accident",
	} {
		t.Run(flags, func(t *testing.T) {
			t.Parallel()
			raw, _ := command(t, "-runs=6 "+flags).CombinedOutput() // Findings make it fail.
			if out := string(raw); strings.Count(out, want) != 1 || strings.Contains(out, "\ngoroutine ") {
				t.Errorf("want %q once, and no stacks, in:\n%s", want, out)
			}
		})
	}
}

// kafka-go's default transport outlives a run, and must not bring its channels into that of another test.
func TestTwoTestsWithoutTheDialer(t *testing.T) {
	t.Parallel()
	raw, _ := command(t, "-library=kafka-go -no-dialer -test.count=2").CombinedOutput() // Both fail.
	if out := string(raw); strings.Count(out, "Give each client c.DialContext") != 2 || strings.Contains(out, "\ngoroutine ") {
		t.Errorf("want the advice twice, and no stacks, in:\n%s", out)
	}
}
