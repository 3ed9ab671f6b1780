package explore

import (
	"cmp"
	"context"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// baseline is what the program does without faults.
type baseline struct {
	*judge.Normal
	// histories are those of the runs without faults, if runs are saved.
	histories []judge.History
	// took is the time of the first run.
	took time.Duration
	// inputs is the number of records of --input.
	inputs int
	// service is set if the program does not end by itself. Then stopCode is its exit code after SIGTERM.
	service  bool
	stopCode int
	// commitsOnStop is set if it commits only when it gets SIGTERM, and commitsAtWork if it does so earlier.
	commitsOnStop, commitsAtWork bool
	// endless is set if it takes no work, and never stops sending.
	endless bool
	// longestSilence is the longest after which it goes on with its work.
	longestSilence time.Duration
	// untilCommit is the time from each landmark to its first commit.
	untilCommit [landmarkCount]time.Duration
	// callsFeed is set if the calls of --drive write its input.
	callsFeed bool
	// unread is the number of records that it leaves unread.
	unread int
	// leftovers are what --results printed before the first run.
	leftovers []byte

	// The points of a target are those after skipped, up to last.
	skipped, last counts
	batches       map[accident.Target][]batch
	// scattered topics have their records in other partitions from run to run, and noise topics get no accidents.
	scattered, noise map[string]bool
	reads            map[string]bool
	// inGroup is set if it joins a group or commits, and subscribes if its group rebalances.
	inGroup, subscribes bool
	// session is the timeout of its members. evictedAfter is their poll interval instead, if that can be waited for.
	session, evictedAfter time.Duration
	replicas              map[string]int
	brokers               int
	// unsupported are the accidents that the engine cannot stage.
	unsupported []accident.Kind
}

// learn runs the program without faults: alone, and then again to see what varies.
func (e *explorer) learn(ctx context.Context) error {
	first := e.newRun(scenario{})
	if err := e.faultless(ctx, first, "without faults"); err != nil {
		return err
	}
	if first.note != "" {
		e.report.note("%s", first.note)
	}
	e.saveMemory(&first.observed.History)
	e.normal = newBaseline(first)
	if err := e.checkEvidence(first); err != nil {
		return err
	}
	others, err := e.repeat(ctx)
	if err != nil {
		return err
	}
	e.normal = newBaseline(first, others...)
	e.describe()
	return cmp.Or(e.checkLeftovers(others), e.checkEvidence(first), e.checkEyesight())
}

func newBaseline(first *Run, others ...*Run) *baseline {
	o := first.observed
	histories := []judge.History{o.History}
	for _, r := range others {
		histories = append(histories, r.observed.History)
	}
	n := &baseline{
		Normal:       relearn(others, histories),
		took:         first.report.Took,
		scattered:    map[string]bool{},
		noise:        first.noise(),
		reads:        o.reads,
		inGroup:      o.count(joins...)+o.count("OffsetCommit", "TxnOffsetCommit") > 0,
		session:      o.session,
		batches:      o.batches,
		subscribes:   len(o.joins) > 0,
		evictedAfter: o.session,
		replicas:     map[string]int{},
		brokers:      o.brokers,
	}
	if o.pollInterval <= time.Minute {
		n.evictedAfter = max(o.session, o.pollInterval)
	}
	for _, story := range accident.Stories {
		if story.Supported(first.cluster) != nil {
			n.unsupported = append(n.unsupported, story.Kind)
		}
	}
	if first.options.Save != "" {
		n.histories = histories
	}
	if first.program != nil {
		n.learnProgram(first.program)
	}
	for topic, l := range o.layouts {
		n.replicas[topic] = l.replicas
		n.noise[topic] = n.noise[topic] || n.Sorts[topic] == judge.Noise
		// A sticky partitioner puts all records into one partition, which it chooses at random.
		sticky := l.partitions > 1 && len(l.placement) == 1
		random := n.Sorts[topic] == judge.Masked || n.Sorts[topic] == judge.Counted
		moves := slices.ContainsFunc(others, func(r *Run) bool { return !maps.Equal(l.placement, r.observed.layouts[topic].placement) })
		n.scattered[topic] = sticky || random || moves
	}
	n.skipped, n.last = first.pointRange()
	for _, r := range others {
		n.narrow(r.pointRange())
	}
	return n
}

// relearn learns from all runs, unless the later ones add nothing to the first. Large runs take seconds to learn.
func relearn(later []*Run, all []judge.History) *judge.Normal {
	differs := func(h judge.History) bool { return len(h.Calls) > 0 || !maps.Equal(h.Outputs, all[0].Outputs) }
	if len(later) == 0 || slices.ContainsFunc(all, differs) {
		return judge.Learn(all...)
	}
	return later[0].normal.Normal
}

func (n *baseline) learnProgram(s *supervisor) {
	n.service = n.End == judge.Stopped || s.Service
	n.stopCode = s.last.exitCode
	n.endless = s.last.endless
	n.longestSilence = s.last.longestSilence
	n.unread = s.last.unread
	n.untilCommit = s.landmarks.untilCommit()
	n.callsFeed = s.callers.fed.Load()
	n.commitsOnStop = s.last.uncommitted > n.Input.Uncommitted
	n.commitsAtWork = n.Commits() && !n.commitsOnStop
	n.leftovers = s.results.before
	n.inputs = s.feeder.total
}

// pointRange returns the numbers of the records and requests that can have an accident: those after skipped, up to last.
func (r *Run) pointRange() (skipped, last counts) {
	skipped = maps.Clone(r.observed.workload)
	last = maps.Clone(r.observed.seen)
	if r.program != nil {
		r.program.driver.exclude(skipped, last)
	}
	return skipped, last
}

// narrow keeps the points that another run has too.
func (n *baseline) narrow(skipped, last counts) {
	for target, count := range n.last {
		n.skipped[target] = max(n.skipped[target], skipped[target])
		n.last[target] = min(count, last[target])
		if target.Request == "OffsetCommit" { // later runs do not wait for a commit that comes by the clock
			n.last[target] = max(n.last[target], min(count, 1))
		}
	}
}

// saveMemory makes fewer runs at a time if each has many records, and collects their garbage sooner.
func (e *explorer) saveMemory(first *judge.History) {
	const recordsAtOnce, gcPercent = 500_000, 10
	records := first.Input.Records
	for _, out := range first.Outputs {
		records += out.Records.Len()
	}
	if fits := max(1, recordsAtOnce/max(1, records)); fits < e.Parallel && e.ParallelIsDefault {
		e.Parallel = fits
		e.report.note("At most %s at a time, to save memory: each has %d records.", plural(fits, "run"), records)
	}
	if records > recordsAtOnce && e.Program != nil { // the process of a test is the user's
		debug.SetGCPercent(gcPercent)
	}
}

// repeat returns further runs without faults. It finds out whether runs can share the machine.
func (e *explorer) repeat(ctx context.Context) ([]*Run, error) {
	var pair []*Run
	failed := false
	if e.Parallel > 1 {
		pair = []*Run{e.newRun(scenario{}), e.newRun(scenario{})}
		e.beginHeadStart(ctx)
		failed = !e.overlap(ctx, pair)
		if !failed && e.normal.distance(pair...) == sameValues {
			return pair, nil
		}
	}
	e.abandonHeadStart()
	alone := e.newRun(scenario{})
	if err := e.faultless(ctx, alone, "when it runs again without faults (does it keep state that must be reset?)"); err != nil {
		return nil, err
	}
	if failed || e.normal.distance(pair...) > e.normal.distance(alone) {
		e.Parallel = 1
		e.report.note("One run at a time: runs without faults disturb each other, as by a port or a file that they share.")
		return []*Run{alone}, nil
	}
	return append(pair, alone), nil
}

// overlap runs two runs, and reports whether both succeed. Neither gets its first work done before the other has
// come as far, or has ended.
func (e *explorer) overlap(ctx context.Context, pair []*Run) bool {
	var wg sync.WaitGroup
	var errs [2]error
	there := [2]chan struct{}{make(chan struct{}), make(chan struct{})}
	for i, r := range pair {
		arrive := sync.OnceFunc(func() { close(there[i]) })
		if e.Program != nil {
			r.meet = func() {
				arrive()
				<-there[1-i]
			}
		}
		wg.Go(func() {
			defer arrive()
			errs[i] = e.faultless(ctx, r, "beside another run")
		})
	}
	wg.Wait()
	return cmp.Or(errs[:]...) == nil
}

// The distances of runs from the first one.
const (
	sameValues = iota
	otherValues
	otherNumbers
)

func (n *baseline) distance(runs ...*Run) int {
	distance := sameValues
	for _, r := range runs {
		if maps.Equal(n.Outputs, r.observed.Outputs) {
			continue
		}
		both := judge.Learn(n.History, r.observed.History)
		for name, sort := range both.Sorts {
			switch {
			case sort != judge.Noise && sort != judge.State && both.Varies(name):
				distance = otherNumbers
			case sort == judge.Masked || sort == judge.Counted:
				distance = max(distance, otherValues)
			}
			if r.observed.Outputs[name].Records.Len() == 0 && n.Outputs[name].Records.Len() > 0 && !n.noise[name] {
				distance = otherNumbers
			}
		}
	}
	return distance
}

// describe adds to the report what is normal, and what follows from it.
func (e *explorer) describe() {
	n, r := e.normal, e.report
	r.describe(n.Normal, e.rules())
	r.unlike = e.Unlike
	if n.endless {
		r.note("The program keeps sending, so it gets SIGTERM after each accident. If it would end by itself, add --job and raise --timeout.")
	} else if n.service {
		r.note("The program is a service: it gets SIGTERM when its work is done.")
	}
}
