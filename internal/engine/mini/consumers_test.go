package mini_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// crew is the consumers of the group "crew", which read the topic orders, commit
// what they have read after every poll, and join and leave as the test says.
type crew struct {
	t       *testing.T
	c       *minikafka.Cluster
	produce *kgo.Client
	ctx     context.Context
	running sync.WaitGroup

	mu   sync.Mutex
	sent map[string]bool
	seen map[string]int
	// answered is the highest offset of a partition whose commit was answered.
	answered map[int32]int64
	changed  chan struct{} // closed when more is seen
}

// withCrew runs a crew in virtual time, with Kafka's timings and defaults, if
// franz-go was built for that, with the build tag synctests. Otherwise it holds
// mutexes while it waits for answers, which would stop the time of a bubble: then the
// crew runs in real time, with fast timings.
func withCrew(t *testing.T, f func(*crew)) {
	t.Helper()
	if franzInVirtualTime {
		synctest.Test(t, func(t *testing.T) {
			runCrew(t, f, minikafka.InMemory(), minikafka.KafkaTimings())
		})
		return
	}
	runCrew(t, f, minikafka.Config("replica.lag.time.max.ms", "30000"))
}

func runCrew(t *testing.T, f func(*crew), opts ...minikafka.Option) {
	t.Helper()
	c := minikafka.Start(t, append([]minikafka.Option{
		minikafka.Brokers(3), minikafka.Topic("orders", 6), minikafka.Config("min.insync.replicas", "2"),
		minikafka.Config("offsets.topic.num.partitions", "3"),
	}, opts...)...)
	ctx, cancel := context.WithCancel(t.Context())
	w := &crew{
		t: t, c: c, ctx: ctx, sent: map[string]bool{}, seen: map[string]int{},
		answered: map[int32]int64{}, changed: make(chan struct{}),
	}
	t.Cleanup(func() {
		cancel()
		w.running.Wait()
	})
	w.produce = client(t, c, kgo.DefaultProduceTopic("orders"))
	f(w)
}

// hire starts a consumer, which works until the test ends or the client is closed.
func (w *crew) hire(opts ...kgo.Opt) *kgo.Client {
	w.t.Helper()
	if !franzInVirtualTime {
		opts = append(opts, kgo.HeartbeatInterval(50*time.Millisecond))
	}
	cl := client(w.t, w.c, append([]kgo.Opt{
		kgo.ConsumerGroup("crew"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
	}, opts...)...)
	w.running.Go(func() { w.work(cl) })
	return cl
}

func (w *crew) work(cl *kgo.Client) {
	for w.ctx.Err() == nil {
		f := cl.PollFetches(w.ctx)
		if f.IsClientClosed() {
			return
		}
		w.note(f)
		for {
			err := w.commit(cl)
			if err == nil || errors.Is(err, kgo.ErrClientClosed) || w.ctx.Err() != nil {
				break
			}
			time.Sleep(10 * time.Millisecond) // The group rebalances.
		}
	}
}

func (w *crew) note(f kgo.Fetches) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f.EachRecord(func(r *kgo.Record) { w.seen[string(r.Value)]++ })
	close(w.changed)
	w.changed = make(chan struct{})
}

// commit commits what was read, and notes the offsets that the coordinator accepts. The client
// leaves out partitions that it has lost in the meantime.
func (w *crew) commit(cl *kgo.Client) (failure error) {
	read := cl.UncommittedOffsets()
	cl.CommitOffsetsSync(w.ctx, read, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error) {
		if failure = err; err != nil {
			return
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode != 0 {
					failure = kerr.ErrorForCode(p.ErrorCode)
					continue
				}
				w.answered[p.Partition] = max(w.answered[p.Partition], read["orders"][p.Partition].Offset)
			}
		}
	})
	return failure
}

// send produces records for d, one every 200 ms; in real time it makes haste.
func (w *crew) send(d time.Duration) {
	w.t.Helper()
	const interval = 200 * time.Millisecond
	haste := time.Duration(1)
	if !franzInVirtualTime {
		haste = 100
	}
	for ; d > 0; d -= interval {
		time.Sleep(interval / haste)
		r := kgo.StringRecord(fmt.Sprintf("order %d", len(w.sent)))
		if err := w.produce.ProduceSync(w.ctx, r).FirstErr(); err != nil {
			w.t.Fatal(err)
		}
		w.sent[string(r.Value)] = true
	}
}

// caughtUp waits until every record has been seen, and all of them are committed.
// It returns how many were seen more than once.
func (w *crew) caughtUp() (again int) {
	w.t.Helper()
	limit := time.After(5 * time.Minute)
	for {
		w.mu.Lock()
		missing := len(w.sent) - len(w.seen)
		changed := w.changed
		w.mu.Unlock()
		if missing == 0 {
			break
		}
		select {
		case <-changed:
		case <-limit:
			w.t.Fatalf("%d of %d records were not consumed\n%v", missing, len(w.sent), w.c.Group("crew"))
		}
	}
	w.c.Wait("all to be committed", func() bool {
		g := w.c.Group("crew")
		for p := range int32(6) {
			if end := w.c.Partition("orders", p).HighWatermark; end > 0 && g.Offset("orders", p) != end {
				return false
			}
		}
		return true
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	for v, n := range w.seen {
		if !w.sent[v] {
			w.t.Errorf("%q was consumed, and not produced", v)
		}
		if n > 1 {
			again++
		}
	}
	return again
}

// commitsAreKept holds that no commit that was answered is gone, by what the
// coordinator says when all it has is replicated.
func (w *crew) commitsAreKept() {
	w.t.Helper()
	w.mu.Lock()
	answered := maps.Clone(w.answered)
	w.mu.Unlock()
	q := kmsg.NewPtrOffsetFetchRequest()
	q.RequireStable = true
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = "crew"
	q.Groups = append(q.Groups, g)
	resp := asks[*kmsg.OffsetFetchResponse](newGroupClient(w.t, w.c, w.c.Coordinator("crew")), q)
	if code := resp.Groups[0].ErrorCode; code != 0 {
		w.t.Fatalf("fetch offsets: %v", kerr.ErrorForCode(code))
	}
	got := map[int32]int64{}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			got[p.Partition] = p.Offset
		}
	}
	for p, want := range answered {
		if o, ok := got[p]; !ok || o < want {
			w.t.Errorf("partition %d: the offset is %d (%v), after %d was answered", p, o, ok, want)
		}
	}
}

// members waits until the group is stable with so many members that have an equal
// share each.
func (w *crew) members(n int) cluster.GroupState {
	w.t.Helper()
	var g cluster.GroupState
	w.c.Wait(fmt.Sprintf("%d members with a share each", n), func() bool {
		g = w.c.Group("crew")
		for _, m := range g.Members {
			if len(m.Assigned["orders"]) != 6/n {
				return false
			}
		}
		return g.State == "Stable" && len(g.Members) == n
	})
	return g
}

// TestConsumersComeAndGo has members join, leave and die while records are
// produced: every record is consumed at least once, and in the end all is
// committed.
func TestConsumersComeAndGo(t *testing.T) {
	t.Parallel()
	for name, protocol := range map[string][]kgo.Opt{
		"eager":             {kgo.Balancers(kgo.RangeBalancer())},
		"cooperative":       {kgo.Balancers(kgo.CooperativeStickyBalancer())},
		"consumer protocol": ofConsumerProtocol(),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "consumer protocol" {
				needsNewestFranz(t)
			}
			withCrew(t, func(w *crew) {
				w.hire(protocol...)
				w.send(10 * time.Second)
				w.members(1)
				second := w.hire(protocol...)
				w.send(10 * time.Second)
				w.members(2)
				w.hire(protocol...)
				w.send(20 * time.Second)
				w.members(3)
				second.Close() // It leaves.
				w.send(10 * time.Second)
				w.members(2)
				if again := w.caughtUp(); again > 0 && name == "cooperative" {
					w.t.Logf("%d records were consumed more than once", again)
				}
				w.commitsAreKept()
			})
		})
	}
}

// TestCoordinatorCrashes has the coordinator die in every state of the protocol:
// the group goes on with another one, and no commit that was answered is gone.
func TestCoordinatorCrashes(t *testing.T) {
	t.Parallel()
	partition := broker.CoordinatorPartition("crew", 3)
	inState := func(w *crew, state string) {
		w.t.Helper()
		w.c.Wait("the state "+state, func() bool { return w.c.Group("crew").State == state })
	}
	for state, reach := range map[string]func(*crew) (release func()){
		"joining": func(w *crew) func() {
			w.hire()
			inState(w, "PreparingRebalance")
			return nil
		},
		"syncing": func(w *crew) func() {
			w.caughtUp() // A client does not rejoin while a commit of it is under way.
			release := w.c.HoldReplication("__consumer_offsets", partition)
			w.hire()
			inState(w, "CompletingRebalance")
			return release
		},
		"stable": func(w *crew) func() {
			w.hire()
			w.send(10 * time.Second)
			w.members(3)
			return nil
		},
		"committing": func(w *crew) func() {
			w.hire()
			w.send(10 * time.Second)
			w.members(3)
			release := w.c.HoldReplication("__consumer_offsets", partition)
			w.send(time.Second)
			w.c.Wait("a commit that is not replicated", func() bool {
				s := w.c.Partition("__consumer_offsets", partition)
				return slices.ContainsFunc(s.Logs, func(l cluster.ReplicaState) bool { return l.Leading && l.LogEnd > s.HighWatermark })
			})
			return release
		},
	} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			withCrew(t, func(w *crew) {
				w.hire()
				w.hire()
				w.send(15 * time.Second)
				w.members(2)
				release := reach(w)
				old := w.c.Coordinator("crew")
				old.Crash()
				if release != nil {
					release()
				}
				w.commitsAreKept()
				w.send(30 * time.Second)
				if w.members(3).Coordinator == old.ID() {
					w.t.Error("the crashed broker coordinates")
				}
				old.Restart()
				w.c.WaitHealthy()
				w.send(10 * time.Second)
				w.caughtUp()
				w.commitsAreKept()
			})
		})
	}
}
