package producertest

import (
	"context"
	"errors"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore"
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

// found is the error with which FailFast ends the open runs.
type found struct{ *job }

func (f found) Error() string { return "producertest: the run " + f.name() + " has a finding" }

// runUntilFinding is like runAll, but returns [explore.ErrFound] for a finding that ends the test. If other runs may have
// caused a finding, it repeats that run alone. If the repetition passes, the other runs continue, because they can show
// that the code shares a client. The finding stays, as it does without FailFast.
func (x *tester) runUntilFinding(ctx context.Context, jobs []*job) error {
	for {
		x.isTentative = x.FailFast && x.Parallel > 1 && len(jobs) > 1
		err := x.runAll(ctx, jobs)
		f, is := errors.AsType[found](err)
		if !is {
			return err
		}
		x.open = nil
		if !x.isTentative || f.ended.OnlyWitnessed().FailsTest() {
			return explore.ErrFound
		}
		x.isTentative = false
		alone := *f.job
		spec := x.spec(&alone)
		spec.Variant = "/alone"
		if err := x.try(ctx, &alone, spec, func() {}); err != nil {
			return err
		}
		if alone.failsTest() {
			f.state = alone.state
			return explore.ErrFound
		}
		jobs = lists.Filter(jobs, func(j *job) bool { return j.ended == nil })
	}
}

func (j *job) failsTest() bool { return j.ended != nil && j.ended.FailsTest() }
