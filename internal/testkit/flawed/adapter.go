// Package flawed has clients with known mistakes, which tests of the command run as processes.
package flawed

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/command/properties"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/log"
)

// afterTrial is a value that only rows reach. A flaw that begins there passes the trial.
const afterTrial = "25"

// flaws are those of an adapter. It has a consumer only if one of them is "consumes".
type flaws []string

func (f flaws) has(flaw string) bool { return slices.Contains(f, flaw) }

// Adapt is an adapter for the report card with some flaws, which are separated by commas. It returns the exit code.
func Adapt(list, mode, bootstrap string) int {
	f := flaws(strings.Split(list, ", "))
	if f.has("crashes in " + mode) {
		fmt.Fprintln(os.Stderr, "no such \x1b[1mmodule"+strings.Repeat("\n  at f\n  at g", 10))
		return 7
	}
	switch {
	case f.has("does nothing"), mode == "consume" && !f.has("consumes"):
		return 0
	case mode != "consume":
		return f.produce(f.options(bootstrap))
	case f.has("never connects"):
		fmt.Fprintln(os.Stdout, "0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11")
		return 0
	case f.has("stalls at a new coordinator"):
		return f.consumeAtFirstCoordinator(f.options(bootstrap))
	case f.has("hands out all it fetches"):
		return fetchNaively(f.options(bootstrap))
	}
	return f.consume(f.options(bootstrap))
}

// timings are short, unless the adapter keeps those of its library.
func (f flaws) timings() []kgo.Opt {
	if f.has("has default timings") {
		return nil
	}
	const backoff = 50 * time.Millisecond
	heartbeat := 2 * backoff
	if f.has("has a slow heartbeat") { // All else recovers before the consumer hears from its group.
		heartbeat = 6 * time.Second
	}
	return []kgo.Opt{
		kgo.MetadataMinAge(backoff), kgo.ProduceRequestTimeout(time.Second), kgo.RequestTimeoutOverhead(2 * time.Second),
		kgo.FetchMaxWait(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }), kgo.HeartbeatInterval(heartbeat),
		franz.RefreshOften(),
	}
}

// options are those of all modes. With the flaw "logs in", the adapter reads its settings as a program under run does.
func (f flaws) options(bootstrap string) []kgo.Opt {
	opts := append(f.timings(), kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		franz.RetryEOF(new(net.Dialer).DialContext))
	switch {
	case f.has("is too old"):
		old := kversion.Stable()
		old.SetMaxKeyVersion(kmsg.Produce.Int16(), 2)
		return append(opts, kgo.MaxVersions(old), kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))
	case f.has("has acks=1"):
		return append(opts, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case f.has("logs in"):
		dir := os.Getenv("KAFKA_CLIENT_FILES")
		ca, _ := os.ReadFile(filepath.Join(dir, "ca.pem"))
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(ca)
		text, _ := os.ReadFile(filepath.Join(dir, "librdkafka.properties"))
		config, _ := properties.Parse(string(text))
		login := plain.Auth{User: config["sasl.username"], Pass: config["sasl.password"]}
		dialer := &tls.Dialer{Config: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
		return append(opts, kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
			franz.RetryEOF(dialer.DialContext), kgo.SASL(login.AsMechanism()))
	}
	return opts
}

func (f flaws) producer(opts []kgo.Opt) (*kgo.Client, error) {
	client, err := kgo.NewClient(opts...)
	if err == nil && f.has("keeps its first versions") {
		offer, _ := client.Request(context.Background(), &kmsg.ApiVersionsRequest{ClientSoftwareName: "a", ClientSoftwareVersion: "1"})
		first := &kversion.Versions{}
		produce := offer.(*kmsg.ApiVersionsResponse).ApiKeys[0]
		first.SetMaxKeyVersion(produce.ApiKey, min(produce.MaxVersion, 11))
		newest := kversion.FromApiVersionsResponse(offer.(*kmsg.ApiVersionsResponse))
		return kgo.NewClient(append(opts, kgo.MinVersions(first), kgo.MaxVersions(newest))...)
	}
	return client, err
}

func (f flaws) produce(opts []kgo.Opt) int {
	client, err := f.producer(opts)
	if err != nil {
		return 1
	}
	inRow := false
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		r := &kgo.Record{Topic: "orders"}
		_, _ = fmt.Sscan(lines.Text(), &r.Partition, &r.Value)
		if f.has("ignores the partition") {
			r.Partition = 0
		}
		if !f.has("drops " + string(r.Value)) {
			if err := client.ProduceSync(context.Background(), r).FirstErr(); err != nil {
				fmt.Fprintln(os.Stderr, err)
				return 1
			}
		}
		fmt.Fprintf(os.Stdout, "%s delivered\n", r.Value)
		if string(r.Value) != afterTrial {
			continue
		}
		inRow = true
		if f.has("takes a delivery back") {
			fmt.Fprintf(os.Stdout, "%s failed: or not\n", r.Value)
		}
		if f.has("crashes while it produces") {
			return 5
		}
	}
	if inRow && f.has("crashes when it closes the producer") {
		fmt.Fprintln(os.Stdout, "panic in Close")
		return 2
	}
	return 0
}

func (f flaws) consumer(opts []kgo.Opt) (*kgo.Client, error) {
	opts = append(opts, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	if !f.has("reads uncommitted") {
		opts = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if f.has("has a slow heartbeat") { // A cooperative consumer sends its first one early.
		opts = append(opts, kgo.Balancers(kgo.RangeBalancer()))
	}
	if f.has("crashes at a revocation") {
		opts = append(opts, kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, revoked map[string][]int32) {
			if len(revoked) > 0 {
				os.Exit(9)
			}
		}))
	}
	return kgo.NewClient(opts...)
}

// coordinatorWatch is a hook that notices when a heartbeat goes to another broker than the one at which the consumer joined.
type coordinatorWatch struct {
	first atomic.Pointer[kgo.BrokerMetadata]
	moved atomic.Bool
}

func (w *coordinatorWatch) OnBrokerWrite(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.JoinGroup.Int16() {
		w.first.CompareAndSwap(nil, &broker)
	}
	if key == kmsg.Heartbeat.Int16() && broker.NodeID != w.first.Load().NodeID {
		w.moved.Store(true)
	}
}

// consumeAtFirstCoordinator prints nothing more after its first heartbeat to a new coordinator.
func (f flaws) consumeAtFirstCoordinator(opts []kgo.Opt) int {
	var watch coordinatorWatch
	client, err := f.consumer(append(opts, kgo.WithHooks(&watch)))
	if err != nil {
		return 1
	}
	for {
		for _, r := range client.PollFetches(context.Background()).Records() {
			if !watch.moved.Load() {
				fmt.Fprintf(os.Stdout, "%s\n", r.Value)
			}
		}
	}
}

func (f flaws) consume(opts []kgo.Opt) (code int) {
	client, err := f.consumer(opts)
	if err != nil {
		return 1
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	for ctx.Err() == nil {
		for _, r := range client.PollFetches(ctx).Records() {
			value := string(r.Value)
			switch {
			case f.has("garbles") && value == afterTrial:
				continue
			case f.has("garbles") && value == "28": // It follows in the same partition.
				value = "28\n28\n" + afterTrial + "\n999999"
			case value != afterTrial:
			case f.has("crashes while it consumes"):
				fmt.Fprintln(os.Stderr, "index out of range")
				return 7
			case f.has("crashes when it closes the consumer"):
				code = 6
			}
			fmt.Fprintln(os.Stdout, value)
		}
		_ = client.CommitUncommittedOffsets(ctx) // The next commit includes it.
	}
	return code
}

// fetchNaively is a consumer that asks for read_committed, but knows nothing of transactions or leader epochs.
func fetchNaively(opts []kgo.Opt) int {
	client, err := kgo.NewClient(append(opts, kgo.MaxVersions(kversion.V2_8_0()))...) // It names topics.
	if err != nil {
		return 1
	}
	var next [3]int64
	for broker := 0; ; broker = (broker + 1) % 3 {
		for partition := range next {
			q := fetched.Request("orders", int32(partition), next[partition])
			q.IsolationLevel, q.MaxWaitMillis, q.MinBytes = 1, 10, 1
			response, err := q.RequestWith(context.Background(), client.Broker(broker))
			if err != nil || len(response.Topics) == 0 {
				continue
			}
			for batch := range fetched.Batches(response.Topics[0].Partitions[0].RecordBatches) {
				records, _ := log.Records(batch, 1<<20)
				for _, r := range records {
					fmt.Fprintf(os.Stdout, "%s\n", r.Value)
				}
				next[partition] = fetched.NextOffset(&batch)
			}
		}
	}
}
