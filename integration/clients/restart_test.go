package clients_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
)

func TestProducerOutlivesServe(t *testing.T) {
	t.Parallel()
	binary := buildCommand(t)
	t.Run("java", func(t *testing.T) { outliveServe(t, binary, java(t, kafkaClients, "Client")) })
	t.Run("librdkafka", func(t *testing.T) { outliveServe(t, binary, python(t, "confluent")) })
}

func buildCommand(t *testing.T) (binary string) {
	binary = filepath.Join(t.TempDir(), "minikafka")
	install.Output(t, "go", "build", "-C", "../..", "-o", binary, "./cmd/minikafka")
	return binary
}

// startServe starts a cluster that stops at a line of input, and returns its address.
func startServe(t *testing.T, binary string, flags ...string) (*process, string) {
	p := client{command: []string{binary}}.start(t, append([]string{"serve", "--json", "--stop-on-input"}, flags...)...)
	var started struct {
		Address string `json:"bootstrap_servers"`
	}
	if !p.next("the cluster's address", &started) {
		t.Fatal("serve has not started")
	}
	return p, started.Address
}

// outliveServe restarts serve without a data directory. Then a new producer takes turns with one that has kept running.
func outliveServe(t *testing.T, binary string, c client) {
	control := "--control=" + filepath.Join(filepath.Dir(binary), filepath.Base(t.Name()))
	serve := func(listen string) (*process, string) {
		return startServe(t, binary, "--brokers=1", "--topic="+topic, "--listen="+listen, control)
	}
	send := func(p *process, value string) {
		p.write("key\t" + value)
		var r record
		if !p.next("the acknowledgement of "+value, &r) || r.Error != "" {
			t.Fatalf("%s was not acknowledged: %s", value, r.Error)
		}
	}

	first, address := serve("127.0.0.1:0")
	old := c.start(t, "produce", address, topic, "idempotent")
	send(old, "before")
	first.write("stop")
	first.finish()

	second, _ := serve(address)
	producers := []*process{c.start(t, "produce", address, topic, "idempotent"), old}
	sent := []string{"new-1", "old-1", "new-2", "old-2", "new-3", "old-3"}
	for i, value := range sent {
		send(producers[i%2], value)
	}
	if stored := strings.Fields(install.Output(t, binary, "records", topic, control)); !slices.Equal(stored, sent) {
		t.Errorf("%q were acknowledged, but %q are stored", sent, stored)
	}
	second.write("stop")
	second.finish()
}
