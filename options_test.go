package minikafka_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

// TestAcceptLoss opens a directory that lacks the only replica of one of two partitions. TestPowerCut in
// internal/storage/datadir tests what SafeCommits adds.
func TestAcceptLoss(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	options := []minikafka.Option{minikafka.Brokers(2), minikafka.DataDir(dir), minikafka.SafeCommits()}
	t.Run("write", func(t *testing.T) {
		orders := minikafka.Topic("orders", 2, minikafka.Replicas(0, 0), minikafka.Replicas(1, 1))
		c := minikafka.Start(t, append(options, orders)...)
		c.Produce("orders", 0, minikafka.Values("kept")...)
		c.Produce("orders", 1, minikafka.Values("lost")...)
	})
	if err := os.Remove(filepath.Join(dir, "broker-1.db")); err != nil {
		t.Fatal(err)
	}

	refused, err := minikafka.New(options...)
	if err == nil {
		_ = refused.Close()
		t.Fatal("the directory opens without AcceptLoss")
	}
	if !strings.Contains(err.Error(), "AcceptLoss") {
		t.Errorf("the error does not name the option: %v", err)
	}

	for _, once := range []minikafka.Option{minikafka.AcceptLoss(), nil} {
		t.Run("open", func(t *testing.T) {
			c := minikafka.Start(t, append(options, once)...)
			if got := minikafka.Strings(c.Records("orders")); !slices.Equal(got, []string{"kept"}) {
				t.Errorf("the records are %q, want only the one of broker 0", got)
			}
		})
	}
}

func TestListenAndAdvertise(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.InMemory(), minikafka.Brokers(2), minikafka.Listen("127.0.0.1:7000"), minikafka.Advertise("kafka.test:8000"))
	if got, want := c.Bootstrap(), "kafka.test:8000,kafka.test:8001"; got != want {
		t.Errorf("the brokers advertise %s, want %s", got, want)
	}
	conn, err := c.DialContext(t.Context(), "tcp", "127.0.0.1:7001")
	if err != nil {
		t.Fatalf("the second broker does not listen on the next port: %v", err)
	}
	_ = conn.Close()
}

func TestKafkaLooksInItsHome(t *testing.T) {
	t.Parallel()
	c, err := minikafka.New(minikafka.Kafka(filepath.Join(t.TempDir(), "no-release")))
	if err == nil {
		_ = c.Close()
		t.Fatal("a cluster starts without Apache Kafka")
	}
	if !strings.Contains(err.Error(), "no-release") {
		t.Errorf("the error does not name the directory: %v", err)
	}
}

func TestLoggerIgnoresLogLevel(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	logger := slog.New(slog.NewTextHandler(&log, nil))
	minikafka.Start(t, minikafka.Logger(logger), minikafka.LogLevel(slog.LevelError), minikafka.Topic("orders", 1)).Close()
	if !strings.Contains(log.String(), "level=INFO") {
		t.Errorf("the logger got %q", log.String())
	}
}

func TestChaosChoosesFromAllMishaps(t *testing.T) {
	t.Parallel()
	schedule := func(kinds []minikafka.Mishap) string {
		run, err := minikafka.Start(t, minikafka.Brokers(3)).Unchecked().Chaos(1, minikafka.ChaosOptions{For: time.Hour, Kinds: kinds})
		if err != nil {
			t.Fatal(err)
		}
		return run.String()
	}
	all := minikafka.Mishaps()
	if usual := schedule(nil); schedule(all) != usual || schedule(all[1:]) == usual {
		t.Errorf("%v are not the kinds of the default schedule:\n%s", all, usual)
	}
}

func TestStatusNamesThePortBehindAnAdvertisedAddress(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.InMemory(), minikafka.Advertise("proxy.example:19092"))
	s := c.Status()
	conn, err := c.Dial("tcp", s.Brokers[0].Listen)
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
	if want := "proxy.example:19092, listens on " + s.Brokers[0].Listen; !strings.Contains(s.String(), want) {
		t.Errorf("want %q in:\n%v", want, s)
	}
	if listen := minikafka.Start(t).Status().Brokers[0].Listen; listen != "" {
		t.Errorf("a broker that advertises its own address has Listen %q", listen)
	}
}

func TestOptionsOfNodesAddUp(t *testing.T) {
	t.Parallel()
	var o minikafka.Options
	for _, option := range []minikafka.Option{
		minikafka.BrokerConfig(1, "a", "1"), minikafka.BrokerConfig(1, "b", "2"), minikafka.ControllerConfig("c", "3"), minikafka.Feature("d", 4),
	} {
		option(&o)
	}
	if len(o.BrokerConfigs[1]) != 2 || o.ControllerConfigs["c"] != "3" || o.Features["d"] != 4 {
		t.Errorf("options: %+v", o)
	}
}
