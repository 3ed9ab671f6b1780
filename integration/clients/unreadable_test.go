package clients_test

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/testkit/child"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
)

// sendWithSaramasDefaults sends two records with acks=1.
func sendWithSaramasDefaults(t *testing.T, address string) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer([]string{address}, config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for range 2 {
		if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("a book")}); err != nil {
			t.Fatal(err)
		}
	}
}

func mustExplainUnreadableRecords(t *testing.T, log string) {
	t.Helper()
	if n := strings.Count(log, "consumers cannot read it while its partition has fewer in-sync replicas"); n != 1 {
		t.Errorf("want one warning, but the log has %d:\n%s", n, log)
	}
}

func TestLogOfAGoTestExplainsUnreadableRecords(t *testing.T) {
	t.Parallel()
	users := new(faketest.T)
	faketest.Run(func() {
		defer users.End()
		c := minikafka.Start(users, minikafka.Brokers(3),
			minikafka.Topic(topic, 1, minikafka.Replicas(0, 0, 1, 2), minikafka.TopicConfig("min.insync.replicas", "2")))
		c.Broker(1).Shutdown()
		c.Broker(2).Shutdown()
		sendWithSaramasDefaults(t, c.Broker(0).Addr())
		if records := c.Records(topic); len(records) > 0 {
			t.Errorf("%d records are readable", len(records))
		}
		c.Broker(1).Restart() // as the warning advises
		c.Wait("both records", func() bool { return len(c.Records(topic)) == 2 })
	})
	if users.Failure != "" {
		t.Error(users.Failure)
	}
	mustExplainUnreadableRecords(t, strings.Join(users.Logs, "\n"))
}

func TestServeExplainsUnreadableRecords(t *testing.T) {
	t.Parallel()
	binary := buildCommand(t)
	control := "--control=" + filepath.Join(filepath.Dir(binary), "control")
	command := []string{
		binary, "serve", "--json", "--stop-on-input", "--listen=127.0.0.1:0", control, "--topic=" + topic + "=0:1:2,min.insync.replicas=2",
	}
	var log bytes.Buffer
	server := &process{Program: child.Start(t, command, nil, &log), t: t, name: "serve"}
	var started struct {
		Addresses string `json:"bootstrap_servers"`
	}
	if !server.next("the cluster's addresses", &started) {
		t.Fatal("serve has not started")
	}
	install.Output(t, binary, "shutdown", "1", control)
	install.Output(t, binary, "shutdown", "2", control)
	sendWithSaramasDefaults(t, strings.Split(started.Addresses, ",")[0])
	server.write("stop")
	server.finish()
	mustExplainUnreadableRecords(t, log.String())
}
