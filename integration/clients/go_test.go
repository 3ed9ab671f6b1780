package clients_test

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rcrowley/go-metrics"

	"github.com/minikafka/minikafka/internal/testkit/clientsuite"
)

// TestMain takes sarama's metrics out: their goroutine ticks for ever, which no
// bubble survives.
func TestMain(m *testing.M) {
	metrics.UseNilMetrics = true
	os.Exit(m.Run())
}

// runSuite runs the cases of internal/testkit/clientsuite through a client in Go.
func runSuite(t *testing.T, client clientsuite.Client) {
	for _, s := range clientsuite.For(client) {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			if s.Virtual {
				synctest.Test(t, func(t *testing.T) {
					// The last cleanup: goroutines of sarama's end a moment after Close.
					t.Cleanup(func() { time.Sleep(time.Minute) })
					s.Run(&clientsuite.Env{TB: t, Client: client, Virtual: true})
				})
				return
			}
			s.Run(&clientsuite.Env{TB: t, Client: client})
		})
	}
}
