package producertest_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file tests code with keys, pools and queues, and the time that it gets.

// rearranges changes the records of each call before it sends them.
func rearranges(change func([]workload.Record)) habit {
	return func(s *shop) {
		s.send = func(records []workload.Record) {
			change(records)
			s.produce(records)
		}
	}
}

func TestOrderIsJudgedForEachKey(t *testing.T) {
	t.Parallel()
	onePartition := declare(cluster.Topic{Partitions: 1})
	groupsByKey := rearranges(func(records []workload.Record) {
		slices.SortStableFunc(records, func(a, b workload.Record) int { return strings.Compare(a.Key, b.Key) })
	})
	mustPass(t, testShop(t, groupsByKey, only("several/leader-moves"), onePartition))
	mustFind(t, testShop(t, rearranges(slices.Reverse), only("several/leader-moves"), onePartition), "reordered")
}

func TestKeysWithAPrefixReachSeveralPartitions(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"customer-", "user:", "eu/", "account_"} {
		addsPrefix := rearranges(func(records []workload.Record) {
			for i := range records {
				records[i].Key = prefix + records[i].Key
			}
		})
		mustPass(t, testShop(t, addsPrefix, only("several/no-leader"), failOnUntested))
	}
	r := testShop(t, with(kgo.RecordPartitioner(kgo.ManualPartitioner())), only("several/no-leader"))
	mustSay(t, r, "all records went to one partition")
}

func TestCodeWithoutKeysGetsNoLineAboutThem(t *testing.T) {
	t.Parallel()
	for _, partitioner := range []kgo.Partitioner{kgo.RoundRobinPartitioner(), kgo.ManualPartitioner()} {
		r := testShop(t, func(s *shop) {
			with(kgo.RecordPartitioner(partitioner))(s)
			s.send = func(records []workload.Record) {
				for _, r := range records {
					s.report(r, s.client.ProduceSync(s.ctx, kgo.StringRecord(r.ID)).FirstErr())
				}
			}
		}, only("several/no-leader"), declare(cluster.Topic{Partitions: 3}), failOnUntested)
		mustPass(t, r)
		mustOmit(t, r, "key")
	}
}

// hasPool has some clients that take turns. After an error, a client fails its next sends for some time.
func hasPool(size int, down time.Duration) habit {
	return func(s *shop) {
		returns := make([]time.Time, size)
		turn := 0
		s.send = func(records []workload.Record) {
			for one := range slices.Chunk(records, 1) {
				turn = (turn + 1) % size
				err := errShop
				if time.Now().After(returns[turn]) {
					if err = s.produceAndWait(one); err != nil {
						returns[turn] = time.Now().Add(down)
					}
				}
				s.answer(one, err)
			}
		}
	}
}

// keepsErrorOfLargerCalls fails all calls with several records once such a call has failed.
func keepsErrorOfLargerCalls(s *shop) {
	var kept error
	s.send = func(records []workload.Record) {
		if len(records) == 1 {
			s.produce(records)
			return
		}
		if kept == nil {
			kept = s.produceAndWait(records)
		}
		s.answer(records, kept)
	}
}

func failsThreeOfFourAfter(healthy int) habit {
	return func(s *shop) {
		sends := 0
		s.failsWhile(func() bool {
			sends++
			return sends > healthy && sends%4 != 0
		})
	}
}

func refusesBeyond(queue int64) habit {
	return func(s *shop) {
		s.send = func(records []workload.Record) {
			time.Sleep(time.Microsecond) // The test sees a stored record before the client has its response.
			free := min(int64(len(records)), queue-s.unanswered.Load())
			s.produce(records[:free])
			s.answer(records[free:], errShop)
		}
	}
}

// limitsItsRate allows a burst of 20 records, and then one in 4 s.
func limitsItsRate(s *shop) {
	begun := time.Now()
	taken := 0
	s.send = func(records []workload.Record) {
		free := min(len(records), 20+int(time.Since(begun).Seconds()/4)-taken)
		taken += free
		s.produce(records[:free])
		s.answer(records[free:], errShop)
	}
}

// failsEveryOtherCallLate has a dead client, which fails a record only after its timeout.
func failsEveryOtherCallLate(s *shop) {
	var late sync.WaitGroup
	calls := 0
	s.send = func(records []workload.Record) {
		if calls++; calls < 4 || calls%2 == 1 {
			s.produce(records)
			return
		}
		late.Go(func() {
			time.Sleep(30 * time.Second)
			s.answer(records, errShop)
		})
	}
	s.close = func() error {
		late.Wait()
		return s.client.Flush(s.ctx)
	}
}

// skipAllBut leaves a test that the user has not limited with Only.
func skipAllBut(workloads ...string) change {
	all := lists.Map(workload.Table[1:], func(w *workload.Workload) string { return w.Name })
	return skip(slices.DeleteFunc(all, func(name string) bool { return slices.Contains(workloads, name) })...)
}

func TestSkipCoversOtherRunsWithTheSameFault(t *testing.T) {
	t.Parallel()
	r := testShop(t, keepsItsError, skipAllBut("after-refusal", "silent-lookup", "steady"), skip("after-refusal/write-refused@2", "crash-before-replication"))
	mustSay(t, r, "PASS, after 1 of")
	mustFind(t, testShop(t, keepsItsError, skip("after-refusal/write-refused@2"), only("after-refusal/write-refused@3/6")), "unrecovered")
}

func TestCodeMustStayRecovered(t *testing.T) {
	t.Parallel()
	const refusal = "after-refusal/write-refused@2/6"
	for name, c := range map[string]struct {
		habit    habit
		run      string
		recovers bool
	}{
		"one of two clients is dead":    {hasPool(2, time.Hour), refusal, false},
		"one of 32 clients is dead":     {hasPool(32, time.Hour), refusal, false},
		"a dead client fails late":      {failsEveryOtherCallLate, refusal, false},
		"a client returns after 70 s":   {hasPool(2, 70*time.Second), refusal, false},
		"a client returns after 55 s":   {hasPool(2, 55*time.Second), refusal, true},
		"three of four sends fail":      {failsThreeOfFourAfter(20), "long-life/healthy/30", false},
		"only larger calls stay broken": {keepsErrorOfLargerCalls, "after-refusal/write-refused@3/6", false},
		"its queue has one place":       {refusesBeyond(1), refusal, true},
		"it limits its rate":            {limitsItsRate, refusal, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, c.habit, only(c.run))
			if c.recovers {
				mustPass(t, r)
				return
			}
			mustFind(t, r, "unrecovered")
			mustSay(t, r, "gets only some of its records", "records failed. The last error was", "from a rate limit")
		})
	}
}

func TestCodeThatQuitsAfterItsRecoveryFails(t *testing.T) {
	t.Parallel()
	r := testShop(t, func(s *shop) {
		calls := 0
		s.send = func(records []workload.Record) {
			if calls++; calls > 5 {
				s.to.Ended(errShop)
				return
			}
			s.produce(records)
		}
	}, only("after-refusal/write-refused@2/6"))
	mustFind(t, r, "unrecovered")
	mustSay(t, r, "A record arrived again, but then the code ended")
	mustOmit(t, r, "gets no more records")
	mustOmit(t, r, "The fault has ended the code")
}

// The test cannot tell a dead client for the second record from a queue with one place.
func TestFailureOfHalfOfACallIsNamed(t *testing.T) {
	t.Parallel()
	mustSay(t, testShop(t, refusesBeyond(1), only("after-refusal/write-refused@2/6")), "one of two records in a call failed", errShop.Error())
}

// hasSlowWorker sends 40 records in a second from a queue.
func hasSlowWorker(size int, ifFull error) habit {
	return behindQueue(func(s *shop) {
		s.send = func(call []workload.Record) {
			time.Sleep(25 * time.Millisecond)
			s.answer(call, s.produceAndWait(call))
		}
	}, size, ifFull)
}

// behindQueue puts a queue in front of a worker. If that is full, a record gets some result.
func behindQueue(worker habit, size int, ifFull error) habit {
	return func(s *shop) {
		worker(s)
		send := s.send
		queue, ended := make(chan []workload.Record, size), make(chan struct{})
		go func() {
			defer close(ended)
			for call := range queue {
				send(call)
			}
		}()
		s.send = func(records []workload.Record) {
			select {
			case queue <- records:
			default:
				s.answer(records, ifFull)
			}
		}
		s.close = func() error {
			close(queue)
			<-ended
			return nil
		}
	}
}

func recordsOfLastRow(r *producertest.Report) int { return r.Workloads[len(r.Workloads)-1].Records }

func TestFloodFillsTheQueueOfASlowWorker(t *testing.T) {
	t.Parallel()
	drops := hasSlowWorker(500, nil)
	r := testShop(t, drops, only("flood"))
	if mustFind(t, r, "lost"); t.Failed() {
		return
	}
	mustFind(t, testShop(t, drops, only(r.Findings[0].Replay)), "lost")
	mustPass(t, testShop(t, hasSlowWorker(500, errShop), only("flood")))
	mustPass(t, testShop(t, drops, only("growing", "flood/no-leader@2/400")))

	if r := testShop(t, takes(25*time.Millisecond), only("flood")); recordsOfLastRow(r) > 100 {
		t.Errorf("a caller that waits has got more than a second of sends, and those of its recovery:\n%s", r)
	}
}

func TestChosenVolumeIsSent(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]int{"large-calls/write-refused@half/10000": 10_001, "growing/calls/3000": 3000, "growing/sends/100": 100} {
		if r := testShop(t, safe, only(name)); recordsOfLastRow(r) != want {
			t.Errorf("%s has not sent %d records:\n%s", name, want, r)
		}
	}
}

func TestEmptyRecordsAreNamed(t *testing.T) {
	t.Parallel()
	r := testShop(t, func(s *shop) {
		s.close = func() error { return s.client.ProduceSync(s.ctx, &kgo.Record{}).FirstErr() }
	}, only("first"))
	mustPass(t, r)
	mustSay(t, r, "The topic got 1 empty record")
}

func sendsOneASecond(s *shop) {
	s.send = func(records []workload.Record) {
		for one := range slices.Chunk(records, 1) {
			time.Sleep(time.Second)
			s.answer(one, s.produceAndWait(one))
		}
	}
}

func TestModestShopsPassTheLongRuns(t *testing.T) {
	t.Parallel()
	for name, h := range map[string]habit{"holds its records": holds(100), "sends one a second": sendsOneASecond, "has a queue of ten": refusesBeyond(10)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sample := only("steady/crashes/15", "silent-lookup", "after-refusal/write-refused@3/6", "first")
			if name == "holds its records" { // If such a run were chosen, it would have to meet its fault.
				sample = skipAllBut("steady", "silent-lookup", "late-brokers", "long-outage", "after-refusal")
			}
			if *whole {
				sample = skip()
			}
			mustPass(t, testShop(t, h, sample))
		})
	}
}

// dropsAfterWaiting has a queue for which a send waits at most 5 s. It then reports the result full.
func dropsAfterWaiting(full error) habit {
	return func(s *shop) {
		s.opts = append(s.opts, kgo.ProducerLinger(0))
		queue := make(chan workload.Record, 512)
		var worker sync.WaitGroup
		s.open = func() error {
			worker.Go(func() {
				for r := range queue {
					time.Sleep(20 * time.Millisecond) // So a second of its work does not fill the queue.
					s.answer([]workload.Record{r}, s.produceAndWait([]workload.Record{r}))
				}
			})
			return nil
		}
		s.send = func(records []workload.Record) {
			for _, r := range records {
				select {
				case queue <- r:
				case <-time.After(5 * time.Second):
					s.to.Result(r.ID, full)
				}
			}
		}
		s.close = func() error {
			close(queue)
			worker.Wait()
			return nil
		}
	}
}

// The accident of this run blocks the worker for less than 5 s, so only the delay before it fills the queue for long enough.
func TestBurstFindsAQueueThatDropsAfterWaiting(t *testing.T) {
	t.Parallel()
	run := only("burst/crash-before-answer")
	mustFind(t, testShop(t, dropsAfterWaiting(nil), run), "lost")
	mustPass(t, testShop(t, dropsAfterWaiting(errShop), run))
}

func TestSlowCodeIsAdvisedARunOfMinutes(t *testing.T) {
	t.Parallel()
	mustSay(t, testShop(t, sendsOneASecond, skipAllBut("long-life")), "To make 240 sends, run: long-life/healthy/240")
}
