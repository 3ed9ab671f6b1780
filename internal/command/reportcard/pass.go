package reportcard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// tries is how often a row is run if it meets a defect of Kafka.
	tries = 3
	// closing is how long the card waits to see how a consumer exits at the end of its input.
	closing = 3 * time.Second
)

// errKafkaDefect ends a run whose failure is not the client's fault.
var errKafkaDefect = errors.New("an empty partition refused a batch, stored a later one, and then refused the first one with " +
	"OUT_OF_ORDER_SEQUENCE_NUMBER. That is Kafka's defect KAFKA-15591, which minikafka has too")

// run returns what came of a row.
func (w row) run(ctx context.Context, o Options, client traits) Result {
	if why := w.skips(o, client); why != "" {
		return notRun(Skipped, why)
	}
	o.Timeout = cmp.Or(o.Timeout, w.timeout)
	if w.upgrades {
		o.KafkaVersion = upgradeFrom(o.KafkaVersion)
	}
	result, err := w.runOnce(ctx, o, client)
	for try := 1; try < tries && errors.Is(err, errKafkaDefect); try++ {
		result, err = w.runOnce(ctx, o, client)
	}
	switch {
	case ctx.Err() != nil:
		return notRun(Undecided, "The command was interrupted.")
	case errors.Is(err, cluster.ErrUnsupported):
		return notRun(Skipped, err.Error())
	case errors.Is(err, errKafkaDefect):
		return notRun(Skipped, fmt.Sprintf("In each of %d runs, %v.", tries, err))
	case err != nil:
		undecided := notRun(Undecided, fmt.Sprintf("The row could not be run: %v.", err))
		undecided.Output, undecided.BrokerErrors = result.Output, result.BrokerErrors
		return undecided
	case result.Outcome != OK || w.second == nil:
		return result
	}
	second := w.second.run(ctx, o, client)
	if second.Outcome == OK {
		second.Recovery = max(second.Recovery, result.Recovery)
		second.ConsumerRecovery = max(second.ConsumerRecovery, result.ConsumerRecovery)
	} else {
		second.Cause += "\nThis was in the second run."
	}
	return second
}

// skips returns why the row does not apply, or "".
func (w row) skips(o Options, client traits) string {
	switch version, _ := release.Find(o.KafkaVersion); { // Grade has checked the version.
	case w.writes && slices.Contains(client.lacks, Consumer):
		return "The adapter has no consumer."
	case slices.Contains(client.lacks, w.needs):
		return fmt.Sprintf("The adapter has no %s.", w.needs)
	case w.truncates && version.Newest(kmsg.OffsetForLeaderEpoch) < 3:
		return "Before Kafka 2.3, an ordinary consumer may not ask where a log was truncated."
	}
	return ""
}

// runOnce starts a cluster and the adapter, and lets the failover happen. Even with an error, the result has the adapter's output.
func (w row) runOnce(ctx context.Context, o Options, client traits) (Result, error) {
	r, err := newRun(ctx, o, w)
	if err != nil {
		return Result{}, err
	}
	result, err := r.pass(w, client)
	err = cmp.Or(r.end(), err)
	if result.Outcome != OK {
		result.Output, result.BrokerErrors = r.output(), r.observer.observation().lastErrors
	}
	return result, err
}

// pass takes the client through a failover.
func (r *run) pass(w row, client traits) (Result, error) {
	if w.before != nil {
		if err := w.before(r); err != nil {
			return Result{}, err
		}
	}
	v := &verdict{row: w, timeout: r.timeout}
	consumes := !w.deletes && !slices.Contains(client.lacks, Consumer)
	var err error
	if w.writes {
		err = r.writeThrough(v)
	} else {
		err = r.produceThrough(v, consumes, !slices.Contains(client.lacks, Groups))
	}
	v.stalled = errors.Is(err, errStalled)
	if err != nil && !v.stalled {
		return r.blameExit(v, err)
	}
	if !w.writes {
		r.endProducer(v)
	}
	if v.stored, err = r.Records(topic); err != nil {
		return Result{}, err
	}
	if consumes {
		r.endConsumers(v, client.closes)
	}
	v.excused, v.aborted = r.excused, r.aborted
	v.audit, v.observed = r.Audit(), r.observer.observation()
	result := v.result()
	if v.observed.overtaken && result.Outcome == Failed && !slices.ContainsFunc(result.Problems, Problem.isCrash) {
		return result, errKafkaDefect
	}
	return result, nil
}

// blameExit fails a row that could not continue, if an adapter has exited. Otherwise it returns the error.
func (r *run) blameExit(v *verdict, err error) (Result, error) {
	if r.producer != nil && r.producer.Ended() {
		v.producer, v.records = r.producer.exit(), r.records()
		v.stalled = true
		v.judgeProducer()
	}
	v.consumers = r.consumptions()
	v.judgeConsumerExits(true)
	if len(v.problems) == 0 {
		return Result{}, err
	}
	return v.summary(), nil
}

// produceThrough lets the failover happen while the producer gets records, and waits for its recovery, and for that
// of the group if the consumer joins one.
func (r *run) produceThrough(v *verdict, consumes, joins bool) error {
	mode, pace := modeProduce, 5*time.Millisecond
	if v.row.needs == Transactions {
		mode, pace = modeTransact, 50*time.Millisecond
	}
	if err := r.produce(mode); err != nil {
		return err
	}
	if consumes {
		if err := r.consume(); err != nil {
			return err
		}
	}
	r.keepSending(pace)
	if !r.awaitProducer(max(starting, r.timeout), func() bool { return r.everyPartition(warmUp, line.delivered) }) {
		return errors.New("the producer did not deliver its records before the failover began")
	}
	if err := inOrder(r.awaitFirstReading, r.moment); err != nil {
		return err
	}
	v.began = time.Now()
	err := v.row.happens(r)
	v.repaired = r.sent()
	if err != nil {
		return err
	}
	err = inOrder(r.moment, func() error { return r.awaitRecovery(v.row) })
	if err == nil && consumes && joins {
		return r.awaitGroup(v)
	}
	return err
}

// writeThrough lets a failover happen in which the card writes the records. The consumer can read the last ones only at its end.
func (r *run) writeThrough(v *verdict) error {
	first := func() error { return r.writeEverywhere(warmUp) }
	err := inOrder(first, r.consume, r.awaitFirstReading, r.moment, func() error { return v.row.happens(r) })
	v.began = time.Now()
	return err
}

// awaitFirstReading waits until a consumer, if there is one, has read what is stored before the failover.
func (r *run) awaitFirstReading() error {
	first, err := r.Records(topic)
	if err == nil && len(r.consumers) > 0 && !r.awaitConsumers(max(starting, r.timeout), first) {
		return errors.New("the consumer did not read the records before the failover began")
	}
	return err
}

// endProducer ends the producer's input, and notes how it exits. One that has stalled has had its time.
func (r *run) endProducer(v *verdict) {
	r.endInput()
	if !v.stalled {
		r.awaitProducer(r.timeout, r.producer.Ended)
	}
	v.producer = r.producer.exit()
	r.producer.Kill()
	r.sending.Wait()
	v.records = r.records()
}

// endConsumers waits until the consumers have read the log, and notes what they have done. With closes, they exit at the end of
// their input, and may crash then.
func (r *run) endConsumers(v *verdict, closes bool) {
	if !r.awaitConsumers(r.timeout-v.idle, v.stored) {
		v.consumerState = r.describeConsumers()
	} else if closes {
		r.closeConsumers()
	}
	v.consumers = r.consumptions()
}

// closeConsumers ends the input of the consumers, and gives them a little time to exit.
func (r *run) closeConsumers() {
	for _, c := range r.consumers {
		_ = c.In.Close() // The adapter may have ended.
	}
	r.await(closing, func() bool { return !slices.ContainsFunc(r.consumers, (*Adapter).running) })
}
