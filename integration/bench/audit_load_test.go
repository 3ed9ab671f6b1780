package bench

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"runtime"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

var loadSizes = flag.String("records", "", "the numbers of records for TestAuditUnderLoad, such as 200000,2000000")

const (
	loadTopic      = "load"
	loadPartitions = 6
	loadCrashes    = 20
	loadValueBytes = 100
	loadPatience   = 3 * time.Minute
)

// safety is how a producer is configured. All of them retry until they succeed.
type safety string

const (
	idempotent safety = "idempotent"
	acksAll    safety = "acks=all"
	acksOne    safety = "acks=1"
)

// load is one load test. Each of its records has a number.
type load struct {
	*minikafka.Cluster
	safety    safety
	delivered atomic.Int64 // according to the client
}

// TestAuditUnderLoad sends records through twenty crashes, and compares the audit with the client's delivery reports
// and with the log. It does the same without an audit, to show how much memory the audit adds.
func TestAuditUnderLoad(t *testing.T) {
	for _, records := range loadRecords(t) {
		for _, client := range loadClients {
			for _, s := range []safety{idempotent, acksAll, acksOne} {
				t.Run(fmt.Sprintf("%d/%s/%s", records, client.name, s), func(t *testing.T) {
					var with, without int64
					t.Run("audit", func(t *testing.T) { with = runLoad(t, client.start, s, records, true) })
					t.Run("none", func(t *testing.T) { without = runLoad(t, client.start, s, records, false) })
					t.Logf("the heap peaks at %d MiB with the audit, and at %d MiB without it", with>>20, without>>20)
				})
			}
		}
	}
}

// loadRecords returns the sizes of the load tests, and skips the test if there are none.
func loadRecords(t *testing.T) (sizes []int) {
	if *loadSizes == "" {
		t.Skip("make audit-load runs this test")
	}
	for size := range strings.SplitSeq(*loadSizes, ",") {
		records, err := strconv.Atoi(size)
		if err != nil || records <= 0 || records%loadCrashes != 0 {
			t.Fatalf("-records has %q: give multiples of %d", size, loadCrashes)
		}
		sizes = append(sizes, records)
	}
	return sizes
}

// runLoad returns the peak of the heap, including garbage.
func runLoad(t *testing.T, start func(*testing.T, *load) sender, s safety, records int, audited bool) (peakBytes int64) {
	peak := watchHeap(t)
	l := &load{safety: s, Cluster: minikafka.Start(t,
		minikafka.Brokers(3), minikafka.Topic(loadTopic, loadPartitions), minikafka.Config("min.insync.replicas", "2"),
		func(o *cluster.Options) { o.NoAudit = !audited },
	)}
	if s == acksOne {
		l.Accept("lost") // A crash under steady traffic can lose records, which are compared with the audit.
	}
	send := start(t, l)
	round := records / loadCrashes
	for i := range loadCrashes {
		go send(i*round, (i+1)*round)
		l.awaitDelivered(t, i*round+round/3)
		leader := l.WaitLeader(loadTopic, int32(i%loadPartitions))
		leader.Crash()
		l.awaitDelivered(t, (i+1)*round)
		leader.Restart()
		l.WaitHealthy()
	}
	began := time.Now()
	report := l.Audit()
	took := time.Since(began)
	peakBytes = peak.Load()
	if audited {
		began = time.Now()
		copies, late := l.read(t, records)
		t.Logf("the report takes %v, or %.2f times as long as consuming the records", took.Round(time.Millisecond), took.Seconds()/time.Since(began).Seconds())
		l.compare(t, report, copies)
		compareOrder(t, report, late)
	}
	return peakBytes
}

func (l *load) awaitDelivered(t *testing.T, records int) {
	deadline := time.Now().Add(loadPatience)
	for range time.Tick(time.Millisecond) {
		if l.delivered.Load() >= int64(records) {
			return
		}
		if t.Failed() || time.Now().After(deadline) {
			t.Fatalf("only %d of %d records were delivered", l.delivered.Load(), records)
		}
	}
}

// watchHeap returns the highest size of the heap from now on.
func watchHeap(t *testing.T) *atomic.Int64 {
	runtime.GC()
	runtime.GC()
	var peak atomic.Int64
	go func() {
		sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		for tick := time.Tick(5 * time.Millisecond); t.Context().Err() == nil; <-tick {
			metrics.Read(sample)
			peak.Store(max(peak.Load(), int64(sample[0].Value.Uint64())))
		}
	}()
	return &peak
}

func loadValue(n int) []byte { return fmt.Appendf(nil, "%-*d", loadValueBytes, n) }

func loadNumber(t *testing.T, value []byte) int {
	digits, _, _ := bytes.Cut(value, []byte(" "))
	n, err := strconv.Atoi(string(digits))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// read returns how often the log has each record, and whether a copy follows a later record.
func (l *load) read(t *testing.T, records int) (copies []int, late []bool) {
	var unread int64
	for n := range int32(loadPartitions) {
		unread += l.Partition(loadTopic, n).HighWatermark
	}
	ctx, cancel := context.WithTimeout(t.Context(), loadPatience)
	defer cancel()
	consumer := target{seeds: l.Addrs()}.client(t, kgo.ConsumeTopics(loadTopic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	copies, late = make([]int, records), make([]bool, records)
	var highest [loadPartitions]int
	for unread > 0 {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			n := loadNumber(t, r.Value)
			copies[n]++
			late[n] = late[n] || n < highest[r.Partition]
			highest[r.Partition] = max(highest[r.Partition], n)
		})
		unread -= int64(fetches.NumRecords())
	}
	return copies, late
}

// compare checks a report. The client has reported every record as delivered.
func (l *load) compare(t *testing.T, r *audit.Report, copies []int) {
	fate := func(copies int) audit.Kind { return []audit.Kind{audit.Lost, "", audit.Duplicated}[min(copies, 2)] }
	want := map[audit.Kind]int64{}
	for _, n := range copies {
		want[fate(n)]++
	}
	t.Logf("%d records are lost, and %d duplicated; the audit calls %d reordered", want[audit.Lost], want[audit.Duplicated], r.Count(audit.Reordered))
	for _, kind := range audit.Kinds() {
		if kind != audit.Reordered && r.Count(kind) != want[kind] {
			t.Errorf("the audit calls %d records %s, want %d", r.Count(kind), kind, want[kind])
		}
	}
	for _, f := range r.Find(audit.Lost, audit.Duplicated) {
		for _, record := range f.All {
			if n := loadNumber(t, []byte(record.Value)); fate(copies[n]) != f.Kind {
				t.Errorf("the audit calls record %d %s, but the log has it %d times", n, f.Kind, copies[n])
				break
			}
		}
	}
	if len(r.Unjudged) > 0 || r.Acknowledged != int64(len(copies)) {
		t.Errorf("the audit knows %d of %d delivered records, and has not judged %q", r.Acknowledged, len(copies), r.Unjudged)
	}
	if t.Failed() {
		t.Log(r)
	}
}

// compareOrder checks that the audit invents no change of order. It cannot know of those before a record reaches a broker.
func compareOrder(t *testing.T, r *audit.Report, late []bool) {
	for _, f := range r.Find(audit.Reordered) {
		for _, record := range f.All {
			if n := loadNumber(t, []byte(record.Value)); !late[n] {
				t.Fatalf("the audit calls record %d reordered, but the log has no later record before it", n)
			}
		}
	}
}
