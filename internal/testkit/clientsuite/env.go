package clientsuite

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// Topic is the topic of every case. It has one partition.
const Topic = "orders"

// patience limits every wait of a case. Only failures use it up.
const patience = 30 * time.Second

// TB is the part of testing.TB that cases use.
type TB interface {
	minikafka.TB
	Errorf(format string, args ...any)
}

// Env is one run of a case with one library.
type Env struct {
	TB
	Client  Client
	Cluster *minikafka.Cluster
	// Virtual is set in a testing/synctest bubble. It keeps the cluster's connections in
	// memory.
	Virtual bool
}

func (e *Env) start(opts ...minikafka.Option) *minikafka.Cluster {
	e.Helper()
	if e.Virtual {
		opts = append(opts, minikafka.InMemory())
	}
	e.Cluster = minikafka.Start(e.TB, opts...)
	e.Cluster.Accept("lost") // Each case says itself which records the log must have.
	return e.Cluster
}

// steady keeps replicas that do not copy in the ISR, so that a case can crash the
// leader before them.
func steady() minikafka.Option { return minikafka.Config("replica.lag.time.max.ms", "600000") }

// producer starts a producer for the topic, and closes it at the end of the test.
func (e *Env) producer(c ProducerConfig) Producer {
	e.Helper()
	c.Addrs, c.Dial, c.Topic = e.Cluster.Addrs(), e.Cluster.DialContext, Topic
	if c.Timeout == 0 {
		c.Timeout = patience
	}
	p, err := e.Client.Producer(c)
	if err != nil {
		e.Fatalf("starting a producer: %v", err)
	}
	e.Cleanup(p.Close)
	return p
}

// safe returns a producer with acks=all and retries, idempotent if the library supports it.
func (e *Env) safe() Producer {
	e.Helper()
	return e.producer(ProducerConfig{Acks: AcksAll, Retry: true, Idempotent: e.Client.Has(Idempotence)})
}

// once returns a producer without retries.
func (e *Env) once(acks int16) Producer {
	e.Helper()
	return e.producer(ProducerConfig{Acks: acks})
}

// patience returns the limit for a wait. In virtual time, where waiting costs nothing, it
// exceeds all of Kafka's timeouts.
func (e *Env) patience() time.Duration {
	if e.Virtual {
		return 10 * time.Minute
	}
	return patience
}

// result waits for the outcome of a record.
func (e *Env) result(what string, done <-chan error) error {
	e.Helper()
	select {
	case err := <-done:
		return err
	case <-time.After(e.patience()):
		e.Fatalf("timed out waiting for the outcome of record %q\n%s", what, e.state())
		return nil
	}
}

// send sends a record, which must be acknowledged.
func (e *Env) send(p Producer, value string) {
	e.Helper()
	if err := e.result(value, p.Send(value)); err != nil {
		e.Fatalf("record %q was refused: %v\n%s", value, err, e.state())
	}
}

// refused sends a record, which must fail with the Kafka error want.
func (e *Env) refused(p Producer, value string, want *kerr.Error) {
	e.Helper()
	err := e.result(value, p.Send(value))
	if err == nil {
		e.Fatalf("record %q was acknowledged, want %s\n%s", value, want.Message, e.state())
	}
	if code, ok := e.Client.Code(err); !ok || code != want.Code {
		e.Fatalf("record %q failed with %v, want %s", value, err, want.Message)
	}
}

// pending checks that a record has no outcome, not even after the brokers have answered
// other requests.
func (e *Env) pending(value string, done <-chan error) {
	e.Helper()
	for _, b := range e.Cluster.Brokers() {
		if b.State() == cluster.Running {
			for range 20 {
				e.metadata(b)
			}
		}
	}
	select {
	case err := <-done:
		e.Fatalf("record %q has an outcome too early: %v\n%s", value, err, e.state())
	default:
	}
}

func (e *Env) partition() cluster.PartitionState {
	e.Helper()
	return e.Cluster.Partition(Topic, 0)
}

func (e *Env) state() string {
	var b strings.Builder
	s := e.partition()
	fmt.Fprintf(&b, "%s/0: leader %d, epoch %d, ISR %v, high watermark %d", Topic, s.Leader, s.LeaderEpoch, s.ISR, s.HighWatermark)
	for _, l := range s.Logs {
		fmt.Fprintf(&b, "; broker %d: log end %d, high watermark %d", l.Broker, l.LogEnd, l.HighWatermark)
	}
	return b.String()
}

// waitLogEnd waits until a broker's log ends at an offset.
func (e *Env) waitLogEnd(b *minikafka.Node, end int64) {
	e.Helper()
	e.Cluster.Wait(fmt.Sprintf("%v's log to end at %d", b, end), func() bool { return e.partition().Log(b.ID()).LogEnd == end })
}

// waitCopied waits until the logs and high watermarks of all running replicas are at an
// offset.
func (e *Env) waitCopied(end int64) {
	e.Helper()
	e.Cluster.Wait(fmt.Sprintf("all running replicas to have %d records", end), func() bool {
		for _, l := range e.partition().Logs {
			if l.LogEnd >= 0 && (l.LogEnd != end || l.HighWatermark != end) {
				return false
			}
		}
		return true
	})
}

// followers returns the brokers with the replicas that do not lead.
func (e *Env) followers() []*minikafka.Node {
	e.Helper()
	var out []*minikafka.Node
	s := e.partition()
	for _, id := range s.Replicas {
		if id != s.Leader {
			out = append(out, e.Cluster.Broker(id))
		}
	}
	return out
}

// connect connects to a broker.
func (e *Env) connect(b *minikafka.Node) *rawclient.Conn {
	e.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	conn, err := e.Cluster.DialContext(ctx, "tcp", b.Addr())
	if err != nil {
		e.Fatalf("connecting to %v: %v", b, err)
	}
	e.Cleanup(func() { _ = conn.Close() }) // nothing is read from it any more
	return rawclient.New(conn, "clientsuite")
}

// request sends a request to a broker on a new connection.
func (e *Env) request(b *minikafka.Node, req kmsg.Request) kmsg.Response {
	e.Helper()
	resp, err := e.connect(b).Request(req)
	if err != nil {
		e.Fatalf("%v: %v", b, err)
	}
	return resp
}

// batches reads a replica's log below its high watermark.
func (e *Env) batches(b *minikafka.Node) []rawclient.Batch {
	e.Helper()
	w := e.connect(b)
	var out []rawclient.Batch
	for next := int64(0); ; {
		raw := e.fetch(w, next)
		got, _, err := rawclient.ParseBatches(raw)
		if err != nil {
			e.Fatalf("reading %v's log from %d: %v", b, next, err)
		}
		if len(got) == 0 {
			return out
		}
		out = append(out, got...)
		next = got[len(got)-1].LastOffset() + 1
	}
}

func (e *Env) fetch(w *rawclient.Conn, offset int64) []byte {
	e.Helper()
	req := kmsg.NewPtrFetchRequest()
	req.SetVersion(11) // the first in which followers answer consumers
	req.MaxBytes = 10 << 20
	req.SessionEpoch = -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic = Topic
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, 10<<20
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	resp, err := w.Request(req)
	if err != nil {
		e.Fatalf("fetching from %d: %v", offset, err)
	}
	r := resp.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
		e.Fatalf("fetching from %d: %v", offset, err)
	}
	answer := r.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
		e.Fatalf("fetching from %d: %v", offset, err)
	}
	return answer.RecordBatches
}

// values reads the records of a replica below its high watermark.
func (e *Env) values(b *minikafka.Node) []string {
	e.Helper()
	var out []string
	for _, batch := range e.batches(b) {
		for _, r := range batch.Records {
			out = append(out, string(r.Value))
		}
	}
	return out
}

// checkLogs checks that the logs of all running replicas have exactly these records.
func (e *Env) checkLogs(want ...string) {
	e.Helper()
	e.waitCopied(int64(len(want)))
	for _, l := range e.partition().Logs {
		b := e.Cluster.Broker(l.Broker)
		if l.LogEnd < 0 {
			continue
		}
		if got := e.values(b); !slices.Equal(got, want) {
			e.Errorf("%v has the records %q, want %q", b, got, want)
		}
	}
}

// witness is a consumer that keeps all records it reads during a case.
type witness struct {
	env     *Env
	mu      sync.Mutex
	seen    []Record
	changed notify.Notifier
}

// witness starts a consumer from the start of the topic.
func (e *Env) witness() *witness {
	e.Helper()
	consumer, err := e.Client.Consumer(ConsumerConfig{Addrs: e.Cluster.Addrs(), Dial: e.Cluster.DialContext, Topic: Topic})
	if err != nil {
		e.Fatalf("starting a consumer: %v", err)
	}
	w := &witness{env: e}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() { w.watch(ctx, consumer) })
	e.Cleanup(func() {
		cancel()
		done.Wait()
		consumer.Close()
	})
	return w
}

func (w *witness) watch(ctx context.Context, consumer Consumer) {
	for ctx.Err() == nil {
		records, err := consumer.Poll(ctx)
		if err != nil && ctx.Err() == nil {
			w.env.Logf("consumer: %v", err) // crashes cause errors
		}
		if len(records) == 0 {
			continue
		}
		w.mu.Lock()
		w.seen = append(w.seen, records...)
		w.mu.Unlock()
		w.changed.Signal()
	}
}

// wait waits until the consumer has read the last of these records, and checks that it
// has read exactly these, in order.
func (w *witness) wait(want ...string) {
	w.env.Helper()
	timeout := time.After(w.env.patience())
	for {
		w.mu.Lock()
		seen, changed := slices.Clone(w.seen), w.changed.Next()
		w.mu.Unlock()
		if len(seen) > 0 && seen[len(seen)-1].Value == want[len(want)-1] {
			w.check(seen, want)
			return
		}
		select {
		case <-changed:
		case <-timeout:
			w.env.Fatalf("the consumer has not read record %q, only %v\n%s", want[len(want)-1], seen, w.env.state())
		}
	}
}

func (w *witness) check(seen []Record, want []string) {
	w.env.Helper()
	var values []string
	for i, r := range seen {
		values = append(values, r.Value)
		if r.Offset != int64(i) {
			w.env.Errorf("the consumer read %q at offset %d after %d records", r.Value, r.Offset, i)
		}
	}
	if !slices.Equal(values, want) {
		w.env.Errorf("the consumer read %q, want %q", values, want)
	}
}
