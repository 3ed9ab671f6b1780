package reportcard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Ability is something that only some clients have.
type Ability string

// The abilities that rows need.
const (
	Consumer      Ability = "consumer"
	Groups        Ability = "consumer group"
	Transactions  Ability = "transactions"
	ReadCommitted Ability = "consumer with read_committed"
)

// trialRecords is the number of records with which a mode is tried.
const trialRecords = 12

var errTrial = errors.New("the adapter fails even without faults")

// traits are what the trial finds out about a client.
type traits struct {
	lacks []Ability
	// unsafe is [Card.Unsafe].
	unsafe []string
	// closes is set if the consumer shuts down at the end of its input. It need not.
	closes bool
}

// trial tries the modes of an adapter without faults.
type trial struct {
	*run // of the current mode
	// limit is how long each step may take.
	limit time.Duration
	traits
}

// try tries the modes that the rows need, each on a fresh cluster. A mistake in the adapter is an errTrial.
func try(ctx context.Context, o Options, chosen []row) (_ traits, err error) {
	t := &trial{limit: cmp.Or(o.Timeout, starting)}
	steps := []struct {
		mode   string
		needed func(row) bool
		try    func() error
	}{
		{modeProduce, func(w row) bool { return !w.writes }, t.tryProducer},
		{modeConsume, func(w row) bool { return !w.deletes }, t.tryConsumer},
		{modeTransact, func(w row) bool { return w.needs == Transactions }, t.tryTransactions},
	}
	for _, step := range steps {
		if !slices.ContainsFunc(chosen, step.needed) {
			continue
		}
		o.Progress("Trying the adapter without faults: " + step.mode)
		if t.run, err = newRun(ctx, o, row{}); err != nil {
			return traits{}, err
		}
		began := time.Now()
		mistake := step.try()
		switch err := t.end(); {
		case err != nil, errors.Is(mistake, ErrCannotStart):
			return traits{}, cmp.Or(err, mistake)
		case mistake != nil:
			details := lastOutput(t.output()) + listErrors(t.observer.observation().lastErrors)
			return traits{}, fmt.Errorf("%w: with the arguments %q, %w%s", errTrial, step.mode+" BOOTSTRAP", mistake, details)
		}
		if step.mode == modeProduce { // Now it is known how fast the adapter starts.
			t.limit = cmp.Or(o.Timeout, 15*time.Second+3*time.Since(began))
		}
	}
	return t.traits, nil
}

func (t *trial) tryProducer() error {
	if err := inOrder(func() error { return t.sendAll(modeProduce) }, t.checkSent); err != nil {
		if t.producer != nil && t.producer.hasSaidStarted() {
			return advice.Add(err, `It has printed "started", as an adapter for test-producer does. If it is one, run minikafka test-producer instead.`)
		}
		return err
	}
	t.unsafe = unsafeSettings(t.Audit())
	// The rows also need outcomes while the input is still open.
	if err := t.produce(modeProduce); err != nil {
		return err
	}
	t.keepSending(slowPace)
	if !t.awaitProducer(t.limit, func() bool { return t.everyPartition(trialRecords, line.delivered) }) {
		return advice.Add(errors.New("it reports records only at the end of its input"),
			"Send each line as it comes, and let the client report its outcome.",
			"Flush standard output after each line.")
	}
	return nil
}

// sendAll gives a producer its whole input at once, and waits for its end.
func (t *trial) sendAll(mode string) error {
	if err := t.produce(mode); err != nil {
		return err
	}
	for range trialRecords {
		t.send()
	}
	_ = t.producer.In.Close() // The adapter may have ended.
	t.awaitProducer(t.limit, t.producer.Ended)
	return nil
}

// checkSent explains the first mistake of a producer that has had its input.
func (t *trial) checkSent() error {
	ended, records := t.producer.Ended(), t.records()
	stored, err := t.Records(topic)
	if err != nil {
		return err
	}
	failed := slices.IndexFunc(records, record.failed)
	missing := slices.IndexFunc(records, record.missing)
	switch {
	case max(failed, missing) >= 0 && t.refusals.String() != "":
		return errors.New("it has not delivered all records, and the brokers have refused its requests. The last lines below say why")
	case failed >= 0:
		return advice.Add(fmt.Errorf("it reports %q for record %d", records[failed].outcome, failed),
			"Check that it sends to the topic "+topic+", and takes the brokers from its last argument.")
	case ended && !exitedWell(t.producer):
		return fmt.Errorf("it has %v", t.producer.exit())
	case missing >= 0:
		return advice.Add(
			fmt.Errorf("it has stored %d of %d records in the topic %s, and has not printed \"%d delivered\" for the input line \"%d %[4]d\" (%[6]s)",
				len(stored), trialRecords, topic, missing, missing%partitions, t.describe(t.producer)),
			"Send to that topic, and print that line when the record is acknowledged.",
			"Wait for all records before you exit.")
	case !ended:
		return advice.Add(fmt.Errorf("it was still running %v after the end of its input", t.limit), "Close the client and exit when the input ends.")
	}
	v := verdict{records: records, stored: stored, audit: t.Audit()}
	v.judgeReports()
	if v.judgeLog(); len(v.words) > 0 {
		return fmt.Errorf("the result for its %d records is %q. %s", trialRecords, v.words[0], v.causes[0])
	}
	return nil
}

func exitedWell(a *Adapter) bool { return a.Ended() && a.process.Wait() == 0 }

// describe says what an adapter has done instead of its work.
func (t *trial) describe(a *Adapter) string {
	state := fmt.Sprintf("it is still running after the --timeout of %v", t.limit.Round(time.Second))
	if a.Ended() {
		state = fmt.Sprintf("it has %v", a.exit())
	}
	if first := a.firstLine(); first != "" {
		return fmt.Sprintf("%s, and its first line is %q", state, first)
	}
	return state + ", and has printed nothing to standard output"
}

func (t *trial) tryTransactions() error {
	if err := t.sendAll(modeTransact); err != nil {
		return err
	}
	used, err := t.Transactions()
	switch {
	case err != nil:
		return err
	case len(used) == 0 && exitedWell(t.producer) && !slices.ContainsFunc(t.records(), record.failed):
		t.lacks = append(t.lacks, Transactions)
		return nil
	case len(used) == 0:
		return advice.Add(fmt.Errorf("it has not used a transactional id (%s)", t.describe(t.producer)), "If the client has no transactions, exit with 0 at once.")
	case used[0].ID != transactionalID:
		return fmt.Errorf("it uses the transactional id %q instead of %q", used[0].ID, transactionalID)
	}
	return t.checkSent()
}

func (t *trial) tryConsumer() error {
	if err := t.writeEverywhere(trialRecords); err != nil {
		return err
	}
	stored, err := t.Records(topic)
	if err != nil {
		return err
	}
	reads, err := t.Fault(faults.Fault{APIs: []string{"Fetch", "ListOffsets", "FindCoordinator"}, Effect: faults.Observe})
	if err := cmp.Or(err, t.consume()); err != nil {
		return err
	}
	consumer := t.consumers[0]
	t.awaitConsumers(t.limit, stored)
	unread, state := t.unread(stored), t.describe(consumer)
	switch {
	case unread == 0:
		return t.checkConsumer()
	case reads.Hits() > 0:
		return advice.Add(fmt.Errorf("it has printed %d of the values 0 to %d (%s)", trialRecords-unread, trialRecords-1, state),
			"Read all partitions of "+topic+" from the earliest offset until the input ends.",
			"Print each value alone on a line, and flush standard output.")
	}
	_ = consumer.In.Close() // An adapter that ignores its mode waits for records to send.
	if !t.await(t.limit, consumer.Ended) || !exitedWell(consumer) || reads.Hits() > 0 {
		return advice.Add(fmt.Errorf("it has not tried to read (%s)", state), "If the client has no consumer, exit with 0 at once.")
	}
	t.lacks = append(t.lacks, Consumer, Groups)
	return nil
}

// checkConsumer looks at a consumer that has printed all values. The rows judge their order and their number.
func (t *trial) checkConsumer() error {
	observed := t.observer.observation()
	if n := len(observed.fetches); n < trialRecords {
		return advice.Add(fmt.Errorf("it has printed the values 0 to %d, but has fetched only %d of them", trialRecords-1, n),
			"Print what the client reads from "+topic+".")
	}
	if !observed.readsCommitted {
		t.lacks = append(t.lacks, ReadCommitted)
	}
	if err := t.checkGroup(); err != nil {
		return err
	}
	// An adapter need not expect the end of its input, so an ordinary error there is no crash of its client.
	t.closeConsumers()
	e := t.consumers[0].exit()
	t.closes = e.ended && (e.code == 0 || e.code > bySignal)
	return nil
}

// checkGroup finds out whether the consumer is a member of the group.
func (t *trial) checkGroup() error {
	groups, err := t.Groups()
	groups = slices.DeleteFunc(groups, func(g cluster.GroupState) bool { return len(g.Members) == 0 })
	switch {
	case err != nil:
		return err
	case len(groups) == 0:
		t.lacks = append(t.lacks, Groups)
	case groups[0].ID != group:
		return fmt.Errorf("it joins the group %q instead of %q", groups[0].ID, group)
	}
	return nil
}
