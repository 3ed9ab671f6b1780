package clientsuite

import (
	"slices"
	"strconv"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/faults"
)

// stageInFlight sends a record that only reaches the leader, and crashes the leader before
// it can answer.
func stageInFlight(e *Env, c ProducerConfig) <-chan error {
	e.Helper()
	kafka := e.start(minikafka.Brokers(3), minikafka.Topic(Topic, 1), steady())
	p := e.producer(c)
	e.send(p, "before")
	e.waitCopied(1)

	release := kafka.HoldReplication(Topic, 0)
	old := kafka.Leader(Topic, 0)
	done := p.Send("in flight")
	e.waitLogEnd(old, 2)
	old.Crash()
	kafka.WaitLeader(Topic, 0)
	release()
	return done
}

// inFlightIsLost: without retries the record is lost, and the producer gets an error.
func inFlightIsLost(e *Env) {
	done := stageInFlight(e, ProducerConfig{Acks: AcksAll})
	if err := e.result("in flight", done); err == nil {
		e.Errorf("the record was acknowledged, but no running replica has it")
	}
	e.checkLogs("before")
}

// inFlightIsKept: with retries the next leader stores the record, once.
func inFlightIsKept(e *Env) {
	done := stageInFlight(e, ProducerConfig{Acks: AcksAll, Retry: true, Idempotent: e.Client.Has(Idempotence)})
	if err := e.result("in flight", done); err != nil {
		e.Errorf("the record was refused: %v", err)
	}
	e.checkLogs("before", "in flight")
}

// stageLostAnswer sends a record that all replicas store, and crashes the leader before the
// response arrives.
func stageLostAnswer(e *Env, c ProducerConfig) <-chan error {
	e.Helper()
	kafka := e.start(minikafka.Brokers(3), minikafka.Topic(Topic, 1), steady())
	p := e.producer(c)
	e.send(p, "before")

	old := kafka.Leader(Topic, 0)
	kafka.Fault(faults.Fault{APIs: []string{"Produce"}, Topic: Topic, DelayAnswer: time.Hour})
	done := p.Send("unanswered")
	e.waitCopied(2)
	e.pending("unanswered", done)
	old.Crash()
	return done
}

// lostAnswerIsAnError: without retries the producer gets an error although its record is
// stored: it cannot know.
func lostAnswerIsAnError(e *Env) {
	done := stageLostAnswer(e, ProducerConfig{Acks: AcksAll})
	if err := e.result("unanswered", done); err == nil {
		e.Errorf("the record was acknowledged, but the response was lost")
	}
	e.Cluster.WaitLeader(Topic, 0)
	e.checkLogs("before", "unanswered")
}

// lostAnswerIsTwice: with retries but without idempotence the record is stored twice.
func lostAnswerIsTwice(e *Env) {
	done := stageLostAnswer(e, ProducerConfig{Acks: AcksAll, Retry: true})
	if err := e.result("unanswered", done); err != nil {
		e.Errorf("the record was refused: %v", err)
	}
	e.checkLogs("before", "unanswered", "unanswered")
}

// lostAnswerIsOnce: with idempotence the next leader recognises the sequence of the record,
// although the old leader appended it.
func lostAnswerIsOnce(e *Env) {
	done := stageLostAnswer(e, ProducerConfig{Acks: AcksAll, Retry: true, Idempotent: true})
	if err := e.result("unanswered", done); err != nil {
		e.Errorf("the record was refused: %v", err)
	}
	e.checkLogs("before", "unanswered")
	batches := e.batches(e.Cluster.Leader(Topic, 0))
	if slices.ContainsFunc(batches, func(b rawclient.Batch) bool { return b.ProducerID < 0 }) {
		e.Errorf("a batch without a producer id: %+v", batches)
	}
}

// stream: one leader after the other crashes and restarts while a producer sends. With
// idempotence every record is stored once and in order, without it at least once.
func stream(e *Env) {
	const rounds, records = 3, 60
	c := e.start(minikafka.Brokers(3), minikafka.Topic(Topic, 1, minikafka.TopicConfig("min.insync.replicas", "2")))
	p := e.safe()
	var want []string
	var results []<-chan error
	for round := range rounds {
		old := c.WaitLeader(Topic, 0)
		for i := range records {
			value := strconv.Itoa(round*records + i)
			want = append(want, value)
			results = append(results, p.Send(value))
			if i == records/3 {
				old.Crash()
			}
		}
		old.Restart()
		c.WaitISR(Topic, 0)
	}
	for i, done := range results {
		if err := e.result(want[i], done); err != nil {
			e.Fatalf("record %s was refused: %v", want[i], err)
		}
	}
	got := e.values(c.WaitLeader(Topic, 0))
	if e.Client.Has(Idempotence) {
		if !slices.Equal(got, want) {
			e.Errorf("the log has %q, want 0 to %d once each, in order", got, rounds*records-1)
		}
		return
	}
	for _, value := range want {
		if !slices.Contains(got, value) {
			e.Errorf("record %s was acknowledged, but is lost", value)
		}
	}
}
