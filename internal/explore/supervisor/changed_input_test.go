//go:build unix

package supervisor_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/supervisor"
)

// A check may clean up, so it follows a control run too. It is expected to fail there, because the input was changed.
func TestCheckIsCalledAfterControlRunButCannotObject(t *testing.T) {
	t.Parallel()
	command := &supervisor.Command{Args: []string{"true"}, Job: true, Check: "echo cleaned up; false", Quiet: time.Second}
	command.WithCluster = func(ctx context.Context, r *supervisor.Run) error {
		c, err := minikafka.New()
		if err != nil {
			return err
		}
		defer c.Close()
		return r.Execute(ctx, c, nil)
	}
	result, err := command.Run(t.Context(), run.Spec{InputChange: &judge.Change{}, Baseline: scenario.NoBaseline(), Limit: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(result.Report.Output, "cleaned up") {
		t.Errorf("--check was not called; the output is %q", result.Report.Output)
	}
	if result.Objection != "" || result.Report.Fails() {
		t.Errorf("--check has objected: %s", result.Report.Verdict())
	}
}
