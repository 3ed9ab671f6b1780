//go:build unix

package command_test

import (
	"fmt"
	"testing"
)

func TestFirstAccidentOfAServiceHasAHeadStart(t *testing.T) {
	t.Parallel()
	// The second and the third run can only begin their work when a fourth one has started.
	const line = "minikafka explore --topic in:1 --input in=ann,bob --quiet-for 3s --runs 1 " + countRuns +
		`--results '%s' -- sh -c 'while grep -qxE "xx|xxx" runs; do sleep 0.1; done; exec program in-order'`
	for name, c := range map[string]struct{ results, runs string }{
		"its result is used":                 {"cat $MINIKAFKA_RUN_DIR/rows", "^x{4}$"},
		"it is dropped, as the results vary": {`sed "s/$/ at port $MINIKAFKA_PORT/" $MINIKAFKA_RUN_DIR/rows`, "^x{5,6}$"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := newShell(t)
			x.expect(fmt.Sprintf(line, c.results), 0, "1 run with an accident: 1 was fine")
			x.expect("cat runs", 0, c.runs)
		})
	}
}

// Runs without faults must not write to a shared file while the first accident may lose something from it.
func TestNoHeadStartWithAnExplicitParallel(t *testing.T) {
	t.Parallel()
	// Each run notes its start with an x, and its end with a dot.
	const line = "minikafka explore --topic in:1 --input in=ann,bob --quiet-for 3s --runs 1 --parallel 3 " + countRuns +
		`--results 'cat $MINIKAFKA_RUN_DIR/rows' --check 'printf . >>runs' -- program in-order`
	x := newShell(t)
	x.expect(line, 0, "1 run with an accident: 1 was fine")
	x.expect("cat runs", 0, `^x\.xx\.\.x`)
}
