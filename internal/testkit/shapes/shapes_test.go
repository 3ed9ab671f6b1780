package shapes_test

import (
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/shapes"
)

func TestShapes(t *testing.T) {
	sample := []string{
		"plain,acks-1", "random-name,none", "random-name,retry-reorders", "reads-back,no-flush",
		"results-reported-at-the-end,retry-reorders",
	}
	shapes.Matrix{Library: shapes.FranzGo(), IsFranzGo: true, KeepsEpoch: true, Sample: sample}.Test(t)
}
