package tutorial_test

import (
	"testing"

	"github.com/minikafka/minikafka/integration/install"
)

// TestConsumerExampleNamesADroppedRecord makes the mistake that docs/GO.md suggests for its test of a consumer.
func TestConsumerExampleNamesADroppedRecord(t *testing.T) {
	t.Parallel()
	install.Need(t, "sh")
	const example = "integration/virtual/guide_test.go"
	const ignoreTheError = "-FirstErr() != nil {\n+FirstErr() != nil && false {\n"
	careless := step{
		command:     "go test -C integration ./virtual -run TestBilling/write-refused@bills",
		shownOutput: read(t, "docs/GO.md"),
		files:       map[string]string{example: applyDiff(t, read(t, example), ignoreTheError)},
	}
	careless.run(t, outcome{exitCode: 1, phrases: []string{`Lost: "order-001" in bills/0`}})
}
