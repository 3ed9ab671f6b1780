package mini_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// till makes producers with the transactional id "till", whose transactions time out after ten seconds.
type till struct{ audited }

// begin returns a new producer with an open transaction that has these values.
func (c till) begin(clientID string, values ...string) *kgo.Client {
	c.t.Helper()
	producer := client(c.t, c.Cluster, kgo.ClientID(clientID), kgo.TransactionalID("till"), kgo.TransactionTimeout(10*time.Second),
		kgo.DefaultProduceTopic("orders"), kgo.RequestRetries(5), kgo.RequestTimeoutOverhead(time.Minute))
	c.Wait("the end of the transaction before", func() bool { return producer.BeginTransaction() == nil })
	for _, v := range values {
		c.must(nil, producer.ProduceSync(c.t.Context(), kgo.StringRecord(v)).FirstErr())
		franz.AwaitPartitions(c.t, producer, "orders")
	}
	return producer
}

// commit asks for the commit, and checks whether the producer sees a success.
func (c till) commit(producer *kgo.Client, succeeds bool) {
	c.t.Helper()
	if err := producer.EndTransaction(c.t.Context(), kgo.TryCommit); (err == nil) != succeeds {
		c.t.Fatalf("the commit ends with %v", err)
	}
}

func (c till) outlast() { time.Sleep(15 * time.Second) }

// abortCases have what the audit finds, and the reasons in the events of aborts. The first reason is the cause.
var abortCases = map[string]struct {
	run     func(c till)
	want    string
	reasons []string
}{
	"its own abort": {
		run:     func(c till) { c.must(nil, c.begin("first", "a").EndTransaction(c.t.Context(), kgo.TryAbort)) },
		reasons: []string{"its producer requested"},
	},
	"a producer that is gone": {
		run:     func(c till) { c.begin("first", "a"); c.outlast() },
		reasons: []string{"timeout of 10s"},
	},
	"a late commit": {
		run:  func(c till) { p := c.begin("first", "a", "b"); c.outlast(); c.commit(p, false) },
		want: "abandoned a abandoned b", reasons: []string{"timeout of 10s"},
	},
	"a commit that a fault delays": {
		run: func(c till) {
			c.Fault(faults.Fault{APIs: []string{"EndTxn"}, DelayRequest: 15 * time.Second})
			c.commit(c.begin("first", "a"), false)
		},
		want: "abandoned a", reasons: []string{"timeout of 10s"},
	},
	"a commit that never arrives": {
		run: func(c till) {
			c.Fault(faults.Fault{APIs: []string{"EndTxn"}, Effect: faults.CloseBeforeWork, Count: faults.Always})
			c.commit(c.begin("first", "a"), false)
			c.outlast()
		},
		want: "abandoned a", reasons: []string{"timeout of 10s"},
	},
	"a commit whose answer is lost": {
		run: func(c till) {
			lost := c.Fault(faults.Fault{APIs: []string{"EndTxn"}, Effect: faults.LoseAnswer, Count: faults.Always})
			c.commit(c.begin("first", "a"), false)
			lost.Remove()
			c.commit(c.begin("second", "b"), true)
		},
	},
	"sent again in part": {
		run: func(c till) {
			p := c.begin("first", "a", "a", "b")
			c.outlast()
			c.commit(p, false)
			c.commit(c.begin("second", "a", "b"), true)
		},
		want: "abandoned a", reasons: []string{"timeout of 10s"},
	},
	"sent before": {
		run: func(c till) {
			c.commit(c.begin("first", "a"), true)
			p := c.begin("second", "a")
			c.outlast()
			c.commit(p, false)
		},
		want: "abandoned a", reasons: []string{"timeout of 10s"},
	},
	"aborted twice": {
		run: func(c till) {
			for _, clientID := range []string{"first", "second"} {
				p := c.begin(clientID, "a")
				c.outlast()
				c.commit(p, false)
			}
		},
		want: "abandoned a", reasons: []string{"timeout of 10s", "timeout of 10s"},
	},
	"fenced by a producer that sends some again": {
		run: func(c till) {
			zombie, successor := c.begin("first", "a", "b"), c.begin("second", "a")
			c.commit(zombie, false)
			c.commit(successor, true)
		},
		want: "abandoned b", reasons: []string{"fenced"},
	},
}

func TestAuditOfAbortedTransactions(t *testing.T) {
	t.Parallel()
	for name, test := range abortCases {
		for _, version := range []int16{1, 2} {
			t.Run(fmt.Sprint(name, "/version ", version), func(t *testing.T) {
				t.Parallel()
				inBubble(t, func(t *testing.T, cluster *minikafka.Cluster) {
					c := till{audited{cluster, t}}
					test.run(c)
					c.finds(test.want)
					r := c.Audit()
					var aborts []string
					for _, e := range r.Timeline {
						if e.Kind == audit.Aborted {
							aborts = append(aborts, e.Text)
						}
					}
					if len(aborts) != len(test.reasons) || len(aborts) > 0 && !strings.Contains(aborts[0], test.reasons[0]) {
						t.Errorf("the events of aborts are %q, want %q", aborts, test.reasons)
					}
					if len(r.Findings) > 0 && !strings.Contains(r.Findings[0].Cause, test.reasons[0]) {
						t.Errorf("the cause is %q, want %q", r.Findings[0].Cause, test.reasons[0])
					}
				}, minikafka.Brokers(1), minikafka.Config("transaction.state.log.num.partitions", "1"),
					func(o *minikafka.Options) { o.Features = map[string]int16{"transaction.version": version} })
			})
		}
	}
}

// The commit is done, but its producer ends while the answer is on its way, and after its successor has begun.
func TestAuditOfACommitThatASuccessorOvertakes(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, cluster *minikafka.Cluster) {
		c := till{audited{cluster, t}}
		first := c.begin("first", "a")
		c.Fault(faults.Fault{APIs: []string{"EndTxn"}, DelayAnswer: 5 * time.Second})
		go func() { _ = first.EndTransaction(t.Context(), kgo.TryCommit) }()
		time.Sleep(time.Second)
		second := c.begin("second", "b")
		first.Close()
		c.commit(second, true)
		c.outlast()
		if records := c.Records("orders"); len(records) != 2 {
			t.Fatalf("%d records are committed", len(records))
		}
		c.finds("")
	}, minikafka.Brokers(1), minikafka.Config("transaction.state.log.num.partitions", "1"))
}

func TestAuditOfOneTopic(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		for _, sale := range []struct{ clientID, topic, values string }{{"a", "orders", "x"}, {"b", "orders", "x y"}, {"a", "other", "x y z"}} {
			producer := client(t, c, kgo.ClientID(sale.clientID), kgo.DefaultProduceTopic(sale.topic))
			for v := range strings.FieldsSeq(sale.values) {
				audited{c, t}.must(nil, producer.ProduceSync(t.Context(), kgo.StringRecord(v)).FirstErr())
			}
		}
		c.ExpectCount("other", 3)
		numbers := func(r *audit.Report) string {
			said := fmt.Sprintf("%d acknowledged, %d expected", r.Acknowledged, r.Expected)
			for _, p := range r.Producers {
				said += fmt.Sprintf(", %s %d", p.Producer.ClientID, p.Acknowledged)
			}
			return said
		}
		for got, want := range map[string]string{
			numbers(c.Audit()):                "6 acknowledged, 3 expected, a 4, b 2",
			numbers(c.Audit().Only("orders")): "3 acknowledged, 0 expected, b 2, a 1",
			numbers(c.Audit().Only("other")):  "3 acknowledged, 3 expected, a 3",
		} {
			if got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}, minikafka.Brokers(1), minikafka.Topic("other", 1))
}
