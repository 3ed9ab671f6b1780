package reportcard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore/adapter"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// The names that adapters use.
const (
	topic           = "orders"
	group           = "readers"
	transactionalID = "writer"

	modeProduce  = "produce"
	modeTransact = "transact"
	modeConsume  = "consume"
)

const (
	// partitions is also the number of brokers. Broker n is the preferred leader of partition n.
	partitions = 3
	// defaultTimeout is how long a client may need after the cluster is healthy again.
	defaultTimeout = 30 * time.Second
	// starting is how long it may need before the failover, because some programs start slowly on a busy machine.
	starting = time.Minute
	// warmUp is the number of records that are sent before a failover.
	warmUp = 30
	// A producer that is maxBacklog behind its input gets more records only at slowPace. It still gets some,
	// because an adapter may poll its client only after each line.
	maxBacklog = 500 * time.Millisecond
	slowPace   = 250 * time.Millisecond
	// outputLines is how much of an adapter's output is shown. Node and Java print an error above its stack trace.
	outputLines = 40
)

// errStalled ends a row that has waited for the client.
var errStalled = errors.New("the client does not continue")

// run is an adapter with a cluster of its own. The values of its records are 0, 1, 2 and so on. A producer sends them to each
// partition in turn.
type run struct {
	cluster.Cluster
	ctx         context.Context
	cancel      context.CancelFunc
	command     []string
	env         []string
	removeFiles func() error // for clients
	version     string       // of the cluster at its start
	timeout     time.Duration
	observer    *observer
	// excused is the number of records that were sent before the cluster lost data, whatever the client did.
	excused int
	// aborted has the values that the card has written in aborted transactions.
	aborted []string

	producer  *Adapter
	consumers []*Adapter
	refusals  process.Tail
	sending   sync.WaitGroup
	endInput  func() // of the producer, after keepSending

	mu     sync.Mutex
	sentAt []time.Time // by value
}

func newRun(ctx context.Context, o Options, w row) (*run, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	options := cluster.NewOptions()
	options.Brokers = partitions
	options.KafkaVersion = o.KafkaVersion
	options.WaitTimeout = 3 * time.Minute
	options.CheckInvariants = true
	options.Configs = map[string]string{"min.insync.replicas": "2", "auto.create.topics.enable": "false"}
	maps.Copy(options.Configs, w.configs)
	options.Topics = []cluster.Topic{w.orders()}
	r := &run{command: o.Command, version: o.KafkaVersion, timeout: cmp.Or(o.Timeout, defaultTimeout), observer: newObserver()}
	options.Refusals = refusalLogger(&r.refusals)
	files, remove, err := datadir.Temporary()
	if err != nil {
		return nil, err
	}
	if r.Cluster, err = o.Start(options); err != nil {
		return nil, errors.Join(err, remove())
	}
	r.Cluster = engine.Abrupt(r.Cluster)
	r.ctx, r.cancel = context.WithCancel(ctx)
	r.removeFiles = remove
	files = filepath.Join(files, "clients")
	r.env = o.Environ(r.Bootstrap(), files)
	_, err = engine.Of(r.Cluster).Faults.Trap(faults.Fault{Count: faults.Always, Handle: r.observer.handle}, true)
	if err := cmp.Or(err, r.ClientFiles(files)); err != nil {
		return nil, errors.Join(err, r.end())
	}
	return r, nil
}

// refusalLogger writes what the brokers say about requests that a client must not send.
func refusalLogger(w io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(w, nil)).With("from", "minikafka")
}

func orders() cluster.Topic {
	return cluster.Topic{Name: topic, Partitions: partitions, Replicas: map[int32][]int32{0: {0, 1, 2}, 1: {1, 2, 0}, 2: {2, 0, 1}}}
}

// end ends the adapters and the cluster.
func (r *run) end() error {
	r.cancel()
	for _, a := range append(r.consumers, r.producer) {
		if a != nil {
			a.Kill()
		}
	}
	r.sending.Wait()
	return errors.Join(r.Close(), r.removeFiles())
}

func (r *run) start(mode string) (*Adapter, error) {
	return StartAdapter(r.ctx, slices.Concat(r.command, []string{mode, r.Bootstrap()}), r.env, io.Discard)
}

// produce starts the producer.
func (r *run) produce(mode string) (err error) {
	if mode == modeTransact {
		if _, err := r.TransactionCoordinator(transactionalID); err != nil {
			return err
		}
	}
	r.producer, err = r.start(mode)
	return err
}

// consume starts a consumer.
func (r *run) consume() error {
	if _, err := r.Coordinator(group); err != nil {
		return err
	}
	consumer, err := r.start(modeConsume)
	if err == nil {
		r.consumers = append(r.consumers, consumer)
	}
	return err
}

// nextValue returns the value of a record that is sent now.
func (r *run) nextValue() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sentAt = append(r.sentAt, time.Now())
	return len(r.sentAt) - 1
}

// send gives the producer the next record, and returns its value.
func (r *run) send() string {
	value := r.nextValue()
	_, _ = fmt.Fprintln(r.producer.In, value%partitions, value) // If the adapter has ended, the record gets no outcome.
	return strconv.Itoa(value)
}

// keepSending sends a record at each interval until r.endInput is called.
func (r *run) keepSending(interval time.Duration) {
	ctx, cancel := context.WithCancel(r.ctx)
	r.endInput = cancel
	r.sending.Go(func() {
		defer r.producer.In.Close()
		var waiting []string
		var last time.Time
		for tick := time.Tick(interval); ; {
			waiting = slices.DeleteFunc(waiting, func(value string) bool { return r.producer.Outcome(value) != "" })
			if len(waiting) < int(maxBacklog/interval) || time.Since(last) > slowPace {
				waiting = append(waiting, r.send())
				last = time.Now()
			}
			select {
			case <-tick:
			case <-ctx.Done():
				return
			}
		}
	})
}

func (r *run) sent() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.sentAt)
}

// record is a record that the producer was given, with what it has printed about it.
type record struct {
	line
	sent time.Time
}

// records returns all records so far, by value.
func (r *run) records() []record {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]record, len(r.sentAt))
	for value, sent := range r.sentAt {
		l, _ := r.producer.line(strconv.Itoa(value))
		all[value] = record{l, sent}
	}
	return all
}

// everyPartition reports whether each partition has a record with such an outcome, from a value on.
func (r *run) everyPartition(from int, is func(line) bool) bool {
	return everyPartition(r.records(), from, is)
}

// await polls a condition about another process, and reports whether it became true in time.
func (r *run) await(limit time.Duration, cond func() bool) bool {
	for begin := time.Now(); !cond(); {
		if time.Since(begin) > limit || r.sleep(25*time.Millisecond) != nil {
			return false
		}
	}
	return true
}

// sleep returns after some time, or with an error when the run ends.
func (r *run) sleep(d time.Duration) error {
	notify.Sleep(r.ctx, d)
	return r.ctx.Err()
}

// awaitProducer is await for something that the producer must do. A slow producer gets more time as long as it
// works off the records that it had at first.
func (r *run) awaitProducer(limit time.Duration, cond func() bool) bool {
	backlog := max(r.sent(), warmUp)
	for {
		before := count(r.records(), backlog, line.delivered)
		over := r.await(limit, func() bool {
			return cond() || r.producer.Ended() || count(r.records(), backlog, line.delivered) > before
		})
		if ended := r.producer.Ended(); !over || ended || cond() {
			return cond()
		}
	}
}

// require returns errStalled unless the producer makes a condition true in time.
func (r *run) require(cond func() bool) error {
	if !r.awaitProducer(r.timeout, cond) {
		return errStalled
	}
	return nil
}

// awaitDelivery waits until a new record of each partition is delivered.
func (r *run) awaitDelivery() error {
	from := r.sent()
	return r.require(func() bool { return r.everyPartition(from, line.delivered) })
}

// awaitRecovery is awaitDelivery, except that a producer may also report that the row has deleted its topic.
func (r *run) awaitRecovery(w row) error {
	if !w.deletes {
		return r.awaitDelivery()
	}
	from := r.sent()
	answered := func(l line) bool { return l.delivered() || l.reportsDeletion() }
	if err := r.require(func() bool { return r.everyPartition(from, answered) }); err != nil {
		return err
	}
	const mayStillRecover = 3 * time.Second
	r.await(mayStillRecover, func() bool { return r.everyPartition(from, line.delivered) })
	return nil
}

// awaitConsumers reports whether the consumers read some records in time. It gives up when one has crashed, or all have ended.
func (r *run) awaitConsumers(limit time.Duration, stored []cluster.Record) bool {
	crashed := func(a *Adapter) bool { return a.exit().crashed() }
	r.await(limit, func() bool {
		return r.unread(stored) == 0 || slices.ContainsFunc(r.consumers, crashed) || !slices.ContainsFunc(r.consumers, (*Adapter).running)
	})
	return r.unread(stored) == 0
}

// awaitReading returns errStalled unless the consumers read all that is stored now.
func (r *run) awaitReading() error {
	stored, err := r.Records(topic)
	if err == nil && !r.awaitConsumers(r.timeout, stored) {
		return errStalled
	}
	return err
}

func (r *run) consumptions() []consumption { return lists.Map(r.consumers, (*Adapter).consumption) }

// unread returns the number of records that no consumer has printed.
func (r *run) unread(stored []cluster.Record) (n int) {
	for _, record := range stored {
		hasRead := func(a *Adapter) bool {
			_, printed := a.line(string(record.Value))
			return printed
		}
		if !slices.ContainsFunc(r.consumers, hasRead) {
			n++
		}
	}
	return n
}

// output returns the last output of each adapter, and the brokers' warnings about them.
func (r *run) output() string {
	var shown []string
	add := func(who, text string) {
		text = strings.TrimSpace(text)
		if text == "" {
			return
		}
		if len(r.consumers) > 0 && r.producer != nil {
			shown = append(shown, "--- "+who+" ---")
		}
		lines := slices.Compact(strings.Split(text, "\n"))
		for _, line := range lines[max(0, len(lines)-outputLines):] {
			shown = append(shown, line[:min(len(line), adapter.MaxLineBytes)])
		}
	}
	if r.producer != nil {
		add("producer", r.producer.log.String())
	}
	for i, c := range r.consumers {
		add(fmt.Sprint("consumer ", i+1), c.log.String())
	}
	add("brokers", r.refusals.String())
	return strings.Join(shown, "\n")
}
