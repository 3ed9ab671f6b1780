package producertest

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// revealing are the short runs that show the most common mistakes: a missing flush, an ignored error, and too few acks.
// The one without a fault begins first, because it explains a loss best. A close follows the refusal, because other
// workloads first wait whether the code sends the record again.
var revealing = []string{"close-at-once/try-1", "close-in-accident/write-refused@2", "single/crash-before-replication@2"}

// takeRevealing returns the runs that FailFast begins with, and the others. Without it, they would only delay the long runs.
func (x *tester) takeRevealing(jobs []*job) (early, others []*job) {
	place := func(j *job) int { return slices.Index(revealing, j.name()) }
	early, others = split(jobs, func(j *job) bool { return x.FailFast && place(j) >= 0 })
	slices.SortFunc(early, func(a, b *job) int { return place(a) - place(b) })
	return early, others
}

// checkFinding returns [explore.ErrFound] if the open runs must end, now that a run has ended. Code that keeps the client of
// the first run would fail in each later one, so a finding there counts only when one of them has seen the code connect.
func (x *tester) checkFinding(j *job) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if j.failsTest() {
		x.found = cmp.Or(x.found, j)
	}
	if x.FailFast && x.found != nil && (j.Workload == workload.First || j.hasConnected) {
		return explore.ErrFound
	}
	return nil
}

// runUntilFinding is like runAll, but repeats a run alone if other runs may have caused the finding that has ended them.
// If the repetition passes, they continue, because they can show that the code shares a client. The finding stays, as it
// does without FailFast.
func (x *tester) runUntilFinding(ctx context.Context, jobs []*job) error {
	for {
		err := x.runAll(ctx, jobs)
		wasAlone := x.Parallel == 1 || len(jobs) == 1
		if !errors.Is(err, explore.ErrFound) || wasAlone || slices.ContainsFunc(jobs, (*job).hasWitnessedFinding) {
			return err
		}
		alone := *x.found
		spec := x.spec(&alone)
		spec.Variant = "/alone"
		x.found, x.open = nil, nil
		if failed := x.try(ctx, &alone, spec, func() {}); failed != nil || alone.failsTest() {
			return cmp.Or(failed, err)
		}
		jobs = lists.Filter(jobs, func(j *job) bool { return j.ended == nil })
	}
}

func (j *job) failsTest() bool { return j.ended != nil && j.ended.FailsTest() }

func (j *job) hasWitnessedFinding() bool {
	return j.ended != nil && j.ended.OnlyWitnessed().FailsTest()
}
