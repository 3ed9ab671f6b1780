package advice_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/command/reportcard"
)

// A duty is work that a config leaves to the application, in the words of its comment.
type duty string

const (
	dropDuplicates          duty = "consumers must drop duplicates"
	sendAgain               duty = "send a record again after an error"
	repeatTransactions      duty = "abort it, and repeat it"
	repeatCalls             duty = "call it again"
	restartTransactions     duty = "repeat it with a new producer"
	replaceProducer         duty = "After a send has failed, create a new producer"
	replaceAfterTransaction duty = "After a transaction has failed, create a new producer"
	limitTransactions       duty = "give it a time limit"
	leaveSilentConnections  duty = "create a new producer if a send takes too long"
	keepToOnePartition      duty = "give it records of only one partition"
	giveKeys                duty = "Give each record a key"
)

var wrapping = strings.NewReplacer("\n//", "", "\n#", "")

// must reports whether the printed config names a duty. The application does nothing that its author was not told.
func (a advised) must(d duty) bool {
	return strings.Contains(wrapping.Replace(advice.Libraries[a.Name].Safe.String()), string(d))
}

var orders = []string{"order-001", "order-002", "order-003"}

// placeOrders is the application under test. It passes all results to Sent.
func (a advised) placeOrders(t *testing.T, c *minikafka.Cluster, mode string) {
	switch {
	case mode == "transact":
		_ = a.sendInTurn(t, c, mode, orders[:2], a.must(restartTransactions))
	case a.must(sendAgain):
		_ = a.sendInTurn(t, c, mode, orders, true)
	default:
		a.start(t, c, mode, a.safeSettings()).sendOverlapping(c, orders)
	}
}

// sendInTurn awaits each record before the next one. After an error it returns that, or else tries again with a new producer.
func (a advised) sendInTurn(t *testing.T, c *minikafka.Cluster, mode string, ids []string, triesAgain bool) error {
	p := a.start(t, c, mode, a.safeSettings())
	for len(ids) > 0 {
		p.send(ids[0])
		err := os.ErrDeadlineExceeded
		if !a.must(limitTransactions) || p.awaitOutcome(ids[0], libraries.Patience) {
			err = p.result(ids[0])
		}
		c.Sent(topic, ids[0], err)
		if err == nil {
			ids = ids[1:]
			continue
		}
		p.Kill()
		const backoff = 3 * time.Second
		if !triesAgain || !notify.Sleep(t.Context(), backoff) {
			return err
		}
		p = a.start(t, c, mode, a.safeSettings())
	}
	return nil
}

// sendOverlapping awaits only the first record. Each later one may come while others wait for a retry.
func (p *advisedProducer) sendOverlapping(c *minikafka.Cluster, ids []string) {
	p.send(ids[0])
	c.Sent(topic, ids[0], p.result(ids[0]))
	for _, id := range ids[1:] {
		p.send(id)
		libraries.Await(time.Second, func() bool { return p.Outcome(id) != "" })
	}
	for _, id := range ids[1:] {
		c.Sent(topic, id, p.result(id))
	}
}

// advisedProducer is a running adapter that has only the given settings, and its library's defaults.
type advisedProducer struct {
	*reportcard.Adapter
	t   *testing.T
	log process.Tail
	// mayRepeat is set if a transaction may succeed at a later attempt. Adapters always repeat it.
	mayRepeat bool
	// mayCallAgain is the same for a call that has timed out, such as a commit.
	mayCallAgain bool
}

func (a advised) start(t *testing.T, c *minikafka.Cluster, mode string, settings []string) *advisedProducer {
	p := &advisedProducer{t: t, mayRepeat: a.must(repeatTransactions), mayCallAgain: a.must(repeatCalls)}
	env := append(slices.Clone(a.program.Env), "SETTINGS="+strings.Join(settings, "\n"))
	var err error
	p.Adapter, err = reportcard.StartAdapter(t.Context(), slices.Concat(a.program.Command, []string{mode, c.Bootstrap()}), env, &p.log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

func (p *advisedProducer) send(id string) { fmt.Fprintln(p.In, 0, id) }

func (p *advisedProducer) awaitOutcome(id string, limit time.Duration) (inTime bool) {
	return libraries.Await(limit, func() bool { return p.outcome(id) != "" || p.Ended() })
}

// result waits for the outcome of a record, and returns an error unless it was delivered.
func (p *advisedProducer) result(id string) error {
	const patience = 3 * time.Minute // librdkafka leaves a silent connection after one minute.
	if !p.awaitOutcome(id, patience) {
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

// outcome is that of the adapter, or why it has repeated something that the application would not repeat.
func (p *advisedProducer) outcome(id string) string {
	if _, why, aborted := strings.Cut(p.log.String(), "aborting "+id); aborted && !p.mayRepeat {
		return "aborted:" + why
	}
	if _, why, called := strings.Cut(p.log.String(), "calling again after"); called && !p.mayCallAgain {
		return "timed out:" + why
	}
	return p.Outcome(id)
}
