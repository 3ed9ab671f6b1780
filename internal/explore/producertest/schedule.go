package producertest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// This file fits the runs into the time of the test.

// inOrder returns some runs in the order in which they begin. Those that wait longest come first, unless the runs of the ten rules
// would then have to wait for them. Those that compute most follow, and the optional ones get the time that is left.
func (x *tester) inOrder(jobs []*job) []*job {
	long, others := split(jobs, func(j *job) bool { return j.Lasts > 0 })
	single, others := split(others, func(j *job) bool { return j.Workload == workload.Single })
	slices.SortStableFunc(long, func(a, b *job) int { return cmp.Compare(b.Lasts, a.Lasts) })
	slices.SortStableFunc(others, func(a, b *job) int { return b.volume - a.volume })
	first := slices.Concat(long, single)
	if len(first) > x.Parallel {
		first = single
		others = slices.Concat(long, others)
	}
	optional, others := split(others, func(j *job) bool { return j.isOptional })
	return slices.Concat(first, others, optional)
}

// timeFor returns the time that must be left for a run to begin. An optional run gets enough even for slow code, because
// a run that is cut off fails the test.
func (x *tester) timeFor(j *job) time.Duration {
	const (
		aroundOutage = 8 * time.Second // for a client to find its way
		rounds       = 4               // for the dozen records that slow code may get
	)
	needed := x.pace.Start + cmp.Or(j.Lasts, accident.LongOutage) + aroundOutage
	if j.isOptional {
		needed += aroundOutage + rounds*x.pace.Round
	}
	return needed
}

// raiseTimeout asks for a -timeout that is enough for all runs, and longer than the one that the test has.
func (x *tester) raiseTimeout() string {
	var all time.Duration
	for _, j := range x.jobs {
		all += x.timeFor(j)
	}
	wanted := max(all/time.Duration(x.Parallel)+x.Timeout, 2*x.Deadline.Sub(x.begun))
	return fmt.Sprintf("Raise the -timeout of go test to %.0fm or more.", math.Ceil(wanted.Minutes()))
}
