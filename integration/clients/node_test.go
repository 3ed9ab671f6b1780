package clients_test

import (
	"path/filepath"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/testkit/clientsuite"
)

func TestKafkaJS(t *testing.T) {
	t.Parallel()
	client := node(t)
	t.Run("exactly once", func(t *testing.T) { exactlyOnce(t, client) })
	t.Run("admin", func(t *testing.T) { admin(t, client) })
	t.Run("classic group", func(t *testing.T) { classicGroup(t, client) })
	t.Run("transactions", func(t *testing.T) { transactions(t, client, clientsuite.CopyOptions{}) })
}

// node is kafkajs, which consumes as a member of a group only. It has no dependencies.
func node(t *testing.T) client {
	t.Helper()
	return client{
		command: []string{"node", filepath.Join("programs", "kafkajs.js")},
		env:     install.Node(t),
	}
}
