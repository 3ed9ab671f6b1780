package bench

import (
	"cmp"
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/cluster"
)

// BenchmarkProxy compares connections through the proxy with direct ones to the same cluster:
// Apache Kafka if there is one, else minikafka.
func BenchmarkProxy(b *testing.B) {
	direct, ok := kafka()
	if !ok {
		direct, _ = startMinikafka(b)
	}
	b.Run("audit", func(b *testing.B) { compareProxy(b, direct, cluster.ProxyConfig{}) })
	b.Run("no-audit", func(b *testing.B) { compareProxy(b, direct, cluster.ProxyConfig{NoAudit: true}) })
}

func compareProxy(b *testing.B, direct target, config cluster.ProxyConfig) {
	config.To = direct.seeds
	p, err := proxy.Start(config)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(p.Close)
	all := []target{direct, {name: "through-proxy", seeds: p.Addrs()}, forward(b, direct)}
	rates, latencies := make([][]float64, len(all)), inTurn(b, all)
	for round := range 2 * rounds {
		rate := make([]float64, len(all))
		for i := range all {
			i = (i + round) % len(all)
			rate[i] = crowd(b, all[i], round)
		}
		for i := range all {
			rates[i] = append(rates[i], rate[i]/rate[0])
		}
	}
	for b.Loop() { // which forgets metrics
	}
	for i, t := range all[1:] {
		b.ReportMetric(median(rates[i+1]), t.name+"-throughput-ratio")
		b.ReportMetric(median(latencies[i+1])-median(latencies[0]), t.name+"-µs-more-at-the-median")
	}
}

// inTurn is how many µs each record took. Every target gets a few at a time, so that all meet the same load.
func inTurn(b *testing.B, all []target) [][]float64 {
	const turns, each = 200, 50
	topic := name(b, "in-turn")
	all[0].create(b, topic, 1, 3)
	defer all[0].remove(b, topic)
	took, clients, v := make([][]float64, len(all)), make([]*kgo.Client, len(all)), value(1000)
	for i, t := range all {
		clients[i] = t.client(b, kgo.DefaultProduceTopic(topic))
	}
	for range turns {
		for i, cl := range clients {
			for range each {
				start := time.Now()
				if err := cl.ProduceSync(b.Context(), &kgo.Record{Value: v}).FirstErr(); err != nil {
					b.Fatal(err)
				}
				took[i] = append(took[i], float64(time.Since(start).Nanoseconds())/1000)
			}
		}
	}
	return took
}

// forward starts a forwarder that only copies bytes: the least that anything between client and
// cluster costs.
func forward(b *testing.B, to target) target {
	var listen net.ListenConfig
	addresses := map[string]string{}
	for _, address := range to.seeds {
		l, err := listen.Listen(b.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = l.Close() })
		addresses[address] = l.Addr().String()
		go func() {
			for {
				client, err := l.Accept()
				if err != nil {
					return // closed
				}
				broker, err := (&net.Dialer{}).Dial("tcp", address)
				if err != nil {
					_ = client.Close()
					continue
				}
				for _, way := range [][2]net.Conn{{client, broker}, {broker, client}} {
					go func() {
						_, _ = io.Copy(way[0], way[1])
						_ = way[0].Close()
					}()
				}
			}
		}()
	}
	to.name = "through-forwarder"
	to.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, addresses[address])
	}
	return to
}

// crowd is the rate in MB/s that three producers of 1 kB records reach together.
func crowd(b *testing.B, t target, round int) float64 {
	const producers, each = 3, 40_000
	topic := name(b, t.name, "-crowd-", round)
	t.create(b, topic, 3, 3)
	defer t.remove(b, topic)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	v, errs := value(1000), make([]error, producers)
	start := time.Now()
	var all sync.WaitGroup
	for i := range producers {
		// A busy Apache Kafka learns of a new topic late.
		cl := t.client(b, kgo.DefaultProduceTopic(topic), kgo.UnknownTopicRetries(-1), kgo.MaxBufferedRecords(each),
			kgo.ProducerBatchCompression(kgo.NoCompression()))
		all.Go(func() {
			var failed error
			for range each {
				cl.Produce(ctx, &kgo.Record{Value: v}, func(_ *kgo.Record, err error) { failed = cmp.Or(failed, err) })
			}
			errs[i] = cmp.Or(cl.Flush(ctx), failed)
		})
	}
	all.Wait()
	if err := cmp.Or(errs...); err != nil {
		b.Fatal(err)
	}
	return producers * each * float64(len(v)) / 1e6 / time.Since(start).Seconds()
}
