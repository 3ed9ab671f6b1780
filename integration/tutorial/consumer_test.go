package tutorial_test

import (
	"testing"

	"github.com/minikafka/minikafka/integration/install"
)

// TestConsumerExampleNamesEachMistake makes the mistakes that docs/GO.md suggests for its test of a consumer.
func TestConsumerExampleNamesEachMistake(t *testing.T) {
	t.Parallel()
	install.Need(t, "sh")
	const example = "integration/virtual/guide_test.go"
	for _, mistake := range []struct{ diff, run, finding string }{
		{"-FirstErr() != nil {\n+FirstErr() != nil && false {\n", "write-refused@bills", `Lost: "order-001" in bills/0`},
		{"-billed[id] = true\n+_ = billed\n", "redelivery", `Duplicated: "order-001" in bills`},
	} {
		careless := step{
			command:     "go test -C integration ./virtual -run TestBilling/" + mistake.run,
			shownOutput: read(t, "docs/GO.md"),
			files:       map[string]string{example: applyDiff(t, read(t, example), mistake.diff)},
		}
		careless.run(t, outcome{exitCode: 1, phrases: []string{mistake.finding}})
	}
}
