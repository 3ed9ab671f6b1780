//go:build unix

package command_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/testkit/franz"
)

// runProgram is the command "program NAME".
func runProgram(name string) {
	ctx := context.Background()
	connect := func(options ...kgo.Opt) *kgo.Client {
		client, _ := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Getenv("SPRING_KAFKA_BOOTSTRAP_SERVERS"), ",")...),
			kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(100*time.Millisecond), franz.RefreshOften(),
			kgo.FetchMaxWait(100*time.Millisecond))...)
		return client
	}
	group, member := "g", kgo.ClientID("member")
	consume := func(start kgo.Offset, handle func(c *kgo.Client, r *kgo.Record)) {
		c := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(start),
			kgo.HeartbeatInterval(100*time.Millisecond), member)
		go func() { // as metrics of lag do
			for range time.Tick(200 * time.Millisecond) {
				_, _ = kadm.NewClient(c).FetchOffsets(ctx, "g")
			}
		}()
		for {
			c.PollFetches(ctx).EachRecord(func(r *kgo.Record) { handle(c, r) })
		}
	}
	careful := func(c *kgo.Client, r *kgo.Record) {
		for c.ProduceSync(ctx, kgo.SliceRecord(r.Value)).FirstErr() != nil {
			fmt.Fprintln(os.Stderr, "sending again")
		}
		_ = c.CommitRecords(ctx, r)
	}
	// serve soon gives up the record of the second call. Others are retried, because on a busy machine the client can
	// still have the metadata of an outage that is over.
	serve := func(failed func(http.ResponseWriter)) {
		patient := connect(kgo.DisableIdempotentWrite())
		// This client gives up when its metadata shows no leader, so it must get new metadata before the outage ends.
		impatient := connect(kgo.DisableIdempotentWrite(), kgo.RecordRetries(1), kgo.MetadataMinAge(100*time.Millisecond))
		fail(http.ListenAndServe("127.0.0.1:"+os.Getenv(portEnv), http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			c := patient
			if q.URL.Path == "/2" {
				c = impatient
			}
			if c.ProduceSync(ctx, kgo.StringRecord(q.URL.Path)).FirstErr() != nil {
				failed(w)
			}
		})))
	}
	switch name {
	case "careful":
		consume(kgo.NewOffset().AtStart(), careful)
	case "latest":
		consume(kgo.NewOffset().AtEnd(), careful)
	case "own-group":
		group = fmt.Sprint(os.Getpid())
		consume(kgo.NewOffset().AtStart(), careful)
	case "static":
		member = kgo.InstanceID("host")
		consume(kgo.NewOffset().AtStart(), careful)
	case "own-position": // it notes its position too early
		file := filepath.Join(os.Getenv(runDirEnv), "position")
		noted, _ := os.ReadFile(file)
		c := connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"in": {0: kgo.NewOffset().At(int64(len(noted)))}}))
		for {
			c.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				_ = os.WriteFile(file, make([]byte, r.Offset+1), 0o600)
				c.ProduceSync(ctx, kgo.SliceRecord(r.Value))
			})
		}
	case "buffering": // it commits while its records are on their way
		consume(kgo.NewOffset().AtStart(), func(c *kgo.Client, r *kgo.Record) {
			c.Produce(ctx, kgo.SliceRecord(r.Value), nil)
			_ = c.CommitRecords(ctx, r)
		})
	case "fragile":
		consume(kgo.NewOffset().AtStart(), func(c *kgo.Client, r *kgo.Record) {
			if len(r.Value) == 0 {
				syscall.Exit(1)
			}
			if _, err := os.Stat(filepath.Join(os.Getenv(runDirEnv), "down")); err == nil {
				if alert := os.Getenv("ALERT"); alert != "" {
					c.ProduceSync(ctx, &kgo.Record{Topic: "alerts", Value: []byte(strings.ReplaceAll(alert, "INPUT", string(r.Value)))})
				}
				return
			}
			careful(c, r)
		})
	case "sink":
		rows, _ := os.OpenFile(filepath.Join(os.Getenv(runDirEnv), "rows"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		consume(kgo.NewOffset().AtStart(), func(c *kgo.Client, r *kgo.Record) {
			_ = c.CommitRecords(ctx, r)
			_, _ = fmt.Fprintf(rows, "row %s\n", r.Value)
		})
	case "connects-once":
		if _, err := connect(kgo.RequestRetries(0)).Request(ctx, kmsg.NewPtrMetadataRequest()); err != nil {
			syscall.Exit(1)
		}
		consume(kgo.NewOffset().AtStart(), careful)
	case "rejoins": // after a failed send it joins again, and has no commit to go on from
		for {
			c := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
			for r := c.PollRecords(ctx, 1).Records()[0]; c.ProduceSync(ctx, kgo.SliceRecord(r.Value)).FirstErr() == nil; {
				_ = c.CommitRecords(ctx, r)
				r = c.PollRecords(ctx, 1).Records()[0]
			}
			c.Close()
		}
	case "stops-at-revoke": // it commits by the clock
		revoked, stop := context.WithCancel(ctx)
		c := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics("in"), kgo.GreedyAutoCommit(), kgo.AutoCommitInterval(2*time.Second),
			kgo.HeartbeatInterval(100*time.Millisecond), kgo.Balancers(kgo.RangeBalancer()),
			kgo.OnPartitionsRevoked(func(context.Context, *kgo.Client, map[string][]int32) { stop() }))
		for revoked.Err() == nil {
			c.PollFetches(revoked).EachRecord(func(r *kgo.Record) { c.ProduceSync(ctx, kgo.SliceRecord(r.Value)) })
		}
		syscall.Exit(1)
	case "no-source": // as Kafka Streams does when its topic is missing
		joined := func(context.Context, *kgo.Client, map[string][]int32) { syscall.Exit(0) }
		connect(kgo.ConsumerGroup("g"), kgo.ConsumeTopics("orders"), kgo.OnPartitionsAssigned(joined)).PollFetches(ctx)
	case "gives-up": // it has one record, and keeps nothing
		connect(kgo.DisableIdempotentWrite(), kgo.RecordRetries(1)).ProduceSync(ctx, kgo.StringRecord("a"))
		<-ctx.Done()
	case "waiting-outbox": // it has one row, and tries again only after a pause that is longer than explore waits at first
		sent := filepath.Join(os.Getenv(runDirEnv), "sent")
		if _, err := os.Stat(sent); err != nil {
			c := connect(kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))
			for c.ProduceSync(ctx, kgo.StringRecord("a")).FirstErr() != nil {
				time.Sleep(8 * time.Second)
			}
			_ = os.WriteFile(sent, nil, 0o600)
		}
		<-ctx.Done()
	case "honest":
		serve(func(w http.ResponseWriter) { w.WriteHeader(http.StatusServiceUnavailable) })
	case "silent":
		serve(func(http.ResponseWriter) {})
	case "dying":
		serve(func(http.ResponseWriter) { syscall.Exit(1) })
	case "hasty":
		c := connect()
		fail(http.ListenAndServe("127.0.0.1:"+os.Getenv(portEnv), http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
			c.Produce(ctx, kgo.StringRecord(q.URL.Path), nil)
		})))
	case "cold": // in the runs whose numbers are in COLD, it refuses the first call although it stores its record
		runs, _ := os.ReadFile("runs")
		var cold atomic.Bool
		cold.Store(strings.Contains(os.Getenv("COLD"), fmt.Sprint(len(runs))))
		c := connect()
		fail(http.ListenAndServe("127.0.0.1:"+os.Getenv(portEnv), http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if c.ProduceSync(ctx, kgo.StringRecord(q.URL.Path)).FirstErr() != nil || cold.Swap(false) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		})))
	case "call":
		answer, err := http.Get("http://127.0.0.1:" + os.Getenv(portEnv) + "/" + os.Getenv("MINIKAFKA_CALL"))
		if err != nil || answer.StatusCode != http.StatusOK {
			fail(answer, err)
		}
	default:
		workers[name](worker{ctx})
	}
}

func TestExploreServices(t *testing.T) {
	t.Parallel()
	const (
		calls = "--drive 'program call' --calls 3 --only no-leader@orders/0#2 -- program "
		cold  = "--drive 'program call' --parallel 1 --setup 'printf x >>runs' --only no-leader@orders/0#3 -- env COLD="
		once  = "--service --quiet-for 1s --outage 1s --only write-refused@orders/0#1 -- program "
		kill  = "--input in=a,b,c --only kill-before-write@orders/0#1 -- "
	)
	expectAll(t, exploreOrders+"--quiet-for 3s ", map[string]exploration{
		"careful":        {kill + "program careful", 0, "3 records in orders.*1 was fine.*Checked: .*missing and repeated records in orders.*has 3 replicas"},
		"latest":         {kill + "program latest", 3, `3 records in orders.*Lost: "a", "b".*(earliest|AtStart)`},
		"honest 503":     {calls + "honest", 0, "1 was fine.*call 2 of --drive exited with 1"},
		"false 200":      {calls + "silent", 3, `Lost: "/2", though the service accepted the call`},
		"dies in call":   {calls + "dying", 0, "1 was fine.*starts it again"},
		"cold at times":  {cold + "1,2,4 program cold", 0, "5 records in orders.*1 was fine"},
		"always cold":    {cold + "1,2,3,4,5 program cold", 0, "6 records in orders.*1 was fine"},
		"gives up":       {once + "gives-up", 3, `Lost: "a".*each restart did all the work again`},
		"waiting outbox": {once + "waiting-outbox", 0, "1 was fine"},
		"cold, then fails": {
			cold + "1 sh -c 'grep -qx xx runs && exit 7; exec program cold'", 1, "runs again without faults.*exited with 7",
		},
		"honest when it ends": {
			"--drive 'program call' --only kill-while-sending@orders/0#2,deploy@orders/0#3 -- program honest", 0, "2 runs with an accident each: 2 were fine",
		},
		"honest in loops": {"--drive 'program call' --only crash-loop@busy,deploy-loop@busy -- program honest", 0, "2 runs with an accident each.*Tried: 2 kinds"},
		"answers early": {
			"--drive 'program call' --only kill-while-sending@orders/0#2 -- program hasty", 3, `Lost: "/2".*call 2 was accepted.*killed.*Accept a call only when`,
		},
		"too many":        {"--quiet-for 1s --service --expect orders=1 -- sh -c 'shop a a; exec sleep 600'", 3, "Duplicated: .*there is no fault"},
		"restless":        {"--timeout 10s --expect orders=1000 -- sh -c 'while shop a; do sleep 1; done'", 1, "kept writing to orders"},
		"no input":        {"--topic in:1 -- program careful", 1, "could not tell: .*no input.*--input in=a,b,c"},
		"input unread":    {"--setup 'minikafka produce in a' --topic in:1 -- program latest", 1, "starts at the end of the log.*with --input"},
		"other input":     {"--input other=a --topic in:1 -- program careful", 1, "has not read its input in other/0, but it reads in"},
		"refused request": {"-- program too-old", 1, `it exited with 1\n.*brokers have refused.*too old`},
		"only joins":      {"-- program no-source", 1, "sent no record and read none.*--input"},
		"unseen":          {"--input in=a -- program sink", 1, "cannot see.*--results"},
		"expects input":   {"--input in=a --expect in=1 --runs 1 -- program sink", 1, "cannot see.*--results"},
		"empty results":   {"--input in=a --results true --check true --runs 1 -- program sink", 1, "--results has printed no new line"},
		"only greets":     {"--input in=a --runs 1 -- sh -c 'shop starting ready; program sink'", 1, "cannot see.*--results"},
		"results": {
			"--input in=a,b,c --results 'cat $MINIKAFKA_RUN_DIR/rows' --only kill-before-answer@OffsetCommit#2 -- program sink",
			3, `3 lines in --results.*Lost: "row b".*Commit an offset only when`,
		},
	})
}

func TestExploreAccidentsOfPrograms(t *testing.T) {
	t.Parallel()
	const broken = "--break 'touch $MINIKAFKA_RUN_DIR/down' --mend 'rm $MINIKAFKA_RUN_DIR/down' --runs 1 --only break@ready"
	expectAll(t, exploreOrders+"--quiet-for 3s --input in=a,b,c ", map[string]exploration{
		"careful": {
			"--outage 1s --only write-refused@orders/0#1,kill-while-sending@orders/0#1,deploy@ready,deploy@orders/0#2,rebalance@orders/0#1," +
				"rebalance@idle,all-brokers-down@start,all-brokers-down@idle,bad-record@garbage -- program careful",
			0, `9 runs with an accident each: [^\n]*were fine. Tried: 6 kinds`,
		},
		"refused": {"--only write-refused@orders/0#1 -- program buffering", 3, `Lost: "a".*was refused with INVALID_RECORD.*Check the error`},
		"slow start": { // only the first run starts at once
			"--outage 1s --only all-brokers-down@start -- sh -c 'mkdir first || sleep 2; program connects-once'", 0, "exited with 1, and minikafka starts it again",
		},
		"killed while sending": {
			"--only kill-while-sending@orders/0#1 -- program buffering",
			3, `Lost: "a".*offset [123] of in/0 was committed.*the program was killed.*instance 2 began at offset [123]`,
		},
		"deploy at latest":         {"--only deploy@ready -- program latest", 3, `Lost: "a", "b", "c".*got SIGTERM.*(earliest|AtStart)`},
		"rejoin at latest":         {"--only write-refused@orders/0#1 -- program rejoins", 3, `Lost: "a", "b".*joined again.*(earliest|AtStart)`},
		"work after a late commit": {"--only rebalance@OffsetCommit#1 -- program stops-at-revoke", 0, "exited with 1, and minikafka starts it again"},
		"two groups":               {"--only rebalance@idle -- program own-group", 3, `Duplicated: "c".*Two instances processed`},
		"poisoned":                 {"--only bad-record@tombstone -- program fragile", 3, `Hung: .*after 3 restarts.*dead-letter topic`},
		"only alerts":              {broken + " --topic alerts:1 -- env ALERT=down program fragile", 1, "could not tell: .*alerts has records that may or may not be the dead letters.*--ignore-topic alerts"},
		"dead letters":             {broken + " --topic alerts:1 -- env ALERT=failed:INPUT program fragile", 0, "1 reported a failure"},
		"own position":             {"--only kill-while-sending@orders/0#1 -- program own-position", 3, `Lost: "a".*keeps its own position`},
		"static member":            {"--json --only rebalance@idle,rebalance@orders/0#1 -- program static", 0, "same group.instance.id.*with --topic TOPIC:2"},
		"full group":               {"--set group.max.size=1 --only rebalance@orders/0#1 -- program careful", 1, "no accident took place"},
		"stricter":                 {broken + " --fail-on redelivered-after-stop -- program fragile", 3, `Lost: "a", "b"`},
		"results destroyed": {
			"--setup 'touch $MINIKAFKA_RUN_DIR/rows' --results 'cat $MINIKAFKA_RUN_DIR/rows' --break 'rm $MINIKAFKA_RUN_DIR/rows' --mend true " +
				"--outage 1s --timeout 20s --only break@ready -- program sink", 1, "could not tell: the run break@ready may have destroyed the results",
		},
		"user's own": {broken + " -- program fragile", 3, `Lost: "a", "b".*--break ran.*after its handler had failed`},
	})
}

func TestExploreNoticesAKillThatMisses(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("setsid"); err != nil || runtime.GOOS != "linux" {
		t.Skip("needs setsid")
	}
	// The client has a session of its own. It ends when the cluster's folder has gone.
	const daemon = `setsid sh -c "program careful & while test -d $MINIKAFKA_RUN_DIR; do sleep 0.1; done; kill \$!" >/dev/null 2>&1 & wait`
	const program = " -- sh -c '" + daemon + "'"
	expectAll(t, exploreOrders+"--quiet-for 3s --input in=a ", map[string]exploration{
		"at a request": {"--only kill-before-write@orders/0#1" + program, 1, "survived the kill"},
		"at a moment":  {"--only kill-before-write@work" + program, 1, "survived the kill"},
	})
}
