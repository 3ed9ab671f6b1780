package reportcard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/explore/process"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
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
	// outputLines is how much of an adapter's standard error is shown. Node and Java print an error above its stack trace.
	outputLines = 40
)

// errStalled ends a row that has waited for the producer.
var errStalled = errors.New("the producer does not deliver")

// run is an adapter with a cluster of its own. The values of its records are 0, 1, 2 and so on, and go to each partition in turn.
type run struct {
	engine.Cluster
	ctx     context.Context
	cancel  context.CancelFunc
	command []string
	version string // of the cluster at its start
	timeout time.Duration
	// excused is the number of records that were sent before the cluster lost data, whatever the client did.
	excused int

	producer  *Adapter
	consumers []*Adapter
	stderr    process.Tail
	refusals  process.Tail
	sending   sync.WaitGroup

	mu     sync.Mutex
	sentAt []time.Time // by value
}

func newRun(ctx context.Context, o Options) (*run, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	options := cluster.NewOptions()
	options.Brokers = partitions
	options.KafkaVersion = o.KafkaVersion
	options.WaitTimeout = 3 * time.Minute
	options.CheckInvariants = true
	options.Configs = map[string]string{"min.insync.replicas": "2", "auto.create.topics.enable": "false"}
	options.Topics = []cluster.Topic{orders()}
	r := &run{command: o.Command, version: o.KafkaVersion, timeout: cmp.Or(o.Timeout, defaultTimeout)}
	options.Refusals = refusalLogger(&r.refusals)
	c, err := o.Start(options)
	if err != nil {
		return nil, err
	}
	r.Cluster = c
	r.ctx, r.cancel = context.WithCancel(ctx)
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
	return r.Close()
}

// run starts a cluster and the adapter, lets the failover happen, and returns what came of it.
func (w row) run(ctx context.Context, o Options, lacks []Ability) Result {
	if slices.Contains(lacks, w.needs) {
		return notRun(Skipped, fmt.Sprintf("The adapter has no %s.", w.needs))
	}
	o.Timeout = cmp.Or(o.Timeout, w.timeout)
	if w.upgrades {
		o.KafkaVersion = upgradeFrom(o.KafkaVersion)
	}
	var result Result
	var output string
	r, err := newRun(ctx, o)
	if err == nil {
		result, err = r.pass(w, !w.deletes && !slices.Contains(lacks, Consumer))
		err = cmp.Or(r.end(), err)
		output = r.output()
	}
	switch {
	case ctx.Err() != nil:
		return notRun(Undecided, "The command was interrupted.")
	case errors.Is(err, engine.ErrUnsupported):
		return notRun(Skipped, err.Error())
	case err != nil:
		result = notRun(Undecided, fmt.Sprintf("The row could not be carried out: %v.", err))
	}
	if result.Outcome != OK {
		result.Output = output
	} else if w.second != nil {
		first := result
		if result = w.second.run(ctx, o, lacks); result.Outcome == OK {
			result.Recovery = max(result.Recovery, first.Recovery)
		} else {
			result.Cause += " This was in the second run."
		}
	}
	return result
}

// pass takes the client through a failover.
func (r *run) pass(w row, consumes bool) (Result, error) {
	if w.before != nil {
		if err := w.before(r); err != nil {
			return Result{}, err
		}
	}
	finish, err := r.warmUp(w, consumes)
	if err != nil {
		return Result{}, err
	}
	v := verdict{row: w, began: time.Now()}
	err = w.happens(r)
	v.repaired, v.excused = r.sent(), r.excused
	if err == nil {
		err = inOrder(r.moment, func() error { return r.awaitRecovery(w) })
	}
	v.stalled = errors.Is(err, errStalled)
	if err != nil && !v.stalled {
		return Result{}, err
	}
	finish()
	v.ended = r.awaitEnd(v.stalled)
	r.producer.Kill()
	v.exitCode = r.producer.process.Wait()
	r.sending.Wait()
	if v.stored, err = r.Records(topic); err != nil {
		return Result{}, err
	}
	if consumes {
		r.await(r.timeout, func() bool { return r.unread(v.stored) == 0 })
		v.unread = r.unread(v.stored)
	}
	v.records = r.records()
	v.timeout = r.timeout
	v.audit = r.Audit()
	return v.result(), nil
}

// warmUp starts the adapters, and returns when they work. The producer gets records until finish is called.
func (r *run) warmUp(w row, consumes bool) (finish func(), err error) {
	mode, pace := modeProduce, 5*time.Millisecond
	if w.needs == Transactions {
		mode, pace = modeTransact, 50*time.Millisecond
	}
	if err := r.produce(mode); err != nil {
		return nil, err
	}
	if consumes {
		if err := r.consume(); err != nil {
			return nil, err
		}
	}
	finish = r.keepSending(pace)
	limit := max(starting, r.timeout)
	if !r.awaitProducer(limit, func() bool { return r.everyPartition(warmUp, line.delivered) }) {
		return nil, errors.New("the producer did not deliver before the failover")
	}
	first, err := r.Records(topic)
	if err == nil && consumes && !r.await(limit, func() bool { return r.unread(first) == 0 }) {
		err = errors.New("the consumer did not read the records before the failover")
	}
	return finish, cmp.Or(err, r.moment())
}

func (r *run) start(mode string) (*Adapter, error) {
	return StartAdapter(r.ctx, slices.Concat(r.command, []string{mode, r.Bootstrap()}), nil, &r.stderr)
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

// send gives the producer the next record, and returns its value.
func (r *run) send() string {
	r.mu.Lock()
	value := len(r.sentAt)
	r.sentAt = append(r.sentAt, time.Now())
	r.mu.Unlock()
	_, _ = fmt.Fprintln(r.producer.In, value%partitions, value) // If the adapter has ended, the record gets no outcome.
	return strconv.Itoa(value)
}

// keepSending sends a record at each interval until finish is called, and then ends the producer's input.
func (r *run) keepSending(interval time.Duration) (finish func()) {
	ctx, finish := context.WithCancel(r.ctx)
	r.sending.Go(func() {
		defer r.producer.In.Close()
		var waiting []string
		var last time.Time
		for tick := time.Tick(interval); ctx.Err() == nil; <-tick {
			waiting = slices.DeleteFunc(waiting, func(value string) bool { return r.producer.Outcome(value) != "" })
			if len(waiting) < int(maxBacklog/interval) || time.Since(last) > slowPace {
				waiting = append(waiting, r.send())
				last = time.Now()
			}
		}
	})
	return finish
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
	for begin := time.Now(); !cond(); <-time.After(25 * time.Millisecond) {
		if time.Since(begin) > limit || r.ctx.Err() != nil {
			return false
		}
	}
	return true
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

// awaitEnd reports whether the producer ends by itself. One that has stalled has had its time.
func (r *run) awaitEnd(stalled bool) bool {
	if stalled {
		return r.producer.Ended()
	}
	return r.awaitProducer(r.timeout, r.producer.Ended)
}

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

// output returns the end of the adapters' standard error, and the brokers' warnings about them.
func (r *run) output() string {
	var shown []string
	for _, text := range []string{r.stderr.String(), r.refusals.String()} {
		lines := slices.Compact(strings.Split(strings.TrimSpace(text), "\n"))
		for _, line := range lines[max(0, len(lines)-outputLines):] {
			shown = append(shown, line[:min(len(line), maxLineBytes)])
		}
	}
	return strings.TrimSpace(strings.Join(shown, "\n"))
}
