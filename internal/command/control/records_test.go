package control

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/cluster"
)

// search returns partition, offset and state of all that a search finds.
func search(t testing.TB, e *Executor, r cluster.Reading, text string, limit int) string {
	t.Helper()
	var found []string
	for {
		page, err := e.Search(t.Context(), &r, Filter{Text: text}, limit)
		must(t, err)
		if page.Searched == 0 {
			return strings.Join(found, " ")
		}
		if limit > 0 && len(page.Records) > limit {
			t.Fatalf("a page has %d records", len(page.Records))
		}
		for _, r := range page.Records {
			found = append(found, fmt.Sprintf("%d/%d%s", r.Partition, r.Offset, r.Transaction))
		}
	}
}

func TestSearch(t *testing.T) {
	e := newExecutor(t)
	script(t, e, "topics create bills:3")
	needle := []byte("\xffa nëedle\x00")
	write(t, e, "bills", 0, cluster.Record{}, cluster.Record{Key: needle}, cluster.Record{Value: needle}, cluster.Record{Value: []byte("NËEDLE")})
	for range 3 { // more than a page
		write(t, e, "bills", 1, cluster.Record{Value: make([]byte, 600_000)})
	}
	write(t, e, "bills", 2, cluster.Record{Headers: []cluster.Header{{Key: "nëedle"}}}, cluster.Record{Headers: []cluster.Header{{}, {Value: needle}}})
	for _, limit := range []int{0, 1} {
		if got := search(t, e, cluster.Reading{Topic: "bills"}, "nëedle", limit); got != "0/1 0/2 2/0 2/1" {
			t.Errorf("with the limit %d: %s", limit, got)
		}
	}
}

func TestUncommittedRecordsAreMarked(t *testing.T) {
	e := newExecutor(t)
	begin := func(id string) func(kgo.TransactionEndTry) {
		ctx, client := clientOf(t, e, kgo.TransactionalID(id), kgo.DefaultProduceTopic("orders"))
		must(t, client.BeginTransaction(), client.ProduceSync(ctx, kgo.StringRecord("payment")).FirstErr())
		franz.AwaitPartitions(t, client, "orders")
		return func(commit kgo.TransactionEndTry) { must(t, client.EndTransaction(ctx, commit)) }
	}
	open, aborted, committed := begin("open"), begin("aborted"), begin("committed")
	write(t, e, "orders", 0, cluster.Values("payment")...)
	for range 3 { // the markers are in a later page
		write(t, e, "orders", 0, cluster.Record{Value: make([]byte, 600_000)})
	}
	check := func(end int64, want string) {
		t.Helper()
		must(t, e.cluster.Wait("the markers", func() bool {
			p, err := e.cluster.Partition("orders", 0)
			return err == nil && p.HighWatermark == end
		}))
		if got := search(t, e, cluster.Reading{Topic: "orders", Uncommitted: true}, "payment", 0); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	aborted(kgo.TryAbort)
	committed(kgo.TryCommit)
	check(9, "0/0open 0/1aborted 0/2 0/3")
	open(kgo.TryCommit)
	check(10, "0/0 0/1aborted 0/2 0/3")
}

// BenchmarkSearch searches as the console does, and reads the same records without looking at them. The live heap is
// sampled after each page of a search in which every hundredth record matches.
func BenchmarkSearch(b *testing.B) {
	const partitions, perBatch = 4, 1000
	for _, total := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint(total), func(b *testing.B) {
			onDisk := func(o *cluster.Options) { o.OnDisk, o.NoAudit = true, true }
			e := NewExecutor(minikafka.Start(b, minikafka.Brokers(1), minikafka.Topic("orders", partitions), onDisk).Unchecked())
			batch := make([]cluster.Record, perBatch)
			for n := range total {
				batch[n%perBatch] = cluster.Record{
					Key: fmt.Append(nil, "customer-", n), Value: fmt.Appendf(nil, `{"order":%d,"item":"a book","note":%-60q}`, n, "none"),
					Headers: []cluster.Header{{Key: "trace", Value: fmt.Appendf(nil, "%016x", n)}},
				}
				if n%perBatch == perBatch-1 {
					write(b, e, "orders", int32(n/perBatch%partitions), batch...)
				}
			}
			var reading, searching time.Duration
			for b.Loop() {
				began := time.Now()
				for r, more := (cluster.Reading{Topic: "orders", Uncommitted: true}), true; more; {
					records, err := e.cluster.Read(&r)
					must(b, err)
					more = len(records) > 0
				}
				reading += time.Since(began)
				began = time.Now()
				if search(b, e, cluster.Reading{Topic: "orders", Uncommitted: true}, `"order":99999,`, 50) != "3/24999" {
					b.Fatal("the record was not found")
				}
				searching += time.Since(began)
			}
			b.ReportMetric(searching.Seconds()*1000/float64(b.N), "search-ms")
			b.ReportMetric(searching.Seconds()/reading.Seconds(), "search/read")
			b.ReportMetric(heapGrowthMB(b, e), "heap-growth-MB")
		})
	}
}

func heapGrowthMB(b *testing.B, e *Executor) float64 {
	live := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc) / 1e6
	}
	before, most := live(), 0.0
	for r := (cluster.Reading{Topic: "orders", Uncommitted: true}); ; {
		page, err := e.Search(b.Context(), &r, Filter{Text: `00,"item"`}, 0)
		must(b, err)
		if page.Searched == 0 {
			return most
		}
		most = max(most, live()-before)
		runtime.KeepAlive(page)
	}
}

func TestSearchReadsEscapes(t *testing.T) {
	e := newExecutor(t)
	write(t, e, "orders", 0, cluster.Values(
		`{"name":"Müller/🔑"}`,
		`{"name":"M\u00fcller\/\ud83d\udd11"}`,
		`{"name":"\u004D\u00FCller/\uD83D\uDD11"}`,
		`{"inner":"{\"name\":\"M\\u00fcller/🔑\"}"}`,
		`C:\users\new \ud83d \u12 \`,
		`{"says":"a \"b\" \u003c c"}`,
	)...)
	for text, want := range map[string]string{
		"Müller/🔑": "0/0 0/1 0/2 0/3", `M\u00fc`: "0/1 0/3", `C:\users\new`: "0/4", `a "b" < c`: "0/5", "Muller": "",
	} {
		if got := search(t, e, cluster.Reading{Topic: "orders"}, text, 0); got != want {
			t.Errorf("%s is found in %q, want %q", text, got, want)
		}
	}
}

func FuzzUnescape(f *testing.F) {
	f.Add(`a\u00fc\ud83d\udd11\n\\\/\ud83d`)
	f.Fuzz(func(t *testing.T, text string) {
		got := unescape([]byte(text))
		var want string
		if utf8.ValidString(text) && json.Unmarshal([]byte(`"`+text+`"`), &want) == nil && string(got) != want {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	})
}
