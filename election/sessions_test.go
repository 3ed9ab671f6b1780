package election_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/replication/fabric"
)

// virtual runs a test in virtual time, on a cluster of one controller and
// brokers 1, 2, 3 with the topic t on all of them.
func virtual(t *testing.T, timing election.Timing, test func(*cluster)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, timing, 1).run()
		defer c.stop()
		c.startBrokers(1, 2, 3)
		c.createTopic(c.brokers[1], "t", 1, 3, nil)
		synctest.Wait()
		test(c)
	})
}

// fencedAfter waits until broker 1 is fenced, as broker 2 sees it.
func (c *cluster) fencedAfter() time.Duration {
	c.t.Helper()
	start := time.Now()
	c.brokers[2].wait(c, "broker 1 fenced", func(m *election.Image) bool { return m.Brokers[1].Fenced })
	return time.Since(start)
}

func TestSilentBrokerIsFenced(t *testing.T) {
	for _, timing := range []election.Timing{fast(), kafka()} {
		for _, end := range []struct {
			name string
			fall func(*cluster)
		}{
			{"paused", func(c *cluster) { c.fabric.Pause(fabric.Broker(1)) }},
			{"cut off", func(c *cluster) { c.fabric.Cut(fabric.Broker(1), fabric.Controller(1)) }},
			{"cut off the other way", func(c *cluster) { c.fabric.Cut(fabric.Controller(1), fabric.Broker(1)) }},
		} {
			t.Run(end.name+" "+timing.SessionTimeout.String(), func(t *testing.T) {
				virtual(t, timing, func(c *cluster) {
					time.Sleep(time.Minute)
					end.fall(c)
					took := c.fencedAfter()
					t.Logf("fenced after %v", took)
					// The last heartbeat may be an interval old. If only the
					// answers are cut, one more heartbeat arrives.
					if s := timing.SessionTimeout; took < s-timing.HeartbeatInterval || took > s+s/8+timing.HeartbeatInterval {
						t.Errorf("fenced after %v", took)
					}
					p := partition(c.brokers[2].Image())
					if p.Leader != 2 || !same(p.ISR, 2, 3) || p.LeaderEpoch != 1 {
						t.Errorf("partition %+v", *p)
					}
				})
			})
		}
	}
}

// TestSlowBrokerIsFencedOnlyIfImpaired stops the heartbeats of a broker that has no fault.
func TestSlowBrokerIsFencedOnlyIfImpaired(t *testing.T) {
	asWritten := fast()
	asWritten.SessionNeedsFault = false
	slow, other, controller := fabric.Broker(1), fabric.Broker(3), fabric.Controller(1)
	for _, test := range []struct {
		name   string
		timing election.Timing
		fault  func(*fabric.Fabric)
		fenced bool
	}{
		{"no fault", fast(), func(*fabric.Fabric) {}, false},
		{"a fault of another broker", fast(), func(f *fabric.Fabric) { f.Split([]fabric.Node{other}, []fabric.Node{slow, controller}) }, false},
		{"a delay", fast(), func(f *fabric.Fabric) { f.Delay(controller, slow, time.Millisecond, 0) }, true},
		{"a timeout that the user has set", asWritten, func(*fabric.Fabric) {}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			virtual(t, test.timing, func(c *cluster) {
				c.brokers[1].Stop()
				test.fault(c.fabric)
				for _, wait := range []time.Duration{1200 * time.Millisecond, time.Minute} {
					time.Sleep(wait)
					if fenced := c.controllers[1].Image().Brokers[1].Fenced; fenced != test.fenced {
						c.t.Errorf("fenced is %v after %v", fenced, wait)
					}
				}
			})
		})
	}
}

func TestHealthyBrokerIsNeverFenced(t *testing.T) {
	for _, timing := range []election.Timing{fast(), kafka()} {
		t.Run(timing.SessionTimeout.String(), func(t *testing.T) {
			virtual(t, timing, func(c *cluster) {
				before := c.brokers[1].Image()
				time.Sleep(10 * time.Minute)
				if m := c.brokers[1].Image(); m != before {
					t.Errorf("something happened in ten quiet minutes: %s", describe(m))
				}
			})
		})
	}
}

func TestCrashedBrokerIsFencedAtOnce(t *testing.T) {
	virtual(t, fast(), func(c *cluster) {
		c.brokers[1].crash()
		if took := c.fencedAfter(); took != 0 {
			t.Errorf("fenced after %v", took)
		}
	})
}

func TestCrashedBrokerIsFencedBySilenceOnKafka(t *testing.T) {
	virtual(t, kafka(), func(c *cluster) {
		c.brokers[1].crash()
		if took := c.fencedAfter(); took < 7*time.Second || took > 10*time.Second {
			t.Errorf("fenced after %v", took)
		}
	})
}

// TestPausedBrokerReturns checks that a paused broker is not fenced before its session
// expires, and that it recovers by itself.
func TestPausedBrokerReturns(t *testing.T) {
	virtual(t, fast(), func(c *cluster) {
		before := c.brokers[2].Image()
		c.fabric.Pause(fabric.Broker(1))
		time.Sleep(700 * time.Millisecond)
		c.fabric.Resume(fabric.Broker(1))
		time.Sleep(10 * time.Second)
		if c.brokers[2].Image() != before {
			t.Error("a short pause fenced a broker")
		}
		c.fabric.Pause(fabric.Broker(1))
		c.fencedAfter()
		c.fabric.Resume(fabric.Broker(1))
		m := c.brokers[1].wait(c, "the broker back", func(m *election.Image) bool { return m.Brokers[1].Alive() && m.Index > before.Index })
		if m.Brokers[1].Epoch != before.Brokers[1].Epoch {
			t.Error("the same incarnation got a new epoch")
		}
		if p := partition(m); p.Leader != 2 || !same(p.ISR, 2, 3) {
			t.Errorf("partition %+v", *p)
		}
	})
}

// TestPausedControllerFencesNobody checks that the timers of a paused controller stop.
func TestPausedControllerFencesNobody(t *testing.T) {
	for _, timing := range []election.Timing{fast(), kafka()} {
		t.Run(timing.SessionTimeout.String(), func(t *testing.T) {
			virtual(t, timing, func(c *cluster) {
				before := c.brokers[2].Image()
				c.fabric.Pause(fabric.Controller(1))
				time.Sleep(10 * time.Minute)
				c.fabric.Resume(fabric.Controller(1))
				time.Sleep(10 * time.Minute)
				if m := c.brokers[2].Image(); m != before {
					t.Errorf("something happened: %s", describe(m))
				}
			})
		})
	}
}

func TestRestartedBroker(t *testing.T) {
	t.Run("at once", func(t *testing.T) {
		virtual(t, fast(), func(c *cluster) {
			old := c.brokers[1].Epoch()
			c.brokers[1].crash()
			start := time.Now()
			c.startBrokers(1)
			if took := time.Since(start); took != 0 || c.brokers[1].Epoch() <= old {
				t.Errorf("back after %v with epoch %d, before %d", took, c.brokers[1].Epoch(), old)
			}
		})
	})
	t.Run("E18 after the old session", func(t *testing.T) {
		virtual(t, kafka(), func(c *cluster) {
			time.Sleep(time.Minute)
			c.brokers[1].crash()
			start := time.Now()
			c.startBrokers(1)
			// Kafka: 8 to 10 s with its defaults.
			if took := time.Since(start); took < 7*time.Second || took > 12*time.Second {
				t.Errorf("back after %v", took)
			}
		})
	})
	t.Run("E18 after a clean shutdown too", func(t *testing.T) {
		virtual(t, kafka(), func(c *cluster) {
			time.Sleep(time.Minute)
			if err := c.brokers[1].ControlledShutdown(c.ctx()); err != nil {
				t.Fatal(err)
			}
			epoch := c.brokers[1].Epoch()
			c.brokers[1].crash()
			start := time.Now()
			c.startBroker(1, func(cfg *election.ClientConfig) { cfg.PreviousEpoch = epoch })
			c.await("broker 1 back", c.brokers[1].Unfenced())
			if took := time.Since(start); took < 7*time.Second || took > 12*time.Second {
				t.Errorf("back after %v", took)
			}
		})
	})
}

func TestControlledShutdown(t *testing.T) {
	for _, timing := range []election.Timing{fast(), kafka()} {
		t.Run(timing.SessionTimeout.String(), func(t *testing.T) {
			virtual(t, timing, func(c *cluster) {
				start := time.Now()
				if err := c.brokers[1].ControlledShutdown(c.ctx()); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(start); took != timing.HeartbeatInterval {
					t.Errorf("granted after %v, want the next heartbeat", took)
				}
				m := c.controllers[1].Image()
				if p := partition(m); p.Leader != 2 || !same(p.ISR, 2, 3) || p.LeaderEpoch != 1 {
					t.Errorf("partition %+v", *p)
				}
				if !m.Brokers[1].Fenced {
					t.Error("the broker is not fenced")
				}
				synctest.Wait() // images travel after the grant
				for _, id := range ids(2, 3) {
					if partition(c.brokers[id].Image()).Leader != 2 {
						t.Errorf("broker %d does not know of the move", id)
					}
				}
				time.Sleep(time.Minute)
				if !c.controllers[1].Image().Brokers[1].Fenced {
					t.Error("the broker came back after its shutdown was granted")
				}
			})
		})
	}
}

// TestShutdownWaitsForThePaused checks that a shutdown waits for a paused broker until
// that broker is fenced.
func TestShutdownWaitsForThePaused(t *testing.T) {
	virtual(t, kafka(), func(c *cluster) {
		time.Sleep(time.Minute)
		c.fabric.Pause(fabric.Broker(3))
		short, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := c.brokers[1].ControlledShutdown(short); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("granted at once: %v", err)
		}
		m := c.controllers[1].Image()
		if b := m.Brokers[1]; !b.ShuttingDown || b.Fenced || partition(m).Leader != 2 {
			t.Errorf("in shutdown: %s", describe(m))
		}
		if err := c.brokers[1].ControlledShutdown(c.ctx()); err != nil {
			t.Error(err)
		}
		if m := c.controllers[1].Image(); !m.Brokers[3].Fenced {
			t.Error("granted before the paused broker was fenced")
		}
	})
}

func TestShutdownOfTheLastBroker(t *testing.T) {
	virtual(t, fast(), func(c *cluster) {
		for _, id := range ids(1, 2, 3) {
			if err := c.brokers[id].ControlledShutdown(c.ctx()); err != nil {
				t.Fatal(err)
			}
		}
		if p := partition(c.controllers[1].Image()); p.Leader != -1 || len(p.ISR) != 0 || !same(p.ELR, 3) {
			t.Errorf("partition %+v", *p)
		}
	})
}

func TestReadyGatesUnfencing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, kafka(), 1).run()
		defer c.stop()
		ready := make(chan struct{})
		b := c.startBroker(1, func(cfg *election.ClientConfig) { cfg.Ready = ready })
		time.Sleep(time.Hour)
		if m := b.Image(); m.Brokers[1] == nil || !m.Brokers[1].Fenced {
			t.Error("unfenced before it was ready")
		}
		start := time.Now()
		close(ready)
		c.await("broker unfenced", b.Unfenced())
		if took := time.Since(start); took != 0 {
			t.Errorf("unfenced after %v", took)
		}
	})
}

// TestStartWithoutTheOldController checks that a broker that is not ready yet finds the next
// active controller if the first one pauses.
func TestStartWithoutTheOldController(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, kafka(), 1, 2, 3).run()
		defer c.stop()
		c.startBrokers(2)
		paused := make(chan struct{})
		b := c.startBroker(1, func(cfg *election.ClientConfig) {
			cfg.Ready = make(chan struct{})
			cfg.OnImage = func(m *election.Image) {
				if m.Brokers[1] != nil {
					<-paused // The next request for an image reaches a paused controller.
				}
			}
		})
		b.wait(c, "its registration", func(m *election.Image) bool { return m.Brokers[1] != nil })
		c.fabric.Pause(fabric.Controller(c.activeController()))
		close(paused)
		c.createTopic(c.brokers[2], "a", 1, 1, nil)
		b.wait(c, "the topic", func(m *election.Image) bool { return m.Topics.Get("a") != nil })
	})
}

// TestUnfencingNeedsTheImage checks that a broker stays fenced until it has applied the
// image with its registration.
func TestUnfencingNeedsTheImage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, fast(), 1).run()
		defer c.stop()
		applied := make(chan struct{})
		b := c.startBroker(1, func(cfg *election.ClientConfig) {
			cfg.OnImage = func(m *election.Image) {
				if m.Brokers[1] != nil {
					<-applied
				}
			}
		})
		time.Sleep(time.Minute)
		if !c.controllers[1].Image().Brokers[1].Fenced {
			t.Error("unfenced before it had applied its registration")
		}
		close(applied)
		c.await("broker unfenced", b.Unfenced())
	})
}

func TestUnregisteredBrokerRegistersAgain(t *testing.T) {
	virtual(t, fast(), func(c *cluster) {
		old := c.brokers[1].Epoch()
		if _, err := c.brokers[2].Do(c.ctx(), &election.UnregisterBroker{Broker: 1}); err != nil {
			t.Fatal(err)
		}
		m := c.brokers[1].wait(c, "broker 1 again", func(m *election.Image) bool {
			return m.Brokers[1].Alive() && m.Brokers[1].Epoch > old
		})
		if p := partition(m); p.Leader != 2 || !same(p.ISR, 2, 3) {
			t.Errorf("partition %+v", *p)
		}
		if c.brokers[1].Epoch() != m.Brokers[1].Epoch {
			t.Error("the broker does not know its epoch")
		}
	})
}

func TestImagesNeverGoBack(t *testing.T) {
	virtual(t, fast(), func(c *cluster) {
		for i := range 20 {
			c.createTopic(c.brokers[1], fmt.Sprint("topic", i), 1, 3, nil)
		}
		for id, b := range c.brokers {
			b.wait(c, "the last topic", func(m *election.Image) bool { return m.Topics.Get("topic19") != nil })
			synctest.Wait()
			if !slices.IsSorted(b.seen) || len(slices.Compact(slices.Clone(b.seen))) != len(b.seen) {
				t.Errorf("broker %d saw %v", id, b.seen)
			}
		}
	})
}

func TestPeriodicElections(t *testing.T) {
	timing := kafka()
	t.Run("leader rebalance", func(t *testing.T) {
		virtual(t, timing, func(c *cluster) {
			c.fabric.Pause(fabric.Broker(1))
			c.fencedAfter()
			c.fabric.Resume(fabric.Broker(1))
			b := c.brokers[2]
			m := b.wait(c, "broker 1 back", func(m *election.Image) bool { return m.Brokers[1].Alive() })
			p := partition(m)
			do[election.AlterPartitionResult](c, b, alterISR(m, b, p, 2, 3, 1))
			start := time.Now()
			b.wait(c, "the preferred leader", func(m *election.Image) bool { return partition(m).Leader == 1 })
			if took := time.Since(start); took > 300*time.Second {
				t.Errorf("after %v", took)
			}
		})
	})
	t.Run("E11 unclean", func(t *testing.T) {
		virtual(t, timing, func(c *cluster) {
			b := c.brokers[1]
			p := partition(b.Image())
			do[election.AlterPartitionResult](c, b, alterISR(b.Image(), b, p, 1))
			c.fabric.Pause(fabric.Broker(1))
			c.fencedAfter()
			b = c.brokers[2]
			time.Sleep(10 * time.Minute)
			if p := partition(b.Image()); p.Leader != -1 {
				t.Errorf("elected uncleanly without being allowed: %+v", *p)
			}
			yes := "true"
			do[[]error](c, b, &election.AlterConfigs{Resources: []election.ResourceChange{{
				Resource: election.ConfigResource{Topic: "t"},
				Changes:  []election.ConfigChange{{Name: "unclean.leader.election.enable", Value: &yes}},
			}}})
			start := time.Now()
			b.wait(c, "an unclean leader", func(m *election.Image) bool { return partition(m).Leader == 2 })
			if took := time.Since(start); took == 0 || took > 300*time.Second {
				t.Errorf("after %v", took)
			}
		})
	})
}
