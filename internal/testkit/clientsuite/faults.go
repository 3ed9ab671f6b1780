package clientsuite

import (
	"slices"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/faults"
)

// loseFirst loses the response to a Produce request, and returns the records in the log after
// the producer's retries.
func loseFirst(e *Env, idempotent bool) []string {
	e.Helper()
	c := e.start(minikafka.Brokers(3), minikafka.Topic(Topic, 1))
	p := e.producer(ProducerConfig{Acks: AcksAll, Retry: true, Idempotent: idempotent})
	e.send(p, "before")
	h := c.Fault(faults.Fault{APIs: []string{"Produce"}, Topic: Topic, Effect: faults.LoseAnswer})
	e.send(p, "unanswered")
	e.send(p, "after")
	if h.Hits() != 1 {
		e.Errorf("the fault affected %d requests, want 1", h.Hits())
	}
	return e.values(c.Leader(Topic, 0))
}

// faultLosesAnswer: the connection closes instead of the response, so the producer sends the
// record again and it is stored twice.
func faultLosesAnswer(e *Env) {
	want := []string{"before", "unanswered", "unanswered", "after"}
	if got := loseFirst(e, false); !slices.Equal(got, want) {
		e.Errorf("the log has %q, want %q", got, want)
	}
}

// faultLosesAnswerOnce: with idempotence the record is stored once.
func faultLosesAnswerOnce(e *Env) {
	want := []string{"before", "unanswered", "after"}
	if got := loseFirst(e, true); !slices.Equal(got, want) {
		e.Errorf("the log has %q, want %q", got, want)
	}
}

// refuseFirst refuses the first of two Produce requests after the second could be sent, and
// returns the records in the log after the producer's retries.
func refuseFirst(e *Env, c ProducerConfig) []string {
	e.Helper()
	kafka := e.start(minikafka.Brokers(3), minikafka.Topic(Topic, 1))
	p := e.producer(c)
	e.send(p, "before") // some clients send a single request until one has succeeded
	h := kafka.Fault(faults.Fault{
		APIs: []string{"Produce"}, Topic: Topic, Error: "NOT_ENOUGH_REPLICAS", DelayRequest: 2 * time.Second,
	})
	first := p.Send("first")
	h.Wait(1)
	time.Sleep(time.Second)
	second := p.Send("second")
	for value, done := range map[string]<-chan error{"first": first, "second": second} {
		if err := e.result(value, done); err != nil {
			e.Fatalf("record %q was refused: %v", value, err)
		}
	}
	return e.values(kafka.Leader(Topic, 0))
}

// refusedFirstIsReordered: with several requests in flight and no idempotence the second
// record is stored first. A client may also send it twice.
func refusedFirstIsReordered(e *Env) {
	got := refuseFirst(e, ProducerConfig{Acks: AcksAll, Retry: true, InFlight: 5})
	if first, second := slices.Index(got, "first"), slices.Index(got, "second"); first < 0 || second < 0 || first < second {
		e.Errorf("the log has %q, want the second before the first", got)
	}
}

// refusedFirstIsFirst: one request in flight, or idempotence, keeps the order.
func refusedFirstIsFirst(e *Env) {
	want := []string{"before", "first", "second"}
	if got := refuseFirst(e, ProducerConfig{Acks: AcksAll, Retry: true, Idempotent: e.Client.Has(Idempotence)}); !slices.Equal(got, want) {
		e.Errorf("the log has %q, want %q", got, want)
	}
}
