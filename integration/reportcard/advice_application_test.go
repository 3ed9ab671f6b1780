package reportcard_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/advice"
	"github.com/minikafka/minikafka/internal/process"
	"github.com/minikafka/minikafka/internal/reportcard"
)

// A duty is work that a config leaves to the application, in the words of its comment.
type duty string

const (
	dropDuplicates         duty = "consumers must drop duplicates"
	sendAgain              duty = "send a record again after an error"
	repeatTransactions     duty = "abort it and repeat it"
	leaveSilentConnections duty = "create a new producer if a send takes too long"
)

var wrapping = strings.NewReplacer("\n//", "", "\n#", "")

// must reports whether the printed config names a duty. The application does nothing that its author was not told.
func (a advised) must(d duty) bool {
	return strings.Contains(wrapping.Replace(advice.Libraries[a.name].Safe.String()), string(d))
}

var orders = []string{"order-001", "order-002", "order-003"}

// placeOrders is the application under test.
func (a advised) placeOrders(t *testing.T, c *minikafka.Cluster, mode string) {
	p := a.start(t, c, mode, a.safeSettings())
	switch {
	case mode == "transact":
		for _, id := range orders[:2] {
			p.send(id)
			err := p.result(id)
			c.Sent(topic, id, err)
			if err != nil {
				return
			}
		}
	case a.must(sendAgain):
		for _, id := range orders {
			for p.send(id); p.result(id) != nil; p.send(id) {
				time.Sleep(time.Second) // the application's backoff
				p.Kill()                // An adapter has only one outcome for each value.
				p = a.start(t, c, mode, a.safeSettings())
			}
			c.Sent(topic, id, nil)
		}
	default:
		p.send(orders[0])
		c.Sent(topic, orders[0], p.result(orders[0]))
		for _, id := range orders[1:] { // In an accident, the third record comes while the second waits for a retry.
			p.send(id)
			await(time.Second, func() bool { return p.Outcome(id) != "" })
		}
		for _, id := range orders[1:] {
			c.Sent(topic, id, p.result(id))
		}
	}
}

// advisedProducer is a running adapter that has only the given settings, and its library's defaults.
type advisedProducer struct {
	*reportcard.Adapter
	t   *testing.T
	log process.Tail
	// mayRepeat is set if a transaction may succeed at a later attempt. Adapters always repeat it.
	mayRepeat bool
}

func (a advised) start(t *testing.T, c *minikafka.Cluster, mode string, settings []string) *advisedProducer {
	p := &advisedProducer{t: t, mayRepeat: a.must(repeatTransactions)}
	env := append(slices.Clone(a.program.env), "SETTINGS="+strings.Join(settings, "\n"))
	var err error
	p.Adapter, err = reportcard.StartAdapter(t.Context(), slices.Concat(a.program.command, []string{mode, c.Bootstrap()}), env, &p.log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

func (p *advisedProducer) send(id string) { fmt.Fprintln(p.In, 0, id) }

// result waits for the outcome of a record, and returns an error unless it was delivered.
func (p *advisedProducer) result(id string) error {
	const patience = 3 * time.Minute // librdkafka leaves a silent connection after one minute.
	if !await(patience, func() bool { return p.outcome(id) != "" || p.Ended() }) {
		p.t.Fatalf("timed out waiting for the outcome of %s:\n%s", id, &p.log)
	}
	switch outcome := p.outcome(id); outcome {
	case "delivered":
		return nil
	case "":
		return fmt.Errorf("the producer has ended: %s", &p.log)
	default:
		return errors.New(outcome)
	}
}

// outcome is that of the adapter, or why it has aborted a transaction that the application would not repeat.
func (p *advisedProducer) outcome(id string) string {
	if _, why, aborted := strings.Cut(p.log.String(), "aborting "+id); aborted && !p.mayRepeat {
		return "aborted:" + why
	}
	return p.Outcome(id)
}
