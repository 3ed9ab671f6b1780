package supervisor

import (
	"context"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/run"
)

// withoutRetriedRecords returns a run without faults in which no failed attempt at the first call has left records, or r
// if it gets none. A service whose producer is still connecting may stop waiting, and refuse a call whose record is stored
// later. If that record counted as normal, each run without it would seem to have lost one.
//
// Nothing proves which attempt has caused a record, so the run is made again, and not corrected.
func (c *Command) withoutRetriedRecords(ctx context.Context, spec run.Spec, r run.Result) (run.Result, error) {
	const mostTries = 2
	isUsual := !spec.First && firstCallHasSurplus(spec.Baseline.Calls)
	if isUsual || r.Report.Fails() || !firstCallHasSurplus(r.Calls) {
		return r, nil
	}
	for range mostTries {
		again, err := c.runAgain(ctx, spec)
		if err != nil || again.Report.Fails() {
			return again, err
		}
		// A program that remembers the calls of an earlier run does less, which must not become normal either.
		if len(again.Outputs) >= len(r.Outputs) && !firstCallHasSurplus(again.Calls) {
			again.Exclusive = r.Exclusive
			return again, nil
		}
	}
	return r, nil
}

func (c *Command) runAgain(ctx context.Context, spec run.Spec) (run.Result, error) {
	spec.Occasion = "when it runs again without faults"
	r := c.newRun(spec)
	err := c.WithCluster(ctx, r)
	if err == nil {
		err = c.checkFaultless(r)
	}
	return r.result, err
}

// firstCallHasSurplus reports whether the first call was repeated, and has added more to some output than any other call.
func firstCallHasSurplus(calls []judge.Call) bool {
	if len(calls) < 2 || calls[0].Attempts < 2 {
		return false
	}
	for name := range calls[1].Caused { // An output that only the start writes to does not count.
		addsAsMany := func(c judge.Call) bool { return c.Caused[name].Len() >= calls[0].Caused[name].Len() }
		if !slices.ContainsFunc(calls[1:], addsAsMany) {
			return true
		}
	}
	return false
}
