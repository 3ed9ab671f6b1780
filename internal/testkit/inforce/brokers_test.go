package inforce

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

const (
	minISR  = "min.insync.replicas"
	unclean = "unclean.leader.election.enable"

	leader, follower = 0, 1
)

var withoutELR = []minikafka.Option{minikafka.Feature("eligible.leader.replicas.version", 0)}

var durabilityProbes = []probe{
	{topic: minISR, broker: minISR, value: "3", other: "2", replicas: 3, except: refusedWithELR, inForce: needsThreeReplicas},
	{topic: minISR, broker: minISR, aspect: " without ELR", value: "3", other: "2", replicas: 3, options: withoutELR, inForce: needsThreeReplicas},
	{topic: "flush.messages", broker: "log.flush.interval.messages", value: "3", other: huge, inForce: syncsAtOnce(leader)},
	{
		topic: "flush.messages", broker: "log.flush.interval.messages", aspect: " on a follower", value: "1", other: huge,
		replicas: 2, except: oneBroker, inForce: syncsAtOnce(follower),
	},
	{topic: "flush.ms", broker: "log.flush.interval.ms", value: "100", other: huge, inForce: syncsAfter100Ms},
	{
		topic: "flush.ms", broker: "log.flush.interval.ms", aspect: " on a follower", value: "100", other: huge,
		replicas: 2, except: oneBroker, inForce: func(c *cell) bool { return c.survivesPowerCut(follower, 100) },
	},
	{broker: "log.flush.scheduler.interval.ms", value: "100", inForce: syncsAfter100Ms},
	{
		broker: "replica.high.watermark.checkpoint.interval.ms", value: "100", replicas: 2, with: "min.insync.replicas=2",
		inForce: func(c *cell) bool {
			offset := c.put("a")
			sleep(100)
			c.Broker(leader).Crash()
			c.Broker(follower).Crash()
			c.Broker(leader).Restart()
			return c.state().Log(leader).HighWatermark > offset
		},
	},
}

func needsThreeReplicas(c *cell) bool {
	c.shutDown(2)
	refused := c.failsWith(kerr.NotEnoughReplicas, c.send(acksAll, batch{}).ErrorCode)
	offset := c.send(1, batch{}).BaseOffset
	sleep(100)
	if committed := c.state().HighWatermark > offset; committed == refused {
		c.t.Errorf("acks=all is refused: %t, but a record with acks=1 is committed: %t", refused, committed)
	}
	return refused
}

func syncsAtOnce(broker int32) func(*cell) bool {
	return func(c *cell) bool { return c.survivesPowerCut(broker, 0) }
}

func syncsAfter100Ms(c *cell) bool {
	return !c.survivesPowerCut(leader, 99) && c.survivesPowerCut(leader, 100)
}

// survivesPowerCut reports whether a broker keeps three records if all replicas lose power some time after they are written.
func (c *cell) survivesPowerCut(broker int32, afterMs int) bool {
	c.WaitHealthy()
	sleep(200) // for the syncs that earlier writes have scheduled
	first := c.Produce(topic, 0, minikafka.Values("a", "b", "c")...)
	sleep(afterMs)
	for _, replica := range c.state().Replicas {
		c.Broker(replica).PowerOff()
	}
	c.Broker(broker).Restart()
	return c.state().Log(broker).LogEnd == first+3
}

var replicationProbes = []probe{
	{broker: "replica.lag.time.max.ms", value: "4000", replicas: 2, inForce: lagsOutAfter(0)},
	{broker: "replica.lag.time.max.ms", aspect: " after a rest", value: "4000", replicas: 2, inForce: lagsOutAfter(9900)},
	{
		broker: "replica.fetch.max.bytes", value: "10000", replicas: 2, except: oneBroker,
		inForce: func(c *cell) bool {
			c.Delay(c.Broker(leader), c.Broker(follower), 100*time.Millisecond, 0)
			c.fallBehind()
			return c.happensBetween(800, 5000, func() bool { return c.state().Log(follower).LogEnd >= 10 })
		},
	},
	throttle("leader", leader),
	throttle("follower", follower),
	{
		broker: "replica.selector.class", value: "org.apache.kafka.common.replica.RackAwareReplicaSelector",
		replicas: 2, options: []minikafka.Option{minikafka.Racks("far", "near")},
		inForce: func(c *cell) bool { return c.fetch(topic, c.put("a")).PreferredReadReplica == follower },
	},
}

// lagsOutAfter cuts the follower off after a time without records. Kafka checks the ISR twice in each lag time.
func lagsOutAfter(idleMs int) func(*cell) bool {
	return func(c *cell) bool {
		c.put("a")
		sleep(idleMs)
		c.Cut(c.Broker(leader), c.Broker(follower))
		c.succeeds(c.send(1, batch{}).ErrorCode)
		return c.happensBetween(4000, 6000, func() bool { return len(c.state().ISR) == 1 })
	}
}

// throttle also observes the rate of that side.
func throttle(side string, broker int32) probe {
	return probe{
		topic: side + ".replication.throttled.replicas", value: fmt.Sprint("0:", broker), replicas: 2, with: "replica.fetch.max.bytes=10000",
		inForce: func(c *cell) bool {
			// As in Kafka, the rate is an average since the oldest message of the last 11 s. So the first entry of a new
			// leader must not be counted, or the follower's downtime would allow a burst.
			sleep(1)
			rate := place{kmsg.ConfigResourceTypeBroker, fmt.Sprint(broker), side + ".replication.throttled.rate"}
			c.alter(broker, rate, kmsg.StringPtr("10000"))
			c.fallBehind()
			return c.happensBetween(7000, 12_000, func() bool { return len(c.state().ISR) == 2 })
		},
	}
}

// fallBehind leaves the follower with ten batches of 10 kB to copy.
func (c *cell) fallBehind() {
	c.shutDown(follower)
	for range 10 {
		c.succeeds(c.send(acksAll, batch{bytes: 9900}).ErrorCode)
	}
	release := c.HoldReplication(topic, 0)
	c.Broker(follower).Restart()
	release()
}

var electionProbes = []probe{
	{
		topic: minISR, broker: minISR, aspect: " for the ELR", value: "2", other: "1", replicas: 2, except: slices.Concat(refusedWithELR, paddedChanges),
		inForce: followerTakesOver,
	},
	{topic: unclean, broker: unclean, value: "true", other: "false", replicas: 2, except: slices.Concat(oneBroker, paddedChanges), inForce: followerTakesOver},
	{
		broker: "unclean.leader.election.interval.ms", value: "6000", replicas: 2, except: oneBroker,
		inForce: func(c *cell) bool {
			followerTakesOver(c)
			c.alter(follower, place{kmsg.ConfigResourceTypeTopic, topic, unclean}, kmsg.StringPtr("true"))
			return c.happensBetween(500, 6000, c.followerLeads)
		},
	},
	{
		broker: "broker.session.timeout.ms", value: "4000", replicas: 2, except: oneBroker,
		inForce: func(c *cell) bool {
			c.Cut(c.Broker(leader), c.Controller())
			return c.happensBetween(2900, 4100, c.followerLeads)
		},
	},
	{
		broker: "broker.heartbeat.interval.ms", value: "50", replicas: 2, with: "broker.session.timeout.ms=9000",
		inForce: func(c *cell) bool {
			sleep(1190) // By default, the last heartbeat is now 190 ms old.
			c.Cut(c.Broker(leader), c.Controller())
			return c.happensBetween(8940, 9010, c.followerLeads)
		},
	},
	{
		broker: "controller.quorum.election.timeout.ms", value: "8000", options: []minikafka.Option{minikafka.Controllers(3)}, except: oneBroker,
		inForce: func(c *cell) bool {
			old, began := c.Controller(), time.Now()
			old.Pause()
			c.Wait("another controller", func() bool { return c.Controller() != old })
			return time.Since(began) > 6*time.Second
		},
	},
	{
		broker: "controlled.shutdown.enable", value: "false", replicas: 2,
		inForce: func(c *cell) bool {
			const delay = 100 * time.Millisecond
			c.Delay(c.Broker(leader), c.Controller(), delay, 0)
			began := time.Now()
			c.Broker(leader).Shutdown()
			return time.Since(began) < delay
		},
	},
	{broker: "auto.leader.rebalance.enable", value: "true", replicas: 2, with: "leader.imbalance.check.interval.seconds=2", except: oneBroker, inForce: rebalances},
	{broker: "leader.imbalance.check.interval.seconds", value: "2", replicas: 2, with: "auto.leader.rebalance.enable=true", except: oneBroker, inForce: rebalances},
}

func (c *cell) followerLeads() bool { return c.state().Leader == follower }

// followerTakesOver reports whether a follower that has left the ISR is elected when the leader dies.
func followerTakesOver(c *cell) bool {
	c.put("a")
	c.shutDown(follower)
	c.Broker(leader).Crash()
	c.Broker(follower).Restart()
	c.rest()
	return c.followerLeads()
}

func rebalances(c *cell) bool {
	c.shutDown(leader)
	c.Broker(leader).Restart()
	sleep(5000)
	return c.state().Leader == leader
}
