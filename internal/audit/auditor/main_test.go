package auditor

import (
	"os"
	"testing"
)

// TestMain turns the twin off. These tests choose their own bounds, and some change a ledger without [Ledger.update].
func TestMain(m *testing.M) {
	if err := os.Unsetenv(twinSwitch); err != nil {
		panic(err)
	}
	m.Run()
}
