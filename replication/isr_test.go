package replication_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/replication"
)

func TestLeavingTheISR(t *testing.T) {
	rules(t, map[string]func(c *cluster){
		"a follower that keeps up under load stays, though it never has everything": func(c *cluster) {
			c.delay(1, c.timing.LagTime/10)
			for range 60 {
				c.must(0, 1, "a")
				time.Sleep(c.timing.LagTime / 23)
				c.wantISR(0, "[0 1 2]")
			}
		},
		"a follower that has everything stays without contact": func(c *cluster) {
			c.must(0, -1, "a")
			c.cutOff(2)
			time.Sleep(3 * c.timing.LagTime)
			c.wantISR(0, "[0 1 2]")
		},
		"a follower leaves only after the lag time": func(c *cluster) {
			time.Sleep(c.timing.LagTime)
			c.must(0, -1, "a")
			c.cutOff(2)
			p := c.send("b")
			time.Sleep(c.timing.LagTime)
			c.wantISR(0, "[0 1 2]")
			time.Sleep(c.timing.LagTime / 2)
			c.wantISR(0, "[0 1]")
			c.wantResult(p, 1, nil)
		},
		"the lag time begins when the follower last had everything": func(c *cluster) {
			c.must(0, -1, "a")
			c.delay(2, c.timing.LagTime*3/4)
			c.send("b")
			time.Sleep(c.timing.LagTime * 3 / 4)
			c.cutOff(2)
			c.send("c")
			time.Sleep(c.timing.LagTime * 3 / 4)
			c.wantISR(0, "[0 1 2]")
		},
		"frequent checks of the ISR do not shorten the lag time": func(c *cluster) {
			c.send("a")
			time.Sleep(90 * time.Second)
			c.cutOff(2)
			c.send("b")
			time.Sleep(c.timing.LagTime * 9 / 10)
			c.wantISR(0, "[0 1 2]")
		},
		"a follower that restarts while it lags keeps the rest of its lag time": func(c *cluster) {
			c.send("a")
			c.holds.Hold(c.id)
			c.send("b")
			c.restart(1, c.crash)
			time.Sleep(c.timing.LagTime * 3 / 4)
			c.wantISR(0, "[0 1 2]")
		},
		"a follower that copies steadily, but never catches up, leaves": func(c *cluster) {
			c.must(0, -1, "a")
			c.delay(2, c.timing.LagTime*2/3)
			for range 520 { // One request has up to 256 batches.
				c.queue(c.batch(plain(), "b"))
			}
			time.Sleep(c.timing.LagTime * 3 / 2)
			c.wantISR(0, "[0 1]")
		},
		"a new leader gives its followers the whole lag time": func(c *cluster) {
			c.must(0, -1, "a")
			c.cutOff(2)
			c.elect(0, 0, 1, 2)
			time.Sleep(c.timing.LagTime)
			c.wantISR(0, "[0 1 2]")
		},
		"nobody leaves a stalled partition": func(c *cluster) {
			release := c.holds.Stall(c.id)
			p := c.send("a")
			time.Sleep(3 * c.timing.LagTime)
			c.wantResult(p, 0, replication.ErrTimedOut)
			release()
			c.wantResult(p, 0, nil)
			c.holds.Hold(c.id)
			c.send("b")
			time.Sleep(2 * c.timing.LagTime)
			c.wantISR(0, "[0]")
		},
		"a follower that is only slow leaves too": func(c *cluster) {
			c.slowDisk(2, 3*c.timing.LagTime)
			c.send("a")
			time.Sleep(2 * c.timing.LagTime)
			c.wantISR(0, "[0 1]")
		},
		"older metadata does not bring a follower back": func(c *cluster) {
			old := c.state
			c.crash(2)
			c.setISR(0, 1)
			c.brokers[0].manager.Apply([]replication.Assignment{old}, nil, c)
			c.want("the partition epoch", c.stateOf(0).PartitionEpoch, 1)
			c.wantISR(0, "[0 1]")
		},
		"the late response of a replica that has been removed is ignored": func(c *cluster) {
			c.send("a")
			deliver := c.withhold(func() { c.send("b") })
			c.assign(func(a *replication.Assignment) { a.Replicas, a.ISR = []int32{0, 2}, []int32{0, 2} })
			deliver()
			c.wantResult(c.send("c"), 2, nil)
			c.wantISR(0, "[0 2]")
		},
		"nothing waits for a replica that has been removed": func(c *cluster) {
			c.must(0, -1, "a")
			c.assign(func(a *replication.Assignment) { a.Replicas, a.ISR = []int32{0, 1}, []int32{0, 1} })
			c.wantResult(c.send("b"), 1, nil)
		},
	}, func(m *replication.ManagerConfig) { m.Timing.LagNeedsFault = false })
}

func TestJoiningTheISR(t *testing.T) {
	large := strings.Repeat("x", fetchMaxBytes) // A follower outside the ISR gets one of these with each request.
	// catchUp checks that broker 2 joins the ISR exactly when it has all records.
	catchUp := func(c *cluster) {
		for range 20 {
			s := c.stateOf(0)
			if joined := slices.Contains(s.ISR, 2); joined != (s.Ends[2] == s.LogEndOffset) {
				c.t.Fatalf("the ISR is %v while broker 2 has %d of %d records", s.ISR, s.Ends[2], s.LogEndOffset)
			}
			time.Sleep(time.Millisecond)
		}
		c.want("broker 2 has joined", slices.Contains(c.stateOf(0).ISR, 2), true)
	}
	rules(t, map[string]func(c *cluster){
		"a follower must reach the high watermark": func(c *cluster) {
			c.crash(2)
			c.setISR(0, 1)
			c.must(0, -1, large)
			c.must(0, -1, large)
			c.delay(2, time.Millisecond)
			c.start(2)
			c.publish()
			catchUp(c)
		},
		"it must reach the start of the epoch, because a new leader's high watermark may be too low": func(c *cluster) {
			c.crash(2)
			c.setISR(0, 1)
			c.configure(replication.Settings{MinInsyncReplicas: 3})
			c.must(0, 1, large)
			c.must(0, 1, large)
			c.elect(-1, 0, 1)
			c.delay(2, time.Millisecond)
			c.start(2)
			c.elect(0, 0, 1)
			catchUp(c)
		},
		"it need not reach the log end": func(c *cluster) {
			c.cutOff(1)
			unfence := c.fence(2)
			c.setISR(0, 1)
			c.send("a")
			c.cutOff(2)
			c.send("b")
			unfence()
			c.wantISR(0, "[0 1 2]")
		},
		"the high watermark waits for a follower that may join": func(c *cluster) {
			c.must(0, -1, "a")
			c.cutOff(2)
			c.setISR(0, 1)
			p := c.send("b")
			c.wantResult(p, 1, replication.ErrTimedOut)
			c.fence(2)
			c.brokers[0].manager.Apply(nil, nil, c)
			c.wantResult(p, 1, nil)
		},
		"but not for one that has never responded": func(c *cluster) {
			c.cutOff(2)
			c.elect(0, 0, 1, 2)
			c.setISR(0, 1)
			c.wantResult(c.send("a"), 0, nil)
		},
		"nor for one that has lost its log and has not responded since": func(c *cluster) {
			c.send("a")
			c.cutOff(2)
			c.restart(2, c.powerOff)
			c.setISR(0, 1)
			c.wantResult(c.send("b"), 1, nil)
		},
		"nor for one that had everything, but has been silent for the lag time": func(c *cluster) {
			c.send("a")
			c.cutOff(2)
			c.setISR(0, 1)
			time.Sleep(c.timing.LagTime * 5 / 4)
			c.wantResult(c.send("b"), 1, nil)
		},
		"a follower whose only response had an old broker epoch is asked again": func(c *cluster) {
			c.send("a")
			c.change(func(*replication.Assignment) { c.epochs[1] = 9 })
			c.elect(0, 0, 2)
			c.wantISR(0, "[0 2]")
			c.brokers[1].epoch.Store(9)
			time.Sleep(c.timing.LagTime)
			c.wantISR(0, "[0 1 2]")
		},
		"a follower of an unused partition returns when it is unfenced": func(c *cluster) {
			unfence := c.fence(2)
			c.setISR(0, 1)
			unfence()
			c.wantISR(0, "[0 1 2]")
		},
		"but not while the partition is held": func(c *cluster) {
			release := c.holds.Hold(c.id)
			c.setISR(0, 1)
			c.wantISR(0, "[0 1]")
			release()
			c.wantISR(0, "[0 1 2]")
		},
	})
}

// manualController keeps proposals waiting until the test decides.
type manualController struct {
	replication.ISRChanger
	c         *cluster
	proposals chan replication.ISRChange
	decisions chan decision
}

type decision struct {
	state replication.ISRState
	err   error
}

func (m *manualController) AlterISR(ctx context.Context, change replication.ISRChange) (replication.ISRState, error) {
	m.proposals <- change
	select {
	case d := <-m.decisions:
		return d.state, d.err
	case <-ctx.Done():
		return replication.ISRState{}, ctx.Err()
	}
}

// wantProposed checks the proposals since the last call. Each member has its id and its broker epoch.
func (m *manualController) wantProposed(want string) {
	m.c.t.Helper()
	synctest.Wait()
	got := ""
	for len(m.proposals) > 0 {
		got += fmt.Sprint((<-m.proposals).ISR)
	}
	if got != want {
		m.c.t.Fatalf("the leader has proposed %q, want %q", got, want)
	}
}

func (m *manualController) decide(state replication.ISRState, err error) {
	m.c.t.Helper()
	select {
	case m.decisions <- decision{state, err}:
	case <-time.After(deadline):
		m.c.t.Fatal("no proposal waits for a decision")
	}
	synctest.Wait()
}

func TestProposals(t *testing.T) {
	t.Parallel()
	const two, three = "[{0 1} {1 2}]", "[{0 1} {1 2} {2 3}]"
	withoutBroker2 := replication.ISRState{ISR: []int32{0, 1}, PartitionEpoch: 1}
	shrink := func(c *cluster, m *manualController) *replication.Pending {
		c.cutOff(2)
		p := c.send("b")
		time.Sleep(3 * c.timing.LagTime)
		m.wantProposed(two)
		return p
	}
	expand := func(c *cluster, m *manualController) {
		c.setISR(0, 1)
		m.wantProposed(three)
	}
	for rule, test := range map[string]func(c *cluster, m *manualController){
		"a leaving member counts until the controller agrees": func(c *cluster, m *manualController) {
			p := shrink(c, m)
			c.wantResult(p, 1, replication.ErrTimedOut)
			m.decide(withoutBroker2, nil)
			c.wantResult(p, 1, nil)
			c.want("the partition epoch", c.stateOf(0).PartitionEpoch, 1)
		},
		"a joining member counts at once, however far it lags": func(c *cluster, m *manualController) {
			expand(c, m)
			c.cutOff(2)
			p := c.send("b")
			time.Sleep(3 * c.timing.LagTime)
			c.wantResult(p, 1, replication.ErrTimedOut)
			m.wantProposed("")
		},
		"but it does not count for the minimum": func(c *cluster, m *manualController) {
			c.configure(replication.Settings{MinInsyncReplicas: 3})
			expand(c, m)
			c.want("the error of acks=all", c.replica(0).CheckAppend(-1), replication.ErrNotEnoughReplicas)
			c.must(0, 1, "b")
			c.want("the high watermark", c.stateOf(0).HighWatermark, 1)
		},
		"a fenced follower is not proposed": func(c *cluster, m *manualController) {
			unfence := c.fence(2)
			c.setISR(0, 1)
			c.must(0, -1, "b")
			m.wantProposed("")
			unfence()
			m.wantProposed(three)
		},
		"a follower with a new broker epoch must respond again": func(c *cluster, m *manualController) {
			unfence := c.fence(2)
			c.setISR(0, 1)
			c.send("b")
			c.brokers[2].epoch.Store(9)
			unfence()
			m.wantProposed("[{0 1} {1 2} {2 9}]")
		},
		"the next proposal follows the decision": func(c *cluster, m *manualController) {
			unfence := c.fence(1)
			c.setISR(0)
			m.wantProposed("[{0 1} {2 3}]")
			unfence()
			m.wantProposed("")
			m.decide(replication.ISRState{ISR: []int32{0, 2}, PartitionEpoch: 2}, nil)
			m.wantProposed(three)
		},
		"a proposal without a response is repeated": func(c *cluster, m *manualController) {
			expand(c, m)
			m.decide(replication.ISRState{}, context.DeadlineExceeded)
			time.Sleep(c.timing.RetryISR)
			m.wantProposed(three)
		},
		"it is also repeated if the partition has become idle meanwhile": func(c *cluster, m *manualController) {
			shrink(c, m)
			c.fabric.Heal()
			time.Sleep(c.timing.LagTime)
			m.decide(replication.ISRState{}, context.DeadlineExceeded)
			time.Sleep(c.timing.RetryISR)
			m.wantProposed(two)
		},
		"a refused proposal is made again with the next metadata": func(c *cluster, m *manualController) {
			expand(c, m)
			m.decide(replication.ISRState{}, replication.ErrISRRefused)
			time.Sleep(time.Second)
			m.wantProposed("")
			c.brokers[0].manager.Apply(nil, nil, c)
			m.wantProposed(three)
		},
		"a refused proposal is also made again with the next check of the ISR": func(c *cluster, m *manualController) {
			expand(c, m)
			m.decide(replication.ISRState{}, replication.ErrISRRefused)
			time.Sleep(c.timing.LagTime / 2)
			m.wantProposed(three)
		},
		"a superseded proposal stays pending, because it may have been accepted": func(c *cluster, m *manualController) {
			expand(c, m)
			m.decide(replication.ISRState{}, replication.ErrISRSuperseded)
			time.Sleep(c.timing.LagTime)
			m.wantProposed("")
		},
		"a decision that newer metadata has overtaken is ignored": func(c *cluster, m *manualController) {
			p := shrink(c, m)
			c.change(func(*replication.Assignment) {})
			c.setISR(0, 1, 2)
			m.decide(withoutBroker2, nil)
			c.wantResult(p, 1, replication.ErrTimedOut)
		},
		"an ISR below the minimum takes effect with the metadata": func(c *cluster, m *manualController) {
			c.configure(replication.Settings{MinInsyncReplicas: 3})
			shrink(c, m)
			m.decide(replication.ISRState{ISR: []int32{0, 1}, ELR: []int32{2}, PartitionEpoch: 2}, nil)
			c.wantISR(0, "[0 1 2]")
			c.setISR(0, 1)
			c.wantISR(0, "[0 1]")
		},
	} {
		t.Run(rule, func(t *testing.T) {
			t.Parallel()
			m := &manualController{}
			inBubble(t, func(_ *testing.T, c *cluster) {
				m.c, m.ISRChanger = c, c
				m.proposals, m.decisions = make(chan replication.ISRChange, 100), make(chan decision)
				c.must(0, -1, "a")
				test(c, m)
			}, func(config *replication.ManagerConfig) { config.ISR = m })
		})
	}
}
