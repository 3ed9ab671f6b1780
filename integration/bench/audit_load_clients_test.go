package bench

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/integration/install"
)

// sender gives the records from first up to end to a producer.
type sender func(first, end int)

var loadClients = []struct {
	name  string
	start func(*testing.T, *load) sender
}{{"franz-go", loadWithFranz}, {"sarama", loadWithSarama}, {"librdkafka", loadWithLibrdkafka}}

// loadWithFranz compresses its batches to less than a tenth.
func loadWithFranz(t *testing.T, l *load) sender {
	opts := []kgo.Opt{
		kgo.ProducerLinger(5 * time.Millisecond), kgo.MetadataMinAge(50 * time.Millisecond), kgo.AlwaysRetryEOF(),
		kgo.ProducerBatchCompression(kgo.SnappyCompression()),
	}
	if l.safety != idempotent {
		opts = append(opts, kgo.DisableIdempotentWrite())
	}
	if l.safety == acksOne {
		opts = append(opts, kgo.RequiredAcks(kgo.LeaderAck()))
	}
	producer := target{seeds: l.Addrs()}.client(t, opts...)
	report := func(_ *kgo.Record, err error) {
		if err == nil {
			l.delivered.Add(1)
		}
	}
	return func(first, end int) {
		for n := first; n < end; n++ {
			producer.Produce(t.Context(), &kgo.Record{Topic: loadTopic, Value: loadValue(n)}, report)
		}
	}
}

func loadWithSarama(t *testing.T, l *load) sender {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = 100
	config.Producer.RequiredAcks = sarama.WaitForAll
	if l.safety == acksOne {
		config.Producer.RequiredAcks = sarama.WaitForLocal
	}
	if l.safety == idempotent {
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	producer, err := sarama.NewAsyncProducer(l.Addrs(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = producer.Close() })
	go func() {
		for range producer.Successes() {
			l.delivered.Add(1)
		}
	}()
	go func() {
		for err := range producer.Errors() {
			if !t.Failed() {
				t.Error(err)
			}
		}
	}()
	return func(first, end int) {
		for n := first; n < end && !t.Failed(); n++ {
			producer.Input() <- &sarama.ProducerMessage{Topic: loadTopic, Value: sarama.ByteEncoder(loadValue(n))}
		}
	}
}

func loadWithLibrdkafka(t *testing.T, l *load) sender {
	setting := string(l.safety)
	if l.safety == idempotent {
		setting = "enable.idempotence=true"
	}
	program := exec.CommandContext(t.Context(), "python3", "audit_load.py", loadTopic, strconv.Itoa(loadValueBytes), setting,
		"bootstrap.servers="+strings.Join(l.Addrs(), ","), "queue.buffering.max.messages=0", "reconnect.backoff.max.ms=200", "log_level=0")
	program.Env = append(append(os.Environ(), install.Python(t)...), "PYTHONUNBUFFERED=")
	program.Stderr = os.Stderr
	input, inputErr := program.StdinPipe()
	output, outputErr := program.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, program.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = program.Wait() }) // The end of the test has killed it.
	go func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			l.delivered.Add(1)
		}
	}()
	return func(first, end int) {
		_, _ = fmt.Fprintln(input, first, end) // If the program has ended, the wait for its reports fails.
	}
}
