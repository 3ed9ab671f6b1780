package clients_test

import (
	"path/filepath"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/testkit/clientsuite"
)

func TestPython(t *testing.T) {
	t.Parallel()
	for _, program := range []struct {
		name   string
		admin  bool
		groups bool // It speaks the new group protocol.
		copies clientsuite.CopyOptions
	}{
		// confluent-kafka, which is librdkafka. Its send_offsets_to_transaction waits for ever for a group's coordinator that
		// is no more in the metadata.
		{name: "confluent", admin: true, groups: true, copies: clientsuite.CopyOptions{SpareGroup: true}},
		// Its transactions wait 30 s for a coordinator that has gone, and then some, before they look for the next.
		{name: "kafka_python", copies: clientsuite.CopyOptions{SpareTransaction: true}},
		{name: "aio"}, // aiokafka.
	} {
		t.Run(program.name, func(t *testing.T) {
			t.Parallel()
			client := python(t, program.name)
			t.Run("exactly once", func(t *testing.T) { exactlyOnce(t, client) })
			if program.admin {
				t.Run("admin", func(t *testing.T) { admin(t, client) })
			}
			t.Run("classic group", func(t *testing.T) { classicGroup(t, client) })
			t.Run("transactions", func(t *testing.T) { transactions(t, client, program.copies) })
			if program.groups {
				t.Run("groups", func(t *testing.T) { consumerGroups(t, client) })
			}
		})
	}
}

// python is one of the programs in Python.
func python(t *testing.T, program string) client {
	t.Helper()
	return client{
		command:  []string{"python3", filepath.Join("programs", program+".py")},
		env:      install.Python(t),
		consumes: true,
	}
}
