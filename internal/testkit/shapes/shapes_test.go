package shapes_test

import (
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/shapes"
)

func TestShapes(t *testing.T) {
	shapes.Matrix{Library: shapes.FranzGo(), IsFranzGo: true, Every: 53}.Test(t)
}
