// Package withtwin gives each ledger of the audit a twin with tiny bounds (server/audit/twin.go). Each package whose tests
// can start a cluster or a proxy imports it in a file twin_test.go.
package withtwin

import (
	"os"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/twin"
)

func init() { //nolint:gochecknoinits // Otherwise each package would need a TestMain.
	isBenchmark := slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench=") })
	twin.Enabled = !isBenchmark // Benchmarks measure what users get.
}
