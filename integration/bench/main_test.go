package bench

import (
	"os"
	"testing"
)

// TestMain turns the audit's twin off, because this package measures what users get.
func TestMain(m *testing.M) {
	if err := os.Unsetenv("MINIKAFKA_AUDIT_TWIN"); err != nil {
		panic(err)
	}
	m.Run()
}
