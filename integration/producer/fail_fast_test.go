package producer

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
)

// The common mistakes. Code without a flush reports a success when its call has returned.
const (
	acks1        = "acks=1"
	ignoredError = "ignored-error"
	noFlush      = "no-flush"
)

// carelessShops make a mistake, and are safe otherwise.
var carelessShops = map[string]func(mistake string) opener{
	"franz-go": carelessFranzGo, "sarama": carelessSarama, "kafka-go": carelessKafkaGo,
}

// resultOf returns what code with a mistake reports.
func resultOf(mistake string, err error) error {
	if mistake == ignoredError {
		return nil
	}
	return err
}

func carelessFranzGo(mistake string) opener {
	var opts []kgo.Opt
	if mistake == acks1 {
		opts = []kgo.Opt{kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()}
	}
	return onFranzGo(func(s *shop, p *minikafka.Producer) {
		p.Send = func(m minikafka.Message) { m.Done(resultOf(mistake, s.Place(m.Key, m.ID))) }
		if mistake == noFlush {
			fireAndForget(s, p)
			p.Close = func() error { s.client.Close(); return nil }
		}
	}, opts...)
}

func carelessSarama(mistake string) opener {
	return func(c *minikafka.Cluster) (minikafka.Producer, error) {
		config := saramaConfig(c)
		switch mistake {
		case acks1:
			config.Producer.Idempotent = false
			config.Producer.RequiredAcks = sarama.WaitForLocal
		case noFlush:
			config.Producer.Return.Successes = false
			config.Producer.Return.Errors = false
			producer, err := sarama.NewAsyncProducer(c.Addrs(), config)
			return minikafka.Producer{
				Send:  func(m minikafka.Message) { producer.Input() <- saramaOrder(m); m.Done(nil) },
				Close: func() error { producer.AsyncClose(); return nil },
			}, err
		}
		producer, err := sarama.NewSyncProducer(c.Addrs(), config)
		send := func(m minikafka.Message) {
			_, _, err := producer.SendMessage(saramaOrder(m))
			m.Done(resultOf(mistake, err))
		}
		return minikafka.Producer{Send: send, Close: func() error { return producer.Close() }}, err
	}
}

func carelessKafkaGo(mistake string) opener {
	return func(c *minikafka.Cluster) (minikafka.Producer, error) {
		transport := &kafka.Transport{Dial: c.DialContext}
		w := &kafka.Writer{
			Addr: kafka.TCP(c.Addrs()...), Topic: "orders", Transport: transport, Balancer: &kafka.Hash{},
			RequiredAcks: kafka.RequireAll, BatchTimeout: 5 * time.Millisecond, Async: mistake == noFlush,
		}
		p := minikafka.Producer{Close: w.Close, Send: func(m minikafka.Message) {
			m.Done(resultOf(mistake, w.WriteMessages(context.Background(), kafka.Message{Key: []byte(m.Key), Value: []byte(m.ID)})))
		}}
		switch mistake {
		case acks1:
			w.RequiredAcks = kafka.RequireOne
		case noFlush:
			p.Close = func() error { return nil }
		}
		return thenCloses(p, transport), nil
	}
}

// TestCarelessShop is the whole test of a shop whose library and mistake are in the environment.
func TestCarelessShop(t *testing.T) {
	library, mistake, isChosen := strings.Cut(os.Getenv(shopEnv), " ")
	if !isChosen {
		t.Skip("other tests run this one in a process of its own")
	}
	withoutMetrics(inVirtualTime(carelessShops[library](mistake), withDuplicates))(t)
}

func carelessCommand(t testing.TB, library, mistake string, flags ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-test.run=TestCarelessShop"}, flags...)...)
	cmd.Env = append(os.Environ(), shopEnv+"="+library+" "+mistake)
	return cmd
}

// timeToLoss runs a test that must find a loss, and returns its output.
func timeToLoss(t testing.TB, cmd *exec.Cmd) (took time.Duration, out string) {
	t.Helper()
	begun := time.Now()
	output, err := cmd.CombinedOutput()
	if err == nil || !strings.Contains(string(output), "Lost: ") {
		t.Fatalf("%v has found no loss: %v\n%s", cmd, err, output)
	}
	return time.Since(begun), string(output)
}

func TestFailfastEndsAtTheFirstFinding(t *testing.T) {
	t.Parallel()
	for mistake, failedRun := range map[string]string{
		acks1: "crash-before-replication@2", ignoredError: "write-refused@2", noFlush: "try-1",
	} {
		t.Run(mistake, func(t *testing.T) {
			t.Parallel()
			_, out := timeToLoss(t, carelessCommand(t, "franz-go", mistake, "-test.failfast"))
			if !strings.Contains(out, failedRun+"$'") || !strings.Contains(out, "This report is partial") {
				t.Errorf("in virtual time:\n%s", out)
			}
			// Here the runs overlap, and go test must still let one of them be repeated.
			_, out = timeToLoss(t, carelessCommand(t, "franz-go", mistake, "-test.failfast", "-test.v", "-real-time"))
			if strings.Contains(out, "/alone ") == (mistake == acks1) || !strings.Contains(out, "This report is partial") {
				t.Errorf("in real time:\n%s", out)
			}
		})
	}
}

// BenchmarkFirstFinding compares the time to the first finding with that of the whole test, in real time.
func BenchmarkFirstFinding(b *testing.B) {
	command := filepath.Join(b.TempDir(), "minikafka")
	install.Output(b, "go", "build", "-C", "../..", "-o", command, "./cmd/minikafka")
	forPython := install.Python(b)
	test := func(library, mistake string, failsFast string) *exec.Cmd {
		if library != "Python" {
			return carelessCommand(b, library, mistake, "-real-time", "-test.failfast="+failsFast)
		}
		cmd := exec.CommandContext(b.Context(), command, "test-producer", "--accept=duplicated", "--fail-fast="+failsFast, "--", "python3", "programs/careless.py")
		cmd.Env = slices.Concat(os.Environ(), forPython, []string{shopEnv + "=" + mistake})
		return cmd
	}
	for _, library := range []string{"franz-go", "sarama", "kafka-go", "Python"} {
		for _, mistake := range []string{acks1, ignoredError, noFlush} {
			b.Run(library+"/"+mistake, func(b *testing.B) {
				for b.Loop() {
					first, _ := timeToLoss(b, test(library, mistake, "true"))
					all, _ := timeToLoss(b, test(library, mistake, "false"))
					b.ReportMetric(first.Seconds(), "first-s")
					b.ReportMetric(all.Seconds(), "whole-s")
					b.ReportMetric(float64(all)/float64(first), "whole/first")
				}
			})
		}
	}
}
