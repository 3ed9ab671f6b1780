package console_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/console"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// The tests of the page are in integration/console.

func start(t *testing.T, options ...minikafka.Option) (*minikafka.Cluster, string) {
	t.Helper()
	t.Parallel()
	c := minikafka.Start(t, append(options, minikafka.Topic("orders", 1))...)
	s, err := console.Listen(":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	if s.Exposed {
		t.Fatal("an address without a host is not on the loopback interface")
	}
	s.Serve(c.Unchecked(), control.NewExecutor(c.Unchecked()), cluster.Options{})
	return c, s.URL
}

type request struct{ method, url, host, origin string }

func (r request) send(t *testing.T, body string) (*http.Response, []byte) {
	t.Helper()
	req, err := http.NewRequest(r.method, r.url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Host = r.host
	req.Header.Set("Origin", r.origin)
	resp, err := (&http.Client{Timeout: time.Minute}).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp, answer
}

func ask[T any](t *testing.T, url, query string) (result T) {
	t.Helper()
	if _, answer := (request{method: "POST", url: url}).send(t, query); json.Unmarshal(answer, &result) != nil {
		t.Fatalf("%s: %s", query, answer)
	}
	return result
}

func TestOnlyThePageChangesTheCluster(t *testing.T) {
	c, page := start(t)
	at, _ := url.Parse(page)
	own, do, crash := "http://"+at.Host, page+"api/do", `{"verb":"crash","args":["0"]}`
	for r, want := range map[request]int{
		{"GET", own + "/", "", ""}:                                   http.StatusForbidden,
		{"POST", own + "/api/do", "", own}:                           http.StatusForbidden,
		{"POST", own + strings.ToLower(at.Path) + "api/do", "", own}: http.StatusForbidden,
		{"POST", do, "", "http://other.example"}:                     http.StatusForbidden,
		{"POST", do, "", "null"}:                                     http.StatusForbidden,
		{"POST", do, "other.example", "http://other.example"}:        http.StatusForbidden,
		{"GET", do, "", own}:                                         http.StatusMethodNotAllowed,
		{"GET", page, "localhost:8080", ""}:                          http.StatusOK,
	} {
		resp, _ := r.send(t, crash)
		if resp.StatusCode != want || !strings.HasPrefix(resp.Header.Get("Content-Security-Policy"), "default-src 'none'") || c.Broker(0).State() != minikafka.Running {
			t.Fatalf("%+v: %s, want %d; headers %v; the broker is %s", r, resp.Status, want, resp.Header, c.Broker(0).State())
		}
	}
	_, answer := (request{"POST", do, "", own}).send(t, crash)
	c.Wait("the crash that has the response "+string(answer), func() bool { return c.Broker(0).State() == minikafka.Crashed })
}

func TestLargeRequestNamesTheLimit(t *testing.T) {
	_, page := start(t)
	query := fmt.Sprintf(`{"verb":"produce","args":[%q]}`, strings.Repeat("x", 8<<20))
	if _, answer := (request{method: "POST", url: page + "api/do"}).send(t, query); !strings.Contains(string(answer), "at most 8 MiB") {
		t.Errorf("the response is %.200s", answer)
	}
}

func TestPagesOfRecords(t *testing.T) {
	c, page := start(t)
	records := make([]minikafka.Record, 120)
	nowMs := time.Now().UnixMilli()
	for i := range records {
		records[i].Timestamp = time.UnixMilli(nowMs + int64(i))
	}
	c.Produce("orders", 0, records...)
	for query, want := range map[string][]int{
		`"from":{"0":7}`:   {7, 56},
		`"from":{"0":500}`: nil,
		`"tail":true`:      {70, 119},
		fmt.Sprint(`"from":{"0":-1},"time_ms":`, nowMs+100): {100, 119},
		fmt.Sprint(`"from":{"0":-1},"time_ms":`, nowMs+120): nil,
	} {
		var got []int
		if all := ask[struct{ Records []struct{ Offset int } }](t, page+"api/records", `{"topic":"orders",`+query+"}").Records; len(all) > 0 {
			got = []int{all[0].Offset, all[len(all)-1].Offset}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: first and last offset %v, want %v", query, got, want)
		}
	}
	c.Broker(0).Pause()
	if got := ask[struct{ Offline []int }](t, page+"api/records", `{"topic":"orders","from":{"0":0}}`); len(got.Offline) != 1 {
		t.Errorf("with a paused leader: %+v", got)
	}
}

func TestThePictureLeavesDiskFaultsToClients(t *testing.T) {
	c, page := start(t)
	c.Produce("orders", 0, minikafka.Values("a book")...)
	type picture struct {
		Cells map[int][]struct{ Value []byte }
	}
	if got := ask[picture](t, page+"api/picture", `{"topic":"orders"}`).Cells[0]; len(got) != 1 || string(got[0].Value) != "a book" {
		t.Errorf("cells %q", got)
	}
	c.Broker(0).Disk(minikafka.Disk{FailRead: 1})
	ask[picture](t, page+"api/picture", `{"topic":"orders"}`)
	if b := c.Status().Brokers[0]; b.State != minikafka.Running || b.Disk == nil || b.Disk.FailRead != 1 {
		t.Errorf("the picture has used up the fault: %+v", b)
	}
	c.Broker(0).Disk(minikafka.Disk{})
}

func TestThePictureHasTheHoldsOfAllPartitions(t *testing.T) {
	c, page := start(t)
	c.CreateTopic("invoices", 1)
	c.HoldReplication("invoices", 0)()
	type event struct{ Name, Topic string }
	got := ask[struct{ Events []event }](t, page+"api/picture", `{"topic":"orders"}`).Events
	if !slices.Contains(got, event{Name: "hold"}) || !slices.Contains(got, event{Name: "release"}) {
		t.Errorf("got the events %q, want a hold and a release without a topic", got)
	}
}

func TestAClosedPageCausesNoWork(t *testing.T) {
	c, page := start(t)
	sampling := func() bool {
		var stacks strings.Builder
		_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1)
		return strings.Contains(stacks.String(), "views.picture")
	}
	seen := ask[struct{ Sum uint32 }](t, page+"api/picture", "{}")
	ctx, hangUp := context.WithCancel(t.Context())
	req, _ := http.NewRequestWithContext(ctx, "POST", page+"api/picture", strings.NewReader(fmt.Sprintf(`{"sum":%d,"seq":1000}`, seen.Sum)))
	go func() { _, _ = http.DefaultClient.Do(req) }()
	c.Wait("the console to wait for a change", sampling)
	hangUp()
	c.Wait("the console to stop", func() bool { return !sampling() })
}

func TestThePageIsSmall(t *testing.T) {
	_, page := start(t)
	files, err := os.ReadDir("page")
	size := 0
	for _, f := range files {
		_, content := request{method: "GET", url: page + f.Name()}.send(t, "")
		size += len(content)
	}
	if err != nil || size < 10_000 || size > 200_000 {
		t.Errorf("%d bytes, %v", size, err)
	}
}

func TestTheLibraryDoesNotLinkTheConsole(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("the command go is not installed")
	}
	if deps, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "../../..").Output(); err != nil || strings.Contains(string(deps), "internal/command/console") {
		t.Errorf("%v\n%s", err, deps)
	}
}

func TestLogOfStoppedBroker(t *testing.T) {
	c, page := start(t, minikafka.Brokers(3))
	c.Produce("orders", 0, minikafka.Record{Value: []byte("a book")})
	c.Broker(1).Crash()
	c.Produce("orders", 0, minikafka.Record{Value: []byte("a pen")})
	stored := ask[struct {
		LogEnd int64 `json:"log_end"`
		Cells  []struct{ Value []byte }
	}](t, page+"api/stopped", `{"topic":"orders","broker":1}`)
	if stored.LogEnd != 1 || len(stored.Cells) != 1 || string(stored.Cells[0].Value) != "a book" {
		t.Errorf("the stopped broker has %+v, want only the first record", stored)
	}
	c.Broker(1).Restart() // The file is free again.
}
