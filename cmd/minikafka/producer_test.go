package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/command/fixtures"
	"github.com/minikafka/minikafka/server/cluster"
)

// keyedLines has a key, a tab and an ascending number in each line.
func keyedLines(count, valueBytes int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, "k%d\t%0*d\n", i, valueBytes, i)
	}
	return text.String()
}

func TestAKeyedFileLoadsInLargeBatchesThatFit(t *testing.T) {
	t.Parallel()
	const partitions, records = 4, 5000
	file := textFile(t, keyedLines(records, 200))
	for config, wantBatches := range map[string]int32{"retention.ms": 1, "max.message.bytes": 2, "internal.segment.bytes": 2} {
		c := minikafka.Start(t, minikafka.Brokers(1))
		c.CreateTopic("orders", partitions, minikafka.TopicConfig(config, "200000"))
		env := testEnv(t)
		socket, err := control.Listen(env, "", "")
		if err != nil {
			t.Fatal(err)
		}
		var batches atomic.Int32
		executor := control.NewExecutor(c.Unchecked())
		t.Cleanup(socket.Serve(func(req control.Request) control.Response {
			if req.PackedBytes > 0 {
				batches.Add(1)
			}
			return executor.Do(req)
		}))
		code, _, stderr := command(t, env, "produce", "orders", "--property", "parse.key=true", "--file", file)
		if got := len(c.Records("orders")); code != 0 || got != records || batches.Load() != wantBatches*partitions {
			t.Errorf("%s: exit %d, %d records in %d batches, %s", config, code, got, batches.Load(), stderr)
		}
		if !slices.IsSorted(cluster.Strings(c.Records("orders", 1))) {
			t.Errorf("%s: the records have changed their order", config)
		}
	}
}

// controlOf returns the environment in which commands reach a cluster.
func controlOf(t *testing.T, c *minikafka.Cluster) environment {
	t.Helper()
	env := testEnv(t)
	socket, err := control.Listen(env, "", "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(socket.Serve(control.NewExecutor(c.Unchecked()).Do))
	return env
}

func TestARefusedTimeNamesItsLine(t *testing.T) {
	t.Parallel()
	for limit, ahead := range map[string]time.Duration{"after": time.Hour, "before": -time.Hour, "difference": time.Hour} {
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.KafkaVersion("3.9"))
		c.CreateTopic("orders", 4, minikafka.TopicConfig("message.timestamp."+limit+".max.ms", "3600000"))
		var text strings.Builder
		for line := 1; line <= 30; line++ {
			at := time.Now().Add(ahead / 2)
			if line == 21 {
				at = at.Add(ahead)
			}
			fmt.Fprintf(&text, `{"key":"k%d","value":"a book","ts":%d}`+"\n", line, at.UnixMilli())
		}
		code, _, stderr := command(t, controlOf(t, c), "produce", "orders", "--format", "json", "--file", textFile(t, text.String()))
		if got := len(c.Records("orders")); code != 1 || got != 20 || !strings.Contains(stderr, "line 21: ") {
			t.Errorf("%s: exit %d, %d records, %s", limit, code, got, stderr)
		}
	}
}

func TestBatchesBehindAProxyAreSmall(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1), minikafka.Config("socket.request.max.bytes", "200000"))
	env := controlOf(t, minikafka.Connect(t, c.Addrs()...))
	file := textFile(t, keyedLines(2000, 200)+keyedLines(2, 150000))
	code, _, stderr := command(t, env, "produce", "orders", "--property", "parse.key=true", "--file", file)
	if got := len(c.Records("orders")); code != 0 || got != 2002 {
		t.Errorf("exit %d, %d records, %s", code, got, stderr)
	}
}

func TestRecordsOfAPipeLingerBriefly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		defer out.Close()
		var batches []string
		p := producer{in: in, ask: func(req control.Request, result any) error {
			records, err := control.UnpackRecords(req.Packed)
			if err != nil {
				return err
			}
			values := strings.Join(cluster.Strings(records), " ")
			if values == "refused" {
				return errors.New("no leader")
			}
			batches = append(batches, values)
			return json.Unmarshal([]byte(`{"Partitions":1,"MaxBatchBytes":1000}`), result)
		}}
		go func() { // It leaves the pipe open.
			for _, value := range []string{"first", "second", "third", "fourth", "refused"} {
				_, _ = fmt.Fprintln(out, value)
				time.Sleep(linger * 2 / 3)
			}
		}()
		lines, _ := fixtures.NewLines(nil)
		if err := p.run("orders", lines.Read); err == nil || !strings.Contains(err.Error(), "line 5: no leader") {
			t.Errorf("got %v, want the error of line 5", err)
		}
		if want := []string{"", "first second", "third fourth"}; !slices.Equal(batches, want) {
			t.Errorf("the requests have %q, want %q", batches, want)
		}
	})
}
