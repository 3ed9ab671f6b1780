package clients_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/testkit/quiet"
	"github.com/minikafka/minikafka/server/audit"
)

// application is a program of a framework, which works on its own while brokers crash.
type application struct {
	*process
	c *minikafka.Cluster
	// send gives it more to do, and done reports whether it has done everything.
	send func()
	done func() bool
}

// startApplication starts a cluster and a program. The program gets the cluster's address before the other arguments.
func startApplication(t *testing.T, source string, artifacts []string, topics []minikafka.Option, verb string, args ...string) *application {
	t.Helper()
	command := install.Java(t, filepath.Join("programs", source), artifacts...)
	c := minikafka.Start(t, append(topics, quiet.Brokers(t), minikafka.Brokers(3), minikafka.WaitTimeout(2*patience),
		minikafka.Config("default.replication.factor", "3"))...)
	args = append([]string{verb, strings.Join(c.Addrs(), ",")}, args...)
	return &application{process: client{command: command}.start(t, args...), c: c}
}

// survive crashes one broker after another while the application works, ends it, and audits the cluster.
func (a *application) survive(crashed ...func() *minikafka.Node) {
	a.t.Helper()
	done := func() bool {
		select {
		case line := <-a.Lines:
			a.t.Fatalf("the application ended: %s", line)
		default:
		}
		return a.done()
	}
	a.send()
	a.c.Wait("the first results", done)
	for _, find := range crashed {
		a.send()
		n := find()
		n.Crash()
		a.send()
		a.c.Wait("all results after the crash of "+n.String(), done)
		n.Restart()
		a.c.WaitHealthy()
	}
	a.finish()
	if r := a.c.Audit(); slices.ContainsFunc(r.Findings, isUnexpected) {
		a.t.Errorf("the audit found\n%v", r)
	}
}

// isUnexpected reports whether a finding fails the test. Kafka Connect writes its statuses from several threads, without idempotence,
// and resends them itself. So a crash can duplicate or reorder them, and Connect gives up on those that are outdated.
func isUnexpected(f audit.Finding) bool {
	ofRetries := []audit.Kind{audit.Duplicated, audit.Reordered, audit.Abandoned, audit.UnknownStored}
	return f.Topic != "connect-status" || !slices.Contains(ofRetries, f.Kind)
}

// leader finds the leader of partition 0.
func (a *application) leader(topic string) func() *minikafka.Node {
	return func() *minikafka.Node { return a.c.Leader(topic, 0) }
}

// coordinator finds the coordinator of a group.
func (a *application) coordinator(group string) func() *minikafka.Node {
	return func() *minikafka.Node { return a.c.Coordinator(group) }
}

// leaderOf finds the leader of a partition that has records. The name of its topic has this suffix.
func (a *application) leaderOf(suffix string) func() *minikafka.Node {
	return func() *minikafka.Node {
		for _, p := range a.c.Status().Partitions {
			if strings.HasSuffix(p.Topic, suffix) && p.HighWatermark > 0 {
				return a.c.Broker(p.Leader)
			}
		}
		return nil
	}
}

// TestStreams counts words with Kafka Streams, exactly once, with both protocols.
func TestStreams(t *testing.T) {
	t.Parallel()
	for _, protocol := range []string{"classic", "streams"} {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			const partitions = 2
			a := startApplication(t, "WordCount.java", []string{"org.apache.kafka:kafka-streams:" + kafkaClients},
				[]minikafka.Option{minikafka.Topic("lines", partitions), minikafka.Topic("counts", 1)},
				"count", protocol, "lines", "counts", t.TempDir())
			want, total := map[string]int{}, 0
			a.send = func() {
				for n := range 20 {
					line := fmt.Sprintf("all of line %d", n)
					a.c.Produce("lines", int32(n%partitions), minikafka.Values(line)...)
					for word := range strings.FieldsSeq(line) {
						want[word]++
						total++
					}
				}
			}
			a.done = func() bool { return len(a.c.Records("counts")) >= total }
			a.survive(a.leader("lines"), a.leader("counts"), a.coordinator("words"),
				a.leaderOf("-repartition"), a.leaderOf("-changelog"), a.leaderOf("__transaction_state"))

			got := map[string]int{}
			for _, r := range a.c.Records("counts") {
				word := string(r.Key)
				if got[word]++; string(r.Value) != fmt.Sprint(got[word]) {
					t.Fatalf("count %d of %q is %s", got[word], word, r.Value)
				}
			}
			if !maps.Equal(got, want) {
				t.Errorf("counted %v, want %v", got, want)
			}
			if kind := a.c.Group("words").Type; kind != protocol {
				t.Errorf("the type of the group is %q", kind)
			}
		})
	}
}

// TestConnect copies a file with Kafka Connect: to a topic, exactly once, and from there to another file.
func TestConnect(t *testing.T) {
	t.Parallel()
	const version = "4.3.1" // The latest of connect-file.
	from, to := filepath.Join(t.TempDir(), "from"), filepath.Join(t.TempDir(), "to")
	file, err := os.Create(from)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	a := startApplication(t, "Copying.java", []string{"org.apache.kafka:connect-runtime:" + version, "org.apache.kafka:connect-file:" + version},
		[]minikafka.Option{minikafka.Topic("lines", 1)}, "copy", from, "lines", to)
	var want []string
	a.send = func() {
		for range 20 {
			want = append(want, fmt.Sprintf("line %d", len(want)))
			if _, err := fmt.Fprintln(file, want[len(want)-1]); err != nil {
				t.Fatal(err)
			}
		}
	}
	a.done = func() bool {
		text, _ := os.ReadFile(to) // It is there when the sink has started.
		return strings.Contains(string(text), want[len(want)-1]+"\n")
	}
	a.survive(a.leader("lines"), a.coordinator("connect-sink"), a.coordinator("workers"), a.leaderOf("__transaction_state"), a.leader("connect-offset"))
	if got := minikafka.Strings(a.c.Records("lines")); !slices.Equal(got, want) {
		t.Errorf("the topic has %q, want %q", got, want)
	}
}

// TestSpring copies records with Spring Kafka, in transactions. Some fail once, and some always: those go to a dead-letter topic.
func TestSpring(t *testing.T) {
	t.Parallel()
	const partitions = 2
	a := startApplication(t, "Listener.java", []string{"org.springframework.kafka:spring-kafka:4.2.1"},
		[]minikafka.Option{minikafka.Topic("orders", partitions), minikafka.Topic("handled", 1), minikafka.Topic("orders-dlt", partitions)},
		"listen", "orders", "handled")
	want := map[string][]string{}
	a.send = func() {
		for n, fate := range []string{"", "flaky ", "", "", "bad ", "", "", "flaky ", "", ""} {
			value, to := fmt.Sprintf("%sorder %d", fate, len(want["handled"])), "handled"
			if fate == "bad " {
				to = "orders-dlt"
			}
			want[to] = append(want[to], value)
			a.c.Produce("orders", int32(n%partitions), minikafka.Values(value)...)
		}
	}
	a.done = func() bool {
		return len(a.c.Records("handled")) >= len(want["handled"]) && len(a.c.Records("orders-dlt")) >= len(want["orders-dlt"])
	}
	a.survive(a.leader("orders"), a.leader("orders-dlt"), a.leader("handled"), a.coordinator("listeners"), a.leaderOf("__transaction_state"))
	for topic, values := range want {
		got := minikafka.Strings(a.c.Records(topic))
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(values))) {
			t.Errorf("%s has %q, want %q", topic, got, values)
		}
	}
}
