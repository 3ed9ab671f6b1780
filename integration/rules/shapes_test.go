package rules

import (
	"testing"

	"github.com/rcrowley/go-metrics"

	"github.com/minikafka/minikafka/internal/testkit/shapes"
)

func TestShapes(t *testing.T) {
	metrics.UseNilMetrics = true
	for name, library := range libraries {
		t.Run(name, shapes.Matrix{Library: library, IsFranzGo: name == "franz-go", Duplicates: name == "kafka-go"}.Test)
	}
}
