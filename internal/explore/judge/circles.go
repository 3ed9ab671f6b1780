package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// checkCircles finds a consumer that loses its place in the group during each batch, and so never commits it. It needs
// no accident, and no time limit is long enough for it.
func (j *judge) checkCircles() {
	if j.normal != nil || (j.End != TimedOut && j.End != Stopped) {
		return
	}
	circles := slices.DeleteFunc(j.deliveriesWithoutProgress(), func(d []Event) bool { return !j.showsEviction(d) })
	if len(circles) == 0 {
		return
	}
	deliveries := slices.MinFunc(circles, func(a, b []Event) int { return cmp.Compare(a[0].At, b[0].At) })
	first := deliveries[0]
	s := story{places: []Place{{first.Topic, first.Partition, first.Offset}}, events: deliveries, followed: true}
	f := Finding{Kind: Hung, Topic: first.Topic, Story: s.lines()}
	for _, r := range j.Sources[first.Topic].Records.All() {
		if r.Partition == first.Partition && r.Offset >= first.Offset {
			f.Work = fmt.Sprintf("%s/%d, offset %d: %s", first.Topic, r.Partition, r.Offset, r.Quote())
			break
		}
	}
	j.add(explain(f, SlowBatch))
}

// deliveriesWithoutProgress returns for each partition its first delivery after each join, since the consumer has last
// made progress. Progress is a commit, or a join after which it begins at another offset.
func (h *History) deliveriesWithoutProgress() [][]Event {
	deliveries := map[Place][]Event{}
	sinceJoin := map[Place]bool{}
	for _, e := range h.Events {
		partition := Place{Topic: e.Topic, Partition: e.Partition}
		switch {
		case e.Kind == Committed:
			clear(deliveries)
		case e.Kind == Joined:
			clear(sinceJoin)
		case e.Kind == Fetched && !sinceJoin[partition] && !h.Sources[e.Topic].Lookup:
			if earlier := deliveries[partition]; earlier != nil && earlier[0].Offset != e.Offset {
				clear(deliveries)
			}
			sinceJoin[partition] = true
			deliveries[partition] = append(deliveries[partition], e)
		}
	}
	return slices.Collect(maps.Values(deliveries))
}

// showsEviction reports whether the last deliveries of a record are so far apart that the group has dropped the consumer
// between them. Some clients, such as kafkajs, are dropped after their session timeout. One such gap may also be a slow
// rebalance, so that takes two.
func (h *History) showsEviction(deliveries []Event) bool {
	gap := func(fromEnd int) time.Duration {
		i := len(deliveries) - fromEnd
		if i < 1 {
			return 0
		}
		return deliveries[i].At - deliveries[i-1].At
	}
	outlastsPoll := h.PollInterval > 0 && gap(1) >= h.PollInterval
	outlastsSession := h.Session > 0 && min(gap(1), gap(2)) >= h.Session
	return outlastsPoll || outlastsSession
}
