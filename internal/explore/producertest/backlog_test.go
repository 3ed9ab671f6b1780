package producertest_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// slowsDown sends its first 100 records quickly, as a rate limit with a burst does. Each later one waits for some time.
func slowsDown(wait time.Duration) habit {
	return func(s *shop) {
		sends := 0
		s.send = func(records []workload.Record) {
			for one := range slices.Chunk(records, 1) {
				pause := 20 * time.Millisecond
				if sends++; sends > 100 {
					pause = wait
				}
				if !notify.Sleep(s.ctx, pause) {
					return
				}
				s.answer(one, s.produceAndWait(one))
			}
		}
	}
}

func TestFloodGivesUpASlowBacklog(t *testing.T) {
	t.Parallel()
	r := testShop(t, behindQueue(slowsDown(time.Second), 1000, errShop), only("flood"), endsWithin(3*time.Minute), failOnUntested)
	mustPass(t, r)
	mustSay(t, r, "Note on the run flood/no-leader@2: It did not fill the queue, because the code was too slow")
	mustOmit(t, r, "Raise the -timeout")

	mustOmit(t, testShop(t, behindQueue(slowsDown(40*time.Millisecond), 1000, errShop), only("flood")), "too slow")
	mustFind(t, testShop(t, behindQueue(slowsDown(time.Hour), 1000, errShop), only("flood")), "hung")
}

func TestSteadyTellsASlowBacklogFromAHang(t *testing.T) {
	t.Parallel()
	runs := only("first", "steady/restarts/50")
	mustPass(t, testShop(t, slowsDown(time.Second), runs, failOnUntested))
	mustPass(t, testShop(t, behindQueue(slowsDown(time.Second), 1000, errShop), runs, failOnUntested))
	mustFind(t, testShop(t, slowsDown(time.Hour), runs), "hung")
}

// batchesUntil sends some records without waiting. Each later one first waits for some time.
func batchesUntil(quick int, wait time.Duration) habit {
	return func(s *shop) {
		sends := 0
		s.send = func(records []workload.Record) {
			for one := range slices.Chunk(records, 1) {
				if sends++; sends > quick && !notify.Sleep(s.ctx, wait) {
					return
				}
				s.produce(one)
			}
		}
	}
}

// inRuns gives a habit to the runs whose names have a prefix. The others get a safe shop, which sets the pace.
func inRuns(prefix string, h habit) change {
	return func(test *producertest.Test) {
		others := test.Host
		test.Host = func(s producertest.Stage, play producertest.Play) error {
			if strings.HasPrefix(s.Name, prefix) {
				return hostOf(test, h)(s, play)
			}
			return others(s, play)
		}
	}
}

func TestRunWhoseCodeSlowsDownIsRepeatedWithFewerRecords(t *testing.T) {
	t.Parallel()
	for _, run := range []string{
		"growing/sends", "growing/calls", "after-refusal/write-refused@2", "close-after-burst/healthy",
		"large-calls/crash-before-answer@half", "burst/leader-moves@half", "flood/no-leader@2", "long-life/healthy", "steady/restarts",
	} {
		t.Run(run, func(t *testing.T) {
			t.Parallel()
			slow := batchesUntil(400, 2*time.Second)
			if strings.HasPrefix(run, "steady/") { // Only a queue lets records pile up there.
				slow = behindQueue(slowsDown(3*time.Second), 1000, errShop)
			}
			r := testShop(t, safe, only(run), inRuns(run, slow))
			mustPass(t, r)
			mustSay(t, r, "Not tested: the run "+run+" with more than ", "raise --timeout")
			if last := r.Runs[len(r.Runs)-1]; last.Name != run || r.Took > 10*time.Minute {
				t.Errorf("after %v, the last run with a verdict is %s", r.Took, last.Name)
			}
		})
	}
}

func TestRepetitionStillFindsAMistake(t *testing.T) {
	t.Parallel()
	const run = "large-calls/crash-before-answer@half"
	careless := both(batchesUntil(400, time.Second), with(kgo.DisableIdempotentWrite()))
	mustFind(t, testShop(t, safe, only(run), inRuns(run, careless)), "duplicated")
	mustFind(t, testShop(t, safe, only(run), inRuns(run, batchesUntil(400, time.Hour))), "hung")
}

func TestRepetitionHasTheRecordsThatWereStored(t *testing.T) {
	t.Parallel()
	const run = "large-calls/too-few-replicas@2"
	for kind, copies := range map[audit.Kind]int{"lost": 0, "duplicated": 2} {
		errsOnceSlow := func(s *shop) {
			sends := 0
			s.send = func(records []workload.Record) {
				for one := range slices.Chunk(records, 1) {
					if sends++; sends > 400 && !notify.Sleep(s.ctx, time.Second) {
						return
					}
					if sends == 410 {
						s.answer(one, nil)
						one = slices.Repeat(one, copies)
					}
					s.produce(one)
				}
			}
		}
		mustFind(t, testShop(t, safe, only(run), inRuns(run, errsOnceSlow)), kind)
	}
}

func TestSlowResultsEndTheRun(t *testing.T) {
	t.Parallel()
	reportsSlowly := func(s *shop) {
		s.report = func(r workload.Record, err error) {
			notify.Sleep(s.ctx, time.Second)
			s.to.Result(r.ID, err)
		}
	}
	r := testShop(t, safe, only("close-after-burst"), inRuns("close-after-burst", reportsSlowly))
	mustPass(t, r)
	mustSay(t, r, "Not tested: the run close-after-burst/healthy with more than 6 records")
}

// A burst is sized for at most 10 s, and this one takes 150 s.
func TestBusyMachineCutsNoRun(t *testing.T) {
	t.Parallel()
	r := testShop(t, safe, only("close-after-burst"), inRuns("close-after-burst", batchesUntil(0, 150*time.Millisecond)), failOnUntested)
	if mustPass(t, r); recordsOfLastRow(r) != 1001 {
		t.Errorf("want the whole burst:\n%s", r)
	}
}

func TestChosenVolumeIsNeverCut(t *testing.T) {
	t.Parallel()
	r := testShop(t, batchesUntil(10, time.Second), only("close-after-burst/healthy/500"), failOnUntested)
	if mustPass(t, r); recordsOfLastRow(r) != 501 {
		t.Errorf("want all the records:\n%s", r)
	}
}

func TestCloseThatDeliversABacklogHidesNoLapse(t *testing.T) {
	t.Parallel()
	const run = "large-calls/too-few-replicas@2"
	stallsUntilItsClose := func(s *shop) {
		var stuck []workload.Record
		s.send = func(records []workload.Record) {
			if len(stuck) > 0 || s.delivered.Load() > 0 {
				stuck = append(stuck, records...)
				return
			}
			s.produce(records)
		}
		s.close = func() error {
			time.Sleep(30 * time.Second)
			s.produce(stuck)
			return s.client.Flush(s.ctx)
		}
	}
	r := testShop(t, safe, only(run), inRuns(run, stallsUntilItsClose))
	mustFind(t, r, "unrecovered")
	if recordsOfLastRow(r) < 9000 {
		t.Errorf("the run was given up:\n%s", r)
	}
}

func TestOpenRunsAreNamed(t *testing.T) {
	t.Parallel()
	for _, stuck := range []string{"first/healthy", "close-at-once/try-2"} {
		synctest.Test(t, func(t *testing.T) {
			var open string
			test := &producertest.Test{
				Topic: "orders", Cluster: cluster.NewOptions(), Only: []string{"close-at-once"}, Replay: func(name string) string { return name },
				Progress: func(p explore.Progress) { open = strings.Join(p.Open, " ") },
			}
			test.Cluster.Brokers = 3
			test.Host = hostOf(test, safe)
			inRuns(stuck, func(s *shop) { s.close = func() error { s.hang(); return nil } })(test)
			ctx, interrupt := context.WithCancel(t.Context())
			time.AfterFunc(30*time.Second, interrupt)
			r, err := test.Run(ctx)
			if err != nil || open != stuck {
				t.Fatalf("the progress names %q, want %q: %v", open, stuck, err)
			}
			mustSay(t, r, "Still open: "+stuck+".")
			time.Sleep(time.Minute) // The shops' goroutines end.
		})
	}
}

func TestAccidentsOfABurstReachASmallQueue(t *testing.T) {
	t.Parallel()
	for _, queue := range []int64{1, 10, 300} {
		small := func(s *shop) {
			with(kgo.ProducerLinger(100 * time.Millisecond))(s)
			refusesBeyond(queue)(s)
		}
		careless := func(s *shop) {
			small(s)
			with(kgo.DisableIdempotentWrite())(s)
		}
		for _, run := range []string{"burst/crash-before-answer@half/2000", "large-calls/crash-before-answer@half/2000"} {
			mustPass(t, testShop(t, small, only(run), failOnUntested))
			mustFind(t, testShop(t, careless, only(run)), "duplicated")
		}
	}
}

// promisesEarly reports a success when a record is in its queue, behind which is a rate limit. It silently drops the nth
// record, unless that is 0.
func promisesEarly(dropped int) habit {
	return func(s *shop) {
		batchesUntil(400, time.Second)(s)
		send := s.send
		queue, ended := make(chan workload.Record, 300), make(chan struct{})
		go func() {
			defer close(ended)
			for r := range queue {
				send([]workload.Record{r})
			}
		}()
		calls := 0
		s.send = func(records []workload.Record) {
			for _, r := range records {
				if calls++; calls != dropped {
					queue <- r
				}
				s.to.Result(r.ID, nil)
			}
		}
		s.close = func() error {
			close(queue)
			<-ended
			return s.client.Flush(s.ctx)
		}
	}
}

func TestNoRunIsGivenUpWhileTheCodeOwesARecord(t *testing.T) {
	t.Parallel()
	for _, run := range []string{"close-after-burst/healthy", "flood/no-leader@2", "long-life/healthy"} {
		t.Run(run, func(t *testing.T) {
			t.Parallel()
			// The records that are stored in time end before the dropped one, so a repetition would pass.
			r := testShop(t, safe, only(run), inRuns(run, promisesEarly(690)))
			mustFind(t, r, "lost")
			mustOmit(t, r, "withdrawn")
			if len(r.Findings) != 1 || r.Findings[0].Count != 1 || r.Took > 10*time.Minute {
				t.Errorf("after %v:\n%s", r.Took, r)
			}

			r = testShop(t, safe, only(run), inRuns(run, promisesEarly(0)))
			mustPass(t, r)
			mustSay(t, r, "Not tested: the run "+run+" with more than ")
		})
	}
}

func TestTimeThatEndsBeforeTheDebtIsPaidLeavesNoVerdict(t *testing.T) {
	t.Parallel()
	const run = "flood/no-leader@2"
	r := testShop(t, safe, only(run), inRuns(run, promisesEarly(690)), endsWithin(3*time.Minute))
	mustSay(t, r, "could not tell", "still owed records that it had reported as delivered", "raise that limit for this test")
}
