package producertest_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/audit"
)

func failFast(t *producertest.Test) { t.FailFast = true }

func withAcks(acks kgo.Acks) habit { return with(kgo.DisableIdempotentWrite(), kgo.RequiredAcks(acks)) }

// startedRuns has the name and the variant of each run that has got a cluster.
type startedRuns struct {
	mu    sync.Mutex
	names []string
}

// note is a change, which must be the last one.
func (s *startedRuns) note(test *producertest.Test) {
	host := test.Host
	test.Host = func(stage producertest.Stage, play producertest.Play) error {
		s.mu.Lock()
		s.names = append(s.names, stage.Name+stage.Variant)
		s.mu.Unlock()
		return host(stage, play)
	}
}

func TestFailFastEndsAtTheFirstFinding(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		habit  habit
		change change
		kind   audit.Kind
		// run has the finding, unless that is about the topic. It is repeated alone unless a broker has witnessed that.
		run        string
		isRepeated bool
	}{
		"acks=1":           {both(withAcks(kgo.LeaderAck()), with(kgo.MetadataMinAge(5*time.Second))), skip(), "lost", "single/crash-before-replication@2", false},
		"an ignored error": {firesAndForgets, skip(), "lost", "close-in-accident/write-refused@2", true},
		"a missing flush":  {both(firesAndForgets, lacksFlush), skip(), "lost", "close-at-once/try-1", true},
		"an unsafe topic":  {safe, config("min.insync.replicas", "1"), "unsafe", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var started startedRuns
			r := testShop(t, c.habit, c.change, failFast, started.note)
			mustFind(t, r, c.kind)
			mustSay(t, r, explore.Partial, "FAIL: 1 finding")
			isRepeated := slices.Contains(started.names, c.run+"/alone")
			if strings.Join(r.Findings[0].Runs, " ") != c.run || isRepeated != c.isRepeated || len(started.names) > 5 || r.Took > time.Second {
				t.Errorf("after %v and the runs %v:\n%s", r.Took, started.names, r)
			}
		})
	}
}

func TestFailFastMakesAllRunsOfAPass(t *testing.T) {
	t.Parallel()
	runs := only("single", "close-at-once", "growing/sends")
	duplicates := with(kgo.DisableIdempotentWrite())
	oneAtATime := func(t *producertest.Test) { t.Parallel = 1 }
	var usual, fast startedRuns
	mustPass(t, testShop(t, duplicates, runs, accept("duplicated"), oneAtATime, usual.note))
	r := testShop(t, duplicates, runs, accept("duplicated"), oneAtATime, failFast, fast.note)
	mustPass(t, r)
	mustOmit(t, r, "partial")
	if len(r.Findings) == 0 || len(fast.names) != len(usual.names) {
		t.Errorf("with the findings %v, the runs are %v instead of %v", r.Findings, fast.names, usual.names)
	}
	if usual.names[1] != "growing/sends" || strings.Join(fast.names[1:4], " ") != "close-at-once/try-1 single/crash-before-replication@2 growing/sends" {
		t.Errorf("the runs are %v with FailFast, and %v without", fast.names, usual.names)
	}
}

func TestFailFastContinuesIfAFindingDoesNotRecurAlone(t *testing.T) {
	t.Parallel()
	const racy = "close-at-once/try-1"
	losesOnce := func(test *producertest.Test) {
		others := test.Host
		test.Host = func(s producertest.Stage, play producertest.Play) error {
			if s.Name+s.Variant == racy {
				return hostOf(test, both(firesAndForgets, lacksFlush))(s, play)
			}
			return others(s, play)
		}
	}
	var started startedRuns
	r := testShop(t, safe, only("close-at-once", "single/crash-before-replication"), failFast, losesOnce, started.note)
	mustFind(t, r, "lost")
	mustOmit(t, r, "partial")
	if len(r.Runs) != 5 || !slices.Contains(started.names, racy+"/alone") {
		t.Errorf("after the runs %v:\n%s", started.names, r)
	}
}

func TestWitnessedFindingEndsTheTestAfterAnUnwitnessedOne(t *testing.T) {
	t.Parallel()
	neverConnects := func(s *shop) {
		s.send = func(records []workload.Record) { s.answer(records, nil) }
	}
	var started startedRuns
	r := testShop(t, withAcks(kgo.LeaderAck()), only("close-at-once", "single/crash-before-replication"), failFast,
		inRuns("close-at-once/try-1", neverConnects), started.note)
	mustSay(t, r, explore.Partial)
	if len(started.names) != 3 {
		t.Errorf("after the runs %v:\n%s", started.names, r)
	}
}

func TestNoRunWaitsForALostRecord(t *testing.T) {
	t.Parallel()
	idInHeader := func(s *shop) {
		s.send = func(records []workload.Record) {
			for _, r := range records {
				record := &kgo.Record{Key: []byte(r.Key), Headers: []kgo.RecordHeader{{Key: "id", Value: []byte(r.ID)}}}
				s.report(r, s.client.ProduceSync(s.ctx, record).FirstErr())
			}
		}
	}
	for name, c := range map[string]struct {
		habit habit
		run   string
	}{
		"acks=1":                 {withAcks(kgo.LeaderAck()), "single/crash-before-replication@2"},
		"an id in a header":      {both(withAcks(kgo.LeaderAck()), idInHeader), "single/crash-before-replication@2"},
		"a send after the close": {both(firesAndForgets, lacksFlush), "close-at-once/try-1"},
		"acks=0":                 {withAcks(kgo.NoAck()), "single/write-refused@3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, both(c.habit, with(kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }))), only(c.run))
			if mustFind(t, r, "lost"); r.Took > time.Second {
				t.Errorf("the runs took %v", r.Took)
			}
		})
	}
}

func TestEarlySuccessShortensNoOutage(t *testing.T) {
	t.Parallel()
	// The leader acknowledges a record with acks=1 in too-few-replicas, but nobody can read it until the followers return.
	for _, h := range []habit{firesAndForgets, withAcks(kgo.LeaderAck())} {
		if r := testShop(t, h, only("single/too-few-replicas@2")); r.Took < 10*time.Second {
			t.Errorf("the runs took only %v", r.Took)
		}
	}
}

func TestFailFastStillNoticesASharedClient(t *testing.T) {
	t.Parallel()
	hasClosedClient := func(s *shop) {
		s.send = func(records []workload.Record) { s.answer(records, kgo.ErrClientClosed) }
	}
	r := testShop(t, hasClosedClient, failFast, inRuns("first", safe))
	mustSay(t, r, "the code connected to the cluster of the first run, but not to that of growing")
}
