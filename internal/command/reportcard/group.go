package reportcard

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

// awaitGroup waits until the consumers have met what the failover has done to their group, and the producer has then
// delivered further records. A consumer learns of a new coordinator or a rebalance only from its next heartbeat, which is
// usually seconds away, and reads on until then.
//
// A group that does not become stable is no problem by itself: the verdict depends on what its consumers read.
func (r *run) awaitGroup(v *verdict) error {
	repaired := time.Now()
	inTime := r.await(r.timeout, func() bool {
		g, err := r.Group(group)
		return slices.ContainsFunc(r.consumers, (*Adapter).Ended) || (err == nil && r.isStableSince(g, repaired))
	})
	if !inTime {
		v.idle = min(r.timeout, time.Since(r.lastReading()))
	}
	return r.awaitDelivery()
}

// isStableSince reports whether all consumers are members, and each member has had a successful heartbeat since some time.
// All partitions must be assigned, because a group is also stable between the two rounds of a cooperative rebalance.
func (r *run) isStableSince(g cluster.GroupState, since time.Time) bool {
	assigned := 0
	for _, member := range g.Members {
		if r.observer.lastHeartbeat(member.ID).Before(since) {
			return false
		}
		assigned += len(member.Assigned[topic])
	}
	return g.State == "Stable" && len(g.Members) >= len(r.consumers) && assigned >= partitions
}

// lastReading returns when any consumer has last printed a value.
func (r *run) lastReading() (last time.Time) {
	for _, c := range r.consumptions() {
		if n := len(c.readings); n > 0 && c.readings[n-1].at.After(last) {
			last = c.readings[n-1].at
		}
	}
	return last
}

// describeConsumers returns lines about what the brokers know of the consumers, to explain unread records.
func (r *run) describeConsumers() string {
	text := "\nThe client " + lastSent("Metadata request", r.observer.observation().lastMetadata) + "."
	g, err := r.Group(group)
	if err != nil || g.State == cluster.DeadGroup {
		return text
	}
	if g.State == "" {
		return text + "\nThe group's coordinator is down or does not respond."
	}
	text += fmt.Sprintf("\nThe group is %s, and broker %d is its coordinator.", g.State, g.Coordinator)
	for _, member := range g.Members {
		text += fmt.Sprintf("\nMember %s has the partitions %v, and %s.",
			member.ID, member.Assigned[topic], lastSent("successful heartbeat", r.observer.lastHeartbeat(member.ID)))
	}
	return text
}

func lastSent(request string, at time.Time) string {
	if at.IsZero() {
		return "has sent no " + request
	}
	return fmt.Sprintf("sent its last %s %.1f s ago", request, time.Since(at).Seconds())
}
