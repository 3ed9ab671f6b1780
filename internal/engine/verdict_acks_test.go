package engine_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

func TestTheEndOfATestWithAcksZero(t *testing.T) {
	t.Parallel()
	// around returns a step that sends one record before a fault, and another one after it.
	around := func(fault func(stage)) func(stage) {
		return func(c stage) {
			client := newProducer(c, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck()))
			check(c.t, client.ProduceSync(client.Context(), kgo.StringRecord("a pen")).FirstErr())
			c.Records("orders")
			fault(c)
			check(c.t, client.ProduceSync(client.Context(), kgo.StringRecord("a book")).FirstErr())
		}
	}
	refuse := func(c stage) {
		c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "UNKNOWN_TOPIC_OR_PARTITION"})
	}
	type steps = []func(stage)
	for name, test := range map[string]sharingTest{
		"refused":         {steps: steps{around(refuse)}, fails: `Lost: "a book"`},
		"meant":           {steps: steps{around(refuse), acceptingLoss}},
		"without a topic": {steps: steps{around(func(c stage) { c.DeleteTopic("orders") })}},
		"held up":         {steps: steps{around(func(c stage) { c.Leader("orders", 0).Pause() })}},
		"dropped in a crash": {fails: `Lost: "a book"`, steps: steps{func(c stage) {
			var crash *minikafka.Accident
			around(func(c stage) { crash = c.Accident(minikafka.CrashBeforeWrite, "orders", 0) })(c)
			crash.Wait()
		}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test.run(t, newShared(t))
		})
	}
}

func TestAcksZeroToATopicThatWasCreatedAgain(t *testing.T) {
	t.Parallel()
	c := start(t, minikafka.Brokers(3), minikafka.Topic("logs", 1, minikafka.Replicas(0, 0, 1, 2)), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)))
	c.Accept("lost")
	c.DeleteTopic("logs")
	c.CreateTopic("logs", 1, minikafka.Replicas(0, 1, 2, 0))
	c.Broker(1).Crash() // A later leader does not hide the cause.

	// One write has both requests, so the second one is lost when the broker closes the connection.
	var frames []byte
	for _, topic := range []string{"logs", "orders"} {
		q := &kmsg.ProduceRequest{Version: 9, Acks: 0, Topics: []kmsg.ProduceRequestTopic{{
			Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch("a line").Bytes()}},
		}}}
		frames = append(frames, kmsg.NewRequestFormatter().AppendRequest(nil, q, 1)...)
	}
	conn, err := c.Dial("tcp", c.Broker(0).Addr())
	check(t, err)
	defer func() { _ = conn.Close() }()
	_, err = conn.Write(frames)
	check(t, err)

	r := c.Audit()
	if len(r.Lost()) != 2 {
		t.Fatalf("want a loss in each topic:\n%v", r)
	}
	for _, f := range r.Lost() {
		hasCause := strings.Contains(f.Cause, "topic logs was deleted and created again")
		if !hasCause || !strings.Contains(f.Remedy, "Empty the topic") || strings.Contains(f.Remedy, "min.insync.replicas") {
			t.Errorf("%s has the cause %q and the remedy %q", f.Topic, f.Cause, f.Remedy)
		}
	}
}

func TestStopByHandSaysThatAcksOneIsUntested(t *testing.T) {
	t.Parallel()
	const note = "The accident crash-before-replication does."
	withAcksOne := sendingValue("a book")
	withAcksAll := func(c stage) {
		client := newProducer(c)
		check(c.t, client.ProduceSync(client.Context(), kgo.StringRecord("a book")).FirstErr())
	}
	crash := func(c stage) { c.Leader("orders", 0).Crash() }
	isInAudit := func(c stage) {
		if r := c.Audit(); !strings.Contains(r.String(), note) {
			c.t.Fatalf("the audit lacks the note:\n%v", r)
		}
	}
	crashAbruptly := func(c stage) {
		c.Records("orders")
		leader, err := engine.Abrupt(c.Unchecked()).Leader("orders", 0)
		check(c.t, err)
		check(c.t, leader.Crash())
		check(c.t, leader.Restart())
	}
	type steps = []func(stage)
	for name, tests := range map[string][]sharingTest{
		"a crash":         {{steps: steps{withAcksOne, crash, isInAudit}, logs: note}, {}},
		"a strict test":   {{steps: steps{withAcksOne, crash}, option: minikafka.RequireNoLoss(), logs: note, omits: "acknowledged"}},
		"acks=all":        {{steps: steps{withAcksAll, crash}}},
		"a follower":      {{steps: steps{withAcksOne, func(c stage) { c.Followers("orders", 0)[0].Crash() }}}},
		"an abrupt crash": {{steps: steps{withAcksOne, crashAbruptly}}},
		"a loss":          {{steps: steps{acceptingLoss, losing("a pen"), withAcksOne, crash}}},
		"an earlier test": {{steps: steps{withAcksOne}}, {steps: steps{crash}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shared := newShared(t)
			for _, test := range tests {
				test.run(t, shared)
			}
		})
	}
}
