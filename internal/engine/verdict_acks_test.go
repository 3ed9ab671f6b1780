package engine_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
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
