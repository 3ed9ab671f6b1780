package proxy

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine/kafka/processes"
	"github.com/minikafka/minikafka/internal/testkit/proxied"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// withZooKeeper starts ZooKeeper and two brokers, and returns the addresses of the brokers when they know each other.
func withZooKeeper(ctx context.Context, t *testing.T, version string) []string {
	t.Helper()
	jars, err := reference.FetchRelease(ctx, version)
	if err != nil {
		t.Fatal(err)
	}
	zooKeeper := freeAddress(t)
	host, port, _ := net.SplitHostPort(zooKeeper)
	runJava(t, jars, "org.apache.zookeeper.server.ZooKeeperServerMain", map[string]string{
		"dataDir": t.TempDir(), "clientPortAddress": host, "clientPort": port, "admin.enableServer": "false",
	})
	brokers := []string{freeAddress(t), freeAddress(t)}
	for id, address := range brokers {
		configs := map[string]string{
			"broker.id": fmt.Sprint(id), "listeners": "PLAINTEXT://" + address, "log.dirs": t.TempDir(),
			"zookeeper.connect": zooKeeper, "zookeeper.connection.timeout.ms": "300000", "log.cleaner.dedupe.buffer.size": "16777216",
		}
		maps.Copy(configs, proxied.Configs)
		runJava(t, jars, "kafka.Kafka", configs)
	}
	for _, address := range brokers {
		for {
			live, err := rawclient.Brokers(ctx, address, 5*time.Second)
			if len(live) == len(brokers) {
				break
			}
			if !notify.Sleep(ctx, 100*time.Millisecond) { // Another process cannot notify the test.
				t.Fatalf("the broker at %s knows the brokers %v: %v", address, live, err)
			}
		}
	}
	return brokers
}

func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// runJava runs a class with a file of properties until the test ends. A failed test shows the end of its output.
func runJava(t *testing.T, jars, class string, properties map[string]string) {
	t.Helper()
	var text, output strings.Builder
	for name, value := range properties {
		fmt.Fprintf(&text, "%s=%s\n", name, escape.Property(value))
	}
	file := filepath.Join(t.TempDir(), "properties")
	if err := os.WriteFile(file, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	java, _ := processes.FindJava() // reference.Require has found it.
	cmd := exec.CommandContext(t.Context(), java, "-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", filepath.Join(jars, "*"), class, file)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // The end of the test has killed it.
		if t.Failed() {
			t.Logf("%s:\n%s", class, output.String()[max(0, output.Len()-2000):])
		}
	})
}
