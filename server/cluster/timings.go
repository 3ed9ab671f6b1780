package cluster

import "time"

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
