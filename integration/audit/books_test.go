package audit_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// producerSettings are read by the programs from their environment. ACKS turns idempotence off.
var producerSettings = []struct {
	name string
	env  []string
}{
	{"safe", nil},
	{"acks=1", []string{"ACKS=1", "RETRIES=1000"}},
	{"no idempotence", []string{"ACKS=-1", "RETRIES=1000"}},
	{"no retries", []string{"ACKS=1", "RETRIES=0"}},
	{"acks=0", []string{"ACKS=0", "RETRIES=1000"}},
}

// TestBooks lets each client produce in chaos, with timeouts that fire. The audit must name the same records as the
// books: what follows from the client's own reports and from the log. The seed chooses each client's settings, and
// whether it is behind a proxy; ten seeds in a row have all pairs.
func TestBooks(t *testing.T) {
	t.Parallel()
	golang, seeds := libraries.BuildGolang(t), seed.Several(t, 1)
	sum := newTotals()
	t.Cleanup(func() { t.Log(sum) })
	for i, c := range libraries.All {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			installed := c.Program(t, golang)
			for _, s := range seeds {
				turn := s + uint64(i)
				settings := producerSettings[turn%uint64(len(producerSettings))]
				proxied := turn%2 == 1
				p := installed
				p.Env = slices.Concat(p.Env, settings.env, []string{"TIMEOUT_MS=400"})
				t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d,%s,proxy=%v", s, settings.name, proxied), func(t *testing.T) {
					t.Parallel()
					b := &books{client: c.Name, noAcks: settings.name == "acks=0", proxied: proxied, seen: newRequests()}
					b.keep(t, p, turn)
					b.compare(t, sum)
				})
			}
		})
	}
}

// books are what one run knows without the audit, and the audit's reports.
type books struct {
	client  string
	noAcks  bool
	proxied bool
	sent    int
	truth   map[audit.Kind][]string // the values of records, by what has happened to them
	stored  []cluster.Record
	seen    *requests
	log     clientLog

	plain, expected *audit.Report // without Expect, and with it
}

// keep lets the program produce in chaos.
func (b *books) keep(t *testing.T, p libraries.Program, seed uint64) {
	r := &run{t: t, Cluster: minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(topic, partitions),
		minikafka.Config("min.insync.replicas", "2"), minikafka.WaitTimeout(libraries.Starting))}
	r.Fault(faults.Fault{APIs: []string{"Produce"}, Count: faults.Always, Handle: b.seen.handle})
	p.Stderr = &b.log
	front := r.Cluster
	if b.proxied {
		front = minikafka.Connect(t, r.Addrs()...)
	}
	r.Accept("lost")
	front.Accept("lost", "duplicated", "extra")       // The books are compared with the audit.
	for try := 0; len(r.Records(topic)) == 0; try++ { // with such timeouts, a client may fail to start on a busy machine
		if try == 5 {
			t.Fatal("the producer has stored nothing")
		}
		r.producer = start(t, p, "produce", front.Bootstrap())
		for !libraries.Await(time.Second, func() bool { return r.producer.Ended() || len(r.Records(topic)) > 0 }) && r.sent < 200 {
			r.send()
		}
	}
	finish := r.keepSending(10 * time.Millisecond)
	r.Chaos(seed, cluster.ChaosOptions{For: 4 * time.Second, Every: 500 * time.Millisecond, Lasting: time.Second, AtOnce: 2, Kinds: []cluster.Mishap{
		cluster.MishapPause, cluster.MishapPause, cluster.MishapCrash, cluster.MishapIsolate, cluster.MishapReset, cluster.MishapLostAnswers,
	}})()
	r.WaitHealthy()
	finish()
	libraries.Await(5*time.Second, r.producer.Ended) // some get stuck: see the report card
	r.producer.Kill()
	r.Audit()                         // waits for the last requests
	for settled := false; !settled; { // On a busy machine, brokers can store the last requests during the audit.
		r.Wait("what is stored to be replicated", r.replicated)
		b.stored = r.Records(topic)
		b.plain = front.Audit()
		inProgress := slices.ContainsFunc(r.Audit().Unjudged, func(what string) bool { return strings.HasPrefix(what, "requests in progress") })
		settled = !inProgress && r.replicated() && len(r.Records(topic)) == len(b.stored)
	}
	b.sent = r.sent
	b.truth = r.truth(b.stored)
	for i := range r.sent {
		front.Expect(topic, minikafka.Values(strconv.Itoa(i))...)
	}
	b.expected = front.Audit()
	b.compareSent(t, r, front)
}

// replicated reports whether consumers can read all that is stored.
func (r *run) replicated() bool {
	return !slices.ContainsFunc(r.Status().Partitions, func(p cluster.PartitionState) bool {
		return p.Leader < 0 || p.HighWatermark < p.Log(p.Leader).LogEnd
	})
}

// truth finds out what has happened to each record, without the audit.
func (r *run) truth(records []cluster.Record) map[audit.Kind][]string {
	truth, copies, newest := map[audit.Kind][]string{}, map[string]int{}, map[int32]int{}
	note := func(kind audit.Kind, value string, is bool) {
		if is {
			truth[kind] = append(truth[kind], value)
		}
	}
	for _, record := range records {
		value := string(record.Value)
		n, _ := strconv.Atoi(value)
		copies[value]++
		note(audit.Reordered, value, copies[value] == 1 && n < newest[record.Partition])
		note(audit.Duplicated, value, copies[value] == 2)
		note(audit.Extra, value, copies[value] > 1)
		newest[record.Partition] = max(newest[record.Partition], n)
	}
	for i := range r.sent {
		value := strconv.Itoa(i)
		outcome := r.producer.Outcome(value)
		delivered, stored := outcome == "delivered", copies[value] > 0
		note(audit.Missing, value, !stored)
		note(audit.Lost, value, !stored && delivered)
		note(audit.Abandoned, value, !stored && !delivered)
		note(audit.UnknownStored, value, stored && !delivered)
	}
	return truth
}

// report returns the report that can have findings of a kind.
func (b *books) report(kind audit.Kind) *audit.Report {
	if kind == audit.Missing || kind == audit.Extra {
		return b.expected
	}
	return b.plain
}

// named returns the values of the records that the audit has found to be of a kind.
func (b *books) named(kind audit.Kind) []string { return valuesOf(b.report(kind), kind) }

func valuesOf(report *audit.Report, kind audit.Kind) (values []string) {
	for _, f := range report.Find(kind) {
		for _, record := range f.All {
			values = append(values, record.Value)
		}
	}
	return values
}

// differences returns the records of a kind that the audit lacks, and those that it has wrongly.
func (b *books) differences(kind audit.Kind) (missed, invented []difference) {
	balance := map[string]int{}
	for _, value := range b.truth[kind] {
		balance[value]++
	}
	for _, value := range b.named(kind) {
		balance[value]--
	}
	for _, value := range slices.Sorted(maps.Keys(balance)) {
		if balance[value] > 0 {
			missed = append(missed, difference{kind, value, b.whyMissed(kind, value)})
		} else if balance[value] < 0 {
			invented = append(invented, difference{kind, value, b.whyInvented(kind, value)})
		}
	}
	return missed, invented
}

// compare fails the test for each difference that the evidence does not explain.
func (b *books) compare(t *testing.T, sum *totals) {
	var all []difference
	for _, kind := range audit.Kinds() {
		missed, invented := b.differences(kind)
		all = slices.Concat(all, missed, invented)
		missed, invented = slices.DeleteFunc(missed, difference.excused), slices.DeleteFunc(invented, difference.excused)
		if len(missed)+len(invented) > 0 {
			t.Errorf("%s: the audit has missed %v, and invented %v", kind, missed, invented)
			first := slices.Concat(missed, invented)[0].value
			t.Logf("brokers have seen this of record %s: %+v", first, b.seen.of(first))
		}
		if count, named := b.report(kind).Count(kind), len(b.named(kind)); count != int64(named) {
			t.Errorf("%s: the audit counts %d records, and names %d", kind, count, named)
		}
	}
	sum.add(b, all)
	for _, p := range b.plain.Producers {
		if p.Producer.Library != b.client {
			t.Errorf("%s is taken for %q", b.client, p.Producer.Library)
		}
	}
}
