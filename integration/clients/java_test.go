package clients_test

import (
	"path/filepath"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/testkit/clientsuite"
)

const (
	kafkaClients = "4.4.0"
	// The oldest that Kafka 4 serves (KIP-896).
	oldKafkaClients = "2.1.0"
)

func TestJava(t *testing.T) {
	t.Parallel()
	t.Run(kafkaClients, func(t *testing.T) {
		t.Parallel()
		client, administrator := java(t, kafkaClients, "Client"), java(t, kafkaClients, "Administrator")
		t.Run("exactly once", func(t *testing.T) { exactlyOnce(t, client) })
		t.Run("lost with acks=1", func(t *testing.T) { lost(t, client) })
		t.Run("admin", func(t *testing.T) { admin(t, administrator) })
		member, copier := java(t, kafkaClients, "Member"), java(t, kafkaClients, "Copier")
		t.Run("classic group", func(t *testing.T) { classicGroup(t, member) })
		t.Run("groups", func(t *testing.T) { consumerGroups(t, member) })
		t.Run("transactions", func(t *testing.T) { transactions(t, copier, clientsuite.CopyOptions{}) })
		t.Run("share groups", func(t *testing.T) { shareGroups(t, java(t, kafkaClients, "Sharer")) })
	})
	t.Run(oldKafkaClients, func(t *testing.T) {
		t.Parallel()
		client, copier := java(t, oldKafkaClients, "Client"), java(t, oldKafkaClients, "Copier")
		t.Run("exactly once", func(t *testing.T) { exactlyOnce(t, client) })
		t.Run("transactions", func(t *testing.T) { transactions(t, copier, clientsuite.CopyOptions{}) })
	})
}

// java is org.apache.kafka:kafka-clients, and one of the programs.
func java(t *testing.T, version, program string) client {
	t.Helper()
	const oauth = "com.fasterxml.jackson.core:jackson-databind:2.23.1" // The client reads OAuth tokens with it.
	return client{
		command:  install.Java(t, filepath.Join("programs", program+".java"), "org.apache.kafka:kafka-clients:"+version, oauth),
		consumes: true,
	}
}
