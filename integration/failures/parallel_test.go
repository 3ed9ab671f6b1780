package failures

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
)

// parallelSuite fails in the last check of its cluster, which follows a parallel subtest.
func parallelSuite(t *testing.T) {
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Expect("orders", minikafka.Values("order-001")...)
	t.Run("order", func(t *testing.T) { t.Parallel() })
}

func TestLastCheckIsShownAfterParallelSubtests(t *testing.T) {
	t.Parallel()
	text := failureOf(t, "parallel suite")
	if !strings.Contains(text, "--- FAIL: TestOrders") || !strings.Contains(text, "order-001") {
		t.Errorf("want the test's name and the missing record in:\n%s", text)
	}
}
