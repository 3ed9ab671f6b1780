package cluster

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
)

// Timings are the timers of a cluster: [FastTimings], [KafkaTimings], or one of them
// with changes.
//
// With both, a follower leaves the ISR, a broker is fenced, and a controller is replaced only
// if a fault affects it, and never because the machine is busy. If you set or change
// replica.lag.time.max.ms, broker.session.timeout.ms or controller.quorum.election.timeout.ms,
// that timeout applies to all nodes, as in Kafka.
type Timings struct {
	// Configs are the timers for which Kafka has a config. Options.Configs override them.
	Configs map[string]string
	// FenceOnDisconnect makes the controller fence a crashed broker at once. Kafka waits
	// until its session expires.
	FenceOnDisconnect bool
	// WaitForOldSession makes a restarted broker wait until its old session has expired,
	// as in Kafka.
	WaitForOldSession bool
	// RetryISR is how long a leader waits before it repeats a failed change of the ISR.
	RetryISR time.Duration
	// Reassign is the least time that a reassignment to another broker takes. In Kafka, even
	// that of an empty partition lasts long enough to be listed.
	Reassign time.Duration
	// Forward is how long a broker looks for an active controller before it answers a
	// client with REQUEST_TIMED_OUT.
	Forward time.Duration
	// Wait is the default of Options.WaitTimeout.
	Wait time.Duration
}

// FastTimings are the default. A crashed leader is replaced within some 50 ms, and a
// broker that is paused or cut off is fenced after 1 s. New groups do not wait for more members,
// and members of the new protocol and of share groups get assignments within 200 ms.
func FastTimings() Timings {
	return Timings{
		Configs: map[string]string{
			"broker.session.timeout.ms":                                   "1000",
			"broker.heartbeat.interval.ms":                                "200",
			"controller.quorum.election.timeout.ms":                       "500",
			"replica.lag.time.max.ms":                                     "500",
			"replica.high.watermark.checkpoint.interval.ms":               "500",
			"unclean.leader.election.interval.ms":                         "200",
			"auto.leader.rebalance.enable":                                "false",
			"connection.failed.authentication.delay.ms":                   "0",
			"group.consumer.assignment.interval.ms":                       "0",
			"group.consumer.heartbeat.interval.ms":                        "200",
			"group.consumer.min.heartbeat.interval.ms":                    "200",
			"group.initial.rebalance.delay.ms":                            "0",
			"add.partitions.to.txn.retry.backoff.ms":                      "1",
			"add.partitions.to.txn.retry.backoff.max.ms":                  "2000", // Unlike Kafka's, our commits may be synced.
			"group.share.assignment.interval.ms":                          "0",
			"group.share.heartbeat.interval.ms":                           "200",
			"group.share.min.heartbeat.interval.ms":                       "200",
			"group.streams.assignment.interval.ms":                        "0",
			"group.streams.heartbeat.interval.ms":                         "200",
			"group.streams.initial.rebalance.delay.ms":                    "0",
			"group.streams.min.heartbeat.interval.ms":                     "200",
			"transaction.abort.timed.out.transaction.cleanup.interval.ms": "100",
		},
		FenceOnDisconnect: true,
		RetryISR:          5 * time.Millisecond,
		Forward:           5 * time.Second,
		Wait:              30 * time.Second,
	}
}

// KafkaTimings are the defaults of Apache Kafka 4.4.0: a crashed broker is noticed
// after 9 s, and a lagging follower leaves the ISR after 30 s.
func KafkaTimings() Timings {
	return Timings{
		Configs:           map[string]string{},
		WaitForOldSession: true,
		RetryISR:          50 * time.Millisecond,
		Reassign:          200 * time.Millisecond,
		Forward:           time.Minute,
		Wait:              3 * time.Minute,
	}
}

// timerPairs are timers of which the long one should be at least some times the short one.
var timerPairs = []struct {
	short, long string
	times       int64
}{
	{"broker.heartbeat.interval.ms", "broker.session.timeout.ms", 4},
	{"group.consumer.min.heartbeat.interval.ms", "group.consumer.heartbeat.interval.ms", 1},
	{"group.share.min.heartbeat.interval.ms", "group.share.heartbeat.interval.ms", 1},
	{"group.streams.min.heartbeat.interval.ms", "group.streams.heartbeat.interval.ms", 1},
}

// following returns t.Configs, changed to fit the timers that the user has set for any of the nodes.
func (t Timings) following(layers []map[string]string, warn func(string, ...any)) map[string]string {
	set := func(name string) (values []int64) {
		for _, layer := range layers {
			if _, is := layer[name]; is {
				values = append(values, configs.BrokerValues{Static: layer}.Int(name))
			}
		}
		return values
	}
	out := merged(t.Configs)
	defaults := configs.BrokerValues{Static: t.Configs}
	for _, p := range timerPairs {
		short, long := set(p.short), set(p.long)
		if short != nil && slices.Max(short)*p.times > defaults.Int(p.long) {
			out[p.long] = strconv.FormatInt(min(slices.Max(short)*p.times, math.MaxInt32), 10) // All of them are of type INT.
		}
		if long != nil && slices.Min(long)/p.times < defaults.Int(p.short) {
			out[p.short] = strconv.FormatInt(max(1, slices.Min(long)/p.times), 10)
		}
		bothSet := short != nil && long != nil
		if bothSet && p.times > 1 && slices.Max(short) >= slices.Min(long) {
			warn("%s is not less than %s, so healthy brokers may be fenced: raise that, or leave it out", p.short, p.long)
		}
	}
	return out
}

// needsFault reports whether a timeout applies only to impaired nodes, because the user has not chosen it.
// set are the configs that the user has set for the node.
func (t Timings) needsFault(name string, set map[string]string) bool {
	_, isSet := set[name]
	value, inTimings := t.Configs[name]
	isChanged := inTimings && value != FastTimings().Configs[name]
	return !isSet && !isChanged
}

// timing reads a node's timers from its static configs, of which the user has set those in set.
func (t Timings) timing(static, set map[string]string) (broker.Timing, error) {
	var out broker.Timing
	const ms = time.Millisecond
	for _, timer := range []struct {
		name  string
		unit  time.Duration
		kafka int64 // Kafka's default
		field *time.Duration
	}{
		{"broker.session.timeout.ms", ms, 9000, &out.Election.SessionTimeout},
		{"broker.heartbeat.interval.ms", ms, 2000, &out.Election.HeartbeatInterval},
		{"controller.quorum.election.timeout.ms", ms, 1000, &out.Election.ElectionTimeout},
		{"leader.imbalance.check.interval.seconds", time.Second, 300, &out.Election.LeaderImbalanceCheck},
		{"unclean.leader.election.interval.ms", ms, 300_000, &out.Election.UncleanInterval},
		{"replica.lag.time.max.ms", ms, 30_000, &out.Replication.LagTime},
		{"replica.high.watermark.checkpoint.interval.ms", ms, 5000, &out.Replication.CheckpointInterval},
	} {
		n := timer.kafka
		if s, ok := static[timer.name]; ok {
			var err error
			n, err = strconv.ParseInt(strings.TrimSpace(s), 10, 64)
			if err != nil || n < 1 {
				return out, fmt.Errorf("%w: %s=%s: the value must be a positive number", ErrOption, timer.name, s)
			}
		}
		*timer.field = durations.Of(n, timer.unit)
	}
	if !(configs.BrokerValues{Static: static}).Bool("auto.leader.rebalance.enable") {
		out.Election.LeaderImbalanceCheck = 0
	}
	out.Election.SessionNeedsFault = t.needsFault("broker.session.timeout.ms", set)
	out.Election.ElectionNeedsFault = t.needsFault("controller.quorum.election.timeout.ms", set)
	out.Replication.LagNeedsFault = t.needsFault("replica.lag.time.max.ms", set)
	out.Election.FenceOnDisconnect = t.FenceOnDisconnect
	out.Election.WaitForOldSession = t.WaitForOldSession
	out.Election.ForwardTimeout = t.Forward
	out.Replication.RetryISR = t.RetryISR
	out.Reassign = t.Reassign
	return out, nil
}
