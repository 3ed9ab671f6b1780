package proxy_test

import (
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/overlap"
)

func TestMain(m *testing.M) {
	overlap.Allow()
	m.Run()
}
