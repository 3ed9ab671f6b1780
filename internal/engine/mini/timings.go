package mini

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
	"github.com/minikafka/minikafka/server/cluster"
)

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

// followingTimers returns t.Configs, changed to fit the timers that the user has set for any of the nodes.
func followingTimers(t cluster.Timings, layers []map[string]string, warn func(string, ...any)) map[string]string {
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
func needsFault(t cluster.Timings, name string, set map[string]string) bool {
	_, isSet := set[name]
	value, inTimings := t.Configs[name]
	isChanged := inTimings && value != cluster.FastTimings().Configs[name]
	return !isSet && !isChanged
}

// brokerTiming reads a node's timers from its static configs, of which the user has set those in set.
func brokerTiming(t cluster.Timings, static, set map[string]string) (broker.Timing, error) {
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
				return out, fmt.Errorf("%w: %s=%s: the value must be a positive number", cluster.ErrOption, timer.name, s)
			}
		}
		*timer.field = durations.Of(n, timer.unit)
	}
	if !(configs.BrokerValues{Static: static}).Bool("auto.leader.rebalance.enable") {
		out.Election.LeaderImbalanceCheck = 0
	}
	out.Election.SessionNeedsFault = needsFault(t, "broker.session.timeout.ms", set)
	out.Election.ElectionNeedsFault = needsFault(t, "controller.quorum.election.timeout.ms", set)
	out.Replication.LagNeedsFault = needsFault(t, "replica.lag.time.max.ms", set)
	out.Election.FenceOnDisconnect = t.FenceOnDisconnect
	out.Election.WaitForOldSession = t.WaitForOldSession
	out.Election.ForwardTimeout = t.Forward
	out.Replication.RetryISR = t.RetryISR
	out.Reassign = t.Reassign
	return out, nil
}
