package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/testkit/cputime"
	"github.com/minikafka/minikafka/server/cluster"
)

// BenchmarkRecords prints values of 1 kB with the command, and with franz-go. The times include the cluster's.
func BenchmarkRecords(b *testing.B) {
	for _, total := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(total), func(b *testing.B) {
			c := minikafka.Start(b, minikafka.Topic("orders", 1), func(o *cluster.Options) { o.NoAudit = true }).Unchecked()
			batch := slices.Repeat([]cluster.Record{{Value: bytes.Repeat([]byte{'x'}, 1000)}}, 500)
			for range total / len(batch) {
				if _, err := c.Produce("orders", 0, batch...); err != nil {
					b.Fatal(err)
				}
			}
			dir := b.TempDir()
			env := func(name string) string { return map[string]string{"XDG_RUNTIME_DIR": dir}[name] }
			socket, err := control.Listen(env, filepath.Join(dir, "s"), "")
			if err != nil {
				b.Fatal(err)
			}
			defer socket.Serve(control.NewExecutor(c).Do)()
			var command, consumer time.Duration
			for b.Loop() {
				began := cputime.Used()
				if code := run(b.Context(), env, []string{"records", "orders", "--control", socket.Path}, io.Discard, b.Output()); code != 0 {
					b.Fatal("exit code ", code)
				}
				command += cputime.Used() - began
				began = cputime.Used()
				printWithFranz(b, c.Addrs(), total)
				consumer += cputime.Used() - began
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(command.Seconds()/float64(b.N), "cpu-s")
			b.ReportMetric(command.Seconds()/consumer.Seconds(), "records/franz-go")
		})
	}
}

func printWithFranz(b *testing.B, addrs []string, total int) {
	cl, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.ConsumeTopics("orders"))
	if err != nil {
		b.Fatal(err)
	}
	defer cl.Close()
	out := bufio.NewWriter(io.Discard)
	for total > 0 {
		fetches := cl.PollFetches(b.Context())
		if err := fetches.Err(); err != nil {
			b.Fatal(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			_, _ = out.Write(r.Value)
			_ = out.WriteByte('\n')
			total--
		})
	}
}
