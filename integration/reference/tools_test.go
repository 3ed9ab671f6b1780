package reference_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/testkit/golden"
	"github.com/minikafka/minikafka/server/cluster"
)

// TestTools runs Kafka's command line tools against minikafka, and compares what they print with what they print on Apache Kafka.
// With -update, it runs them against Apache Kafka, and records what they print.
func TestTools(t *testing.T) {
	reference.Require(t)
	const path = "testdata/tools.txt"
	recorded, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if golden.Updating() {
		c := start(t, reference.Config{Format: []string{"--release-version", "4.2"}, Properties: authorizer()})
		if err := os.WriteFile(path, []byte(runTools(t, c.Addrs()[1], string(recorded))), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Parallel()
	c := minikafka.Start(t, func(o *cluster.Options) { o.BrokerIDs, o.Configs = []int32{1, 2, 3}, authorizer() }, minikafka.Racks("r1", "r2", "r3"),
		func(o *cluster.Options) { o.Features = map[string]int16{"metadata.version": 29, "share.version": 1} }) // Kafka 4.2's
	want := strings.Split(string(recorded), "\n$ ")
	got := strings.Split(runTools(t, c.Broker(1).Addr(), string(recorded)), "\n$ ")
	if len(got) != len(want) {
		t.Fatalf("%d of %d commands ran", len(got), len(want))
	}
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("minikafka:\n$ %s\nApache Kafka:\n$ %s", got[i], want[i])
		}
	}
}

// authorizer lets the tools change ACLs, and do everything.
func authorizer() map[string]string {
	return map[string]string{"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
}

// runTools runs the commands of a script, and returns them with what they print. What differs from run to run has fixed names.
func runTools(t *testing.T, broker, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	jars, err := reference.Fetch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dlog4j2.level=OFF", "-Dlog4j2.statusLoggerLevel=OFF",
		"-Djava.io.tmpdir="+t.TempDir(), "-cp", filepath.Join(jars, "*"), "testdata/Tools.java", broker)
	cmd.Stdin = strings.NewReader(script)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("the tools: %v\n%s", err, out)
	}
	text := string(out)
	for _, r := range []struct{ pattern, name string }{
		{`null\nTools\$Ended\n(\tat .*\n)+\n`, ""},
		{`\tat .*\n`, ""},
		{`127\.0\.0\.1:\d+( +\(\d\))?`, "ADDRESS"},
		{`((?:TopicId|ClusterId|"directoryId"): +"?)[\w-]{22}`, "${1}ID"},
		{`((?:Epoch|HighWatermark|MaxFollowerLag|MaxFollowerLagTimeMs): +)\d+`, "${1}N"},
		{`((?:LeaderId|"id"): +)\d+`, "${1}N"},
		{`Local controller \d+`, "Local controller"},
		{`"/[^"]*"`, `"DIRECTORY"`},
	} {
		text = regexp.MustCompile(r.pattern).ReplaceAllString(text, r.name)
	}
	return text
}
