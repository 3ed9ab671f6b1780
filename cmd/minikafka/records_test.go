package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestRecordsFromAShell(t *testing.T) {
	t.Parallel()
	_, env := clusterControl(t)
	for _, step := range []struct {
		args []string
		code int
		says string // all of standard output, or part of standard error
	}{
		{[]string{"topics"}, 0, "orders\n"},
		{[]string{"topics", "create", "keyed:6:1", "placed=1:0,0:1", "--set", "cleanup.policy=compact"}, 0, "created keyed, placed\n"},
		{[]string{"wait", "leader", "placed/0"}, 0, "broker 1 leads placed/0\n"},
		{[]string{"wait", "isr", "placed/1", "1", "0"}, 0, "brokers [0 1] are in sync\n"},
		{[]string{"wait", "healthy", "--timeout", "1m"}, 0, "the cluster is healthy\n"},
		{[]string{"wait", "leader", "nope/0", "--timeout", "1ms"}, exitFailed, "timed out waiting for a leader of nope/0"},
		{[]string{"wait", "isr", "orders/0", "0", "--timeout", "1ms"}, exitFailed, "timed out waiting for the ISR of orders/0 to be [0]"},
		{[]string{"wait", "isr", "orders/0", "9"}, exitUsage, "the brokers are 0, 1"},
		{[]string{"wait", "isr", "orders/0", "x"}, exitUsage, `"x" is not a node: write a broker id`},
		{[]string{"wait", "healthy", "--timeout", "soon"}, exitUsage, "soon"},
		{[]string{"wait"}, exitUsage, "choose coordinator, group, healthy, isr, leader"},

		{[]string{"produce", "orders", "a book", "<b>", "--acks", "1"}, 0, "2 records written to orders/0, offsets 0 to 1\n"},
		{[]string{"produce", "orders/0", "\x00\xff"}, 0, "one record written to orders/0, offset 2\n"},
		// Kafka's producers send this key to partition 2 of 6.
		{[]string{"produce", "keyed", "--key", "k", "v"}, 0, "one record written to keyed/2, offset 0\n"},
		{[]string{"records", "orders"}, 0, "a book\n<b>\n\x00\xff\n"},
		{[]string{"records", "orders", "--contains", "oo"}, 0, "a book\n"},
		{[]string{"records", "keyed", "--contains", "x", "--json"}, 0, "[]\n"},
		{[]string{"records", "keyed", "--key", "k"}, 0, "v\n"},
		{[]string{"produce", "keyed/3", "--key", "k2", "k"}, 0, "one record written to keyed/3, offset 0\n"},
		{[]string{"records", "keyed", "--key", "k", "--contains", "k"}, 0, "v\n"},
		{[]string{"records", "keyed", "--key", "k", "--contains", "2"}, 0, ""},
		{[]string{"records", "orders", "--key", ""}, 0, ""},
		{[]string{"records", "orders", "--key", "\xff"}, exitUsage, "write the key in UTF-8"},
		{[]string{"groups", "reset"}, 0, "reset: Dead\n"},
		{[]string{"groups", "other"}, 0, "other: Dead\n"},
		{[]string{"records", "keyed/2"}, 0, "v\n"},
		{[]string{"records", "placed"}, 0, ""},
		{[]string{"records", "placed", "--json"}, 0, "[]\n"},

		{[]string{"produce", "orders", "x", "--acks", "0"}, exitUsage, "choose all or 1"},
		{[]string{"produce", "orders", "x", "--file", "y"}, exitUsage, "either --file or values"},
		{[]string{"produce", "orders", "--file", "/nonexistent"}, exitUsage, "/nonexistent"},
		{[]string{"produce", "orders", strings.Repeat("x", 2_000_000)}, exitFailed, "MESSAGE_TOO_LARGE"},
		{[]string{"produce", "nope", "x"}, exitUsage, "nope/0: see minikafka topics"},
		{[]string{"produce", "orders/x", "x"}, exitUsage, "write TOPIC/PARTITION"},
		{[]string{"records", "orders/1", "--follow"}, exitUsage, "orders/1: see minikafka topics"},
		{[]string{"records", "orders", "--contains", "\xff"}, exitUsage, "write the text in UTF-8"},
		{[]string{"topics", "create", "t:1", "t:x"}, exitUsage, "write name:partitions"},
		{[]string{"topics", "create", "t:1", "--set", "x"}, exitUsage, "write key=value"},
		{[]string{"topics", "create", "orders:1"}, exitFailed, "already exists"},
		{[]string{"topics", "delete", "placed", "nope"}, exitUsage, `unknown topic "nope": see minikafka topics`},
		{[]string{"topics", "delete", "placed", "keyed"}, 0, "deleted placed, keyed\n"},
		{[]string{"topics", "list"}, 0, "orders\n"},
		{[]string{"topics"}, 0, "orders\n"},
	} {
		code, stdout, stderr := command(t, env, step.args...)
		switch name := strings.Join(step.args, " "); {
		case code != step.code:
			t.Errorf("%.80s: exit %d, want %d: %s", name, code, step.code, stderr)
		case code == 0 && stdout != step.says || code != 0 && !strings.Contains(stderr, step.says):
			t.Errorf("%.80s: printed %q and %q, want %q", name, stdout, stderr, step.says)
		case code == exitUsage && strings.Count(stderr, "\n") != 1:
			t.Errorf("%.80s: more than a line: %q", name, stderr)
		}
	}
}

func TestRecordsNamesTheTransactionThatHidesThem(t *testing.T) {
	t.Parallel()
	c, env := clusterControl(t)
	c.Produce("orders", 0, cluster.Values("before")...)
	if _, _, stderr := command(t, env, "records", "orders"); stderr != "" {
		t.Errorf("without a transaction: %s", stderr)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.TransactionalID("copy"), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := errors.Join(client.BeginTransaction(), client.ProduceSync(t.Context(), kgo.StringRecord("open")).FirstErr()); err != nil {
		t.Fatal(err)
	}
	c.Produce("orders", 0, cluster.Values("after")...)
	code, stdout, stderr := command(t, env, "records", "orders")
	if code != 0 || stdout != "before\n" || !strings.Contains(stderr, "hides all records of orders/0 from offset 1") {
		t.Errorf("exit %d, %q, %q", code, stdout, stderr)
	}
}

func TestJSONHasRecordsWithAnyTimestamp(t *testing.T) {
	t.Parallel()
	const lastMs = 253402300799999 // of the year 9999
	c, env := clusterControl(t, minikafka.KafkaVersion("3.9"), minikafka.Config("replica.lag.time.max.ms", "600000"))
	for _, ms := range []int64{lastMs, lastMs + 1, math.MaxInt64} {
		c.Produce("orders", 0, cluster.Record{Timestamp: time.UnixMilli(ms), Value: []byte("a book")})
	}
	_, stdout, stderr := command(t, env, "records", "orders", "--json")
	var records []recordResult
	if err := json.Unmarshal([]byte(stdout), &records); err != nil || len(records) != 3 {
		t.Fatalf("%v: %s%s", err, stdout, stderr)
	}
	for i, want := range []int64{0, lastMs + 1, math.MaxInt64} {
		if r := records[i]; r.Time.UnixMilli() != lastMs || r.TimeMs != want {
			t.Errorf("record %d has the time %v and ts %d, want the end of 9999 and %d", i, r.Time, r.TimeMs, want)
		}
	}

	file := filepath.Join(t.TempDir(), "orders.json")
	if err := os.WriteFile(file, []byte(stdout), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, stderr := command(t, env, "produce", "orders", "--format=json", "--file", file)
	if code == 0 || !strings.Contains(stderr, "line 2") || !strings.Contains(stderr, "write it in milliseconds") {
		t.Errorf("producing these records: exit %d, %q", code, stderr)
	}

	leader := c.Leader("orders", 0)
	c.HoldReplication("orders", 0)
	leader.Produce("orders", 0, cluster.Record{Timestamp: time.UnixMilli(lastMs + 1), Value: []byte("a pen")})
	leader.Crash()
	c.WaitLeader("orders", 0)
	if _, stdout, stderr := command(t, env, "audit", "--json"); !strings.Contains(stdout, `"value":"a pen","ts":253402300800000`) {
		t.Errorf("the audit lacks the lost record: %s%s", stdout, stderr)
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

func TestAVerdictThatCannotBePrintedIsAnError(t *testing.T) {
	t.Parallel()
	for cause, fails := range map[error]bool{syscall.ENOSPC: true, syscall.EPIPE: false} {
		if err := printVerdict(failingWriter{cause}, "ok"); (err != nil) != fails {
			t.Errorf("after %q, the error is %v", cause, err)
		}
	}
}

func TestAnUnknownIDIsNamed(t *testing.T) {
	t.Parallel()
	_, env := clusterControl(t)
	command(t, env, "groups", "reset", "readers", "orders")
	for line, warns := range map[string]bool{"groups raeders": true, "transactions copy": true, "groups readers": false, "groups raeders --json": false} {
		code, _, stderr := command(t, env, strings.Fields(line)...)
		if code != 0 || strings.Contains(stderr, "does not know the id") != warns {
			t.Errorf("%s: exit %d, %q", line, code, stderr)
		}
	}
}

func TestStatusStaysShortWithoutABroker(t *testing.T) {
	t.Parallel()
	c, env := clusterControl(t)
	c.Coordinator("readers")
	c.Broker(1).Shutdown()
	c.WaitHealthy()
	const summary = "__consumer_offsets has 50 more partitions, all empty, 50 of them under-replicated"
	if _, stdout, _ := command(t, env, "status"); !strings.Contains(stdout, summary) {
		t.Error(stdout)
	}
}

func TestRecordsInATerminal(t *testing.T) {
	t.Parallel()
	aborted := control.Found{Record: cluster.Record{Value: []byte("a book")}, Transaction: control.Aborted}
	binary := control.Found{Record: cluster.Record{Value: []byte("\x1b[2JAlice")}}
	for terminal, want := range map[bool]string{
		true:  "[aborted] a book\n[9 bytes]\n00000000  1b 5b 32 4a 41 6c 69 63  65                       |.[2JAlice|\n",
		false: "a book\n\x1b[2JAlice\nminikafka: not all of these records are committed (aborted: 1, open: 0): --json marks them\n",
	} {
		var out strings.Builder
		p := newRecordPrinter(&out, false, false)
		p.terminal = terminal
		p.print(aborted)
		p.print(binary)
		if err := p.finish(&out); err != nil || out.String() != want {
			t.Errorf("%q, %v", out.String(), err)
		}
	}
}

func TestAValueCannotOverwriteItsMark(t *testing.T) {
	t.Parallel()
	for value, dumped := range map[string]bool{"\rcommitted": true, "one\r\ntwo\r": false} {
		shown := forPeople(control.Found{Record: cluster.Record{Value: []byte(value)}, Transaction: control.Aborted})
		if strings.Contains(shown, "\r") == dumped {
			t.Errorf("%q is shown as %q", value, shown)
		}
	}
}

// TestWaitForACluster starts a cluster after the command that waits for it.
func TestWaitForACluster(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	if code, _, stderr := p.run("wait", "healthy", "--timeout", "30ms"); code != exitFailed || !strings.Contains(stderr, "no cluster is running") {
		t.Errorf("without a cluster: exit %d, %s", code, stderr)
	}
	waiting := p.command("wait", "leader", "orders/0", "--json")
	out, err := waiting.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := waiting.Start(); err != nil {
		t.Fatal(err)
	}
	defer bounded(waiting)()
	p.serve("--listen", "127.0.0.1:0", "--topic", "orders:1")
	if line, err := bufio.NewReader(out).ReadString('\n'); line != `{"verb":"wait leader","leader":0}`+"\n" {
		t.Errorf("printed %q, %v", line, err)
	}
	if err := waiting.Wait(); err != nil {
		t.Error(err)
	}
}

func TestPipes(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.serve("--listen", "127.0.0.1:0", "--brokers", "1", "--topic", "orders:1")
	follow := p.command("records", "orders", "--follow")
	out, err := follow.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := follow.Start(); err != nil {
		t.Fatal(err)
	}
	produce := p.command("produce", "orders")
	in, err := produce.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := produce.Start(); err != nil {
		t.Fatal(err)
	}
	// Each line arrives although the input has not ended yet.
	lines := bufio.NewReader(out)
	for _, line := range []string{"one\r\n", "\n", "two\nthree"} {
		if _, err := in.Write([]byte(line)); err != nil {
			t.Fatal(err)
		}
		want, _, _ := strings.Cut(strings.TrimSuffix(line, "\r\n"), "\n")
		if got, err := lines.ReadString('\n'); err != nil || got != want+"\n" {
			t.Fatalf("%q: read %q, %v", line, got, err)
		}
	}
	in.Close()
	if err := produce.Wait(); err != nil {
		t.Errorf("produce: %v", err)
	}
	if got, err := lines.ReadString('\n'); err != nil || got != "three\n" {
		t.Fatalf("read %q, %v; want the last line, which has no end", got, err)
	}
	stop := bounded(follow)
	defer stop()
	out.Close()                    // as head does; no more records come
	if runtime.GOOS == "windows" { // only a write notices it there
		p.must("produce", "orders", "four")
	}
	if err := follow.Wait(); err != nil {
		t.Errorf("records --follow without a reader: %v", err)
	}
}

// TestScript runs the script of docs/COMMAND.md.
func TestScript(t *testing.T) {
	t.Parallel()
	needUnix(t)
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("there is no bash")
	}
	document, err := os.ReadFile("../../docs/COMMAND.md")
	if err != nil {
		t.Fatal(err)
	}
	_, script, _ := strings.Cut(string(document), "    #!/usr/bin/env bash\n")
	script, last, _ := strings.Cut(script, "tail -1 ")
	p := newPlace(t)
	// Up to version 4, bash keeps a subshell as the parent of a command in <(...). With this function, every version does.
	const likeOldBash = `minikafka() { command minikafka "$@"; return; }` + "\n"
	cmd := p.command("-c", likeOldBash+script+"tail -1")
	if err := os.Symlink(cmd.Path, filepath.Join(p.temp, "minikafka")); err != nil {
		t.Fatal(err)
	}
	cmd.Path, cmd.Dir, cmd.Env = bash, p.dir, append(cmd.Env, "PATH="+p.temp+":"+os.Getenv("PATH"))
	cmd.WaitDelay = patience // The output stays open until the cluster has ended.
	defer bounded(cmd)()
	out, err := cmd.CombinedOutput()
	last, _, _ = strings.Cut(strings.TrimLeft(last, " #"), "\n")
	if err != nil || !strings.HasSuffix(string(out), "\n"+last+"\n") {
		t.Errorf("%v: it does not end with %q:\n%s", err, last, out)
	}
}

func TestSchemaIDIsShown(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		"\x00\x00\x00\x01\x02{\"id\":1}":       `^\[schema id 258\] {"id":1}\n$`,
		"\x00\x00\x00\x00\x07\x0ca book":       `(?s)^\[schema id 7\] \[7 bytes\].*\|.a book\|`,
		"\x00\x00\x01\x9b\x00\x00\x00\x00":     `^\[8 bytes\]`,
		"\x00\x00\x00\x00\x00\x00\x00\x00\x00": `^\[9 bytes\]`,
	} {
		if shown := forPeople(control.Found{Record: cluster.Record{Value: []byte(value)}}); !regexp.MustCompile(want).MatchString(shown) {
			t.Errorf("%q is shown as %q", value, shown)
		}
	}
}
