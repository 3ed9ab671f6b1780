package watch

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/fetched"
)

// rejoin notes that a member of a classic group may give up its positions.
func (w *Watch) rejoin() {
	for p := range w.trace.Positions {
		w.rejoined[p] = false
	}
}

// listOffsets notes that the program asks for the end of partitions in which it has no position.
func (w *Watch) listOffsets(body *kmsg.ListOffsetsRequest) {
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			if p.Timestamp != fetched.Latest {
				continue
			}
			at := accident.Target{Topic: t.Topic, Partition: p.Partition}
			if _, known := w.trace.Positions[at]; !known {
				w.trace.SeeksEnd = true
			}
			if _, rejoined := w.rejoined[at]; rejoined {
				w.rejoined[at] = true
			}
		}
	}
}

// noteReset notes a fetch with which the program goes to the end of its input after a join, past all that it has
// committed. That passes the input, as the start of a new instance would.
func (w *Watch) noteReset(at accident.Target, offset int64) {
	seeksEnd := w.rejoined[at]
	delete(w.rejoined, at)
	// The watch does not know the offsets that are committed in transactions.
	if !seeksEnd || w.trace.Written(at.Topic) > 0 || w.trace.Count("TxnOffsetCommit") > 0 {
		return
	}
	resume := w.trace.Starts[at]
	for group := range w.trace.Groups {
		resume = max(resume, w.committed[accident.Target{Group: group, Topic: at.Topic, Partition: at.Partition}])
	}
	if offset > resume {
		w.trace.Starts[at] = offset
		w.trace.Resets = true
		w.events.resume(at, offset, "joined again, and ")
	}
}
