package mini_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/audit"
)

// A few requests are enough for the tests of this file, because CI compares each report with that of a ledger with tiny bounds.
func TestLedgerHasATwinOnlyOnRequest(t *testing.T) {
	for value, want := range map[string]bool{"": false, "0": false, "1": true} {
		t.Setenv("MINIKAFKA_AUDIT_TWIN", value)
		ledger := engine.Of(minikafka.Start(t).Unchecked()).Ledger
		if got := !reflect.ValueOf(ledger).Elem().FieldByName("twin").IsNil(); got != want {
			t.Errorf("with MINIKAFKA_AUDIT_TWIN=%q, the ledger has a twin: %v, want %v", value, got, want)
		}
	}
}

// loseCommitMarker commits the records a and b. An unclean election loses the marker, and the next transaction aborts them.
func (m meddler) loseCommitMarker() {
	m.begin()
	m.succeed(0, m.payment(0, "a"))
	m.succeed(0, m.payment(1, "b"))
	m.Broker(1).Shutdown()
	m.end(true)
	m.Broker(0).Shutdown()
	m.Broker(1).Restart()
	m.Elect("orders", 0, true)
	m.begin()
	m.end(false)
}

func TestLostMarkerStaysAFinding(t *testing.T) {
	for name, then := range map[string]func(m meddler){
		"more transactions": func(m meddler) {
			for sequence := range int32(100) {
				m.begin()
				m.succeed(1, m.payment(2+sequence, fmt.Sprint(sequence)))
				m.end(true)
			}
		},
		"the records are deleted": func(m meddler) {
			m.succeed(1, &kmsg.DeleteRecordsRequest{Version: 1, TimeoutMillis: 1000, Topics: []kmsg.DeleteRecordsRequestTopic{{
				Topic: "orders", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 3}},
			}}})
		},
		"the topic is deleted":        func(m meddler) { m.DeleteTopic("orders") },
		"the partition has no leader": func(m meddler) { m.Broker(1).Shutdown() },
	} {
		for _, seenBefore := range []bool{true, false} {
			t.Run(fmt.Sprint(name, "/seen before=", seenBefore), func(t *testing.T) {
				meddle(t, func(m meddler) {
					m.loseCommitMarker()
					if seenBefore {
						m.reports("lost a lost b", "after an unclean election")
					}
					then(m)
					r := m.Audit()
					admitted := !seenBefore && slices.Contains(r.Unjudged, "older records of orders")
					if r.Count(audit.Lost) != 2 && !admitted {
						m.t.Errorf("want 2 lost records:\n%v", r)
					}
				})
			})
		}
	}
}

// The first copy of a record is only on broker 0, and its retry only on broker 1. Then broker 0 leads again.
func TestFirstCopyReturns(t *testing.T) {
	meddle(t, func(m meddler) {
		q := keyedOrder(m.producer, "k", "a book")
		m.crashWhileWriting(q)
		m.Broker(1).Restart()
		m.Elect("orders", 0, true)
		m.succeed(1, q)
		m.CreateTopic("bills", 1, minikafka.Replicas(0, 2))
		for range 3 {
			m.Produce("bills", 0, minikafka.Values("a bill")...)
		}
		m.Broker(1).Shutdown()
		m.Broker(0).Restart()
		m.Elect("orders", 0, true)
		if got := minikafka.Strings(m.Records("orders")); !slices.Equal(got, []string{"a book"}) {
			m.t.Fatalf("the records are %q", got)
		}
		m.finds("")
	}, minikafka.Config("log.flush.interval.messages", "1"))
}
