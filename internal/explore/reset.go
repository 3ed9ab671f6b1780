package explore

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
)

// rejoin notes that a member of a classic group may give up its positions.
func (w *watch) rejoin() {
	for p := range w.trace.positions {
		w.rejoined[p] = false
	}
}

// listOffsets notes that the program asks for the end of partitions in which it has no position.
func (w *watch) listOffsets(body *kmsg.ListOffsetsRequest) {
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			if p.Timestamp != latestTimestamp {
				continue
			}
			at := accident.Target{Topic: t.Topic, Partition: p.Partition}
			if _, fetched := w.trace.positions[at]; !fetched {
				w.trace.seeksEnd = true
			}
			if _, rejoined := w.rejoined[at]; rejoined {
				w.rejoined[at] = true
			}
		}
	}
}

// noteReset notes a fetch with which the program goes to the end of its input after a join, past all that it has
// committed. That passes the input, as the start of a new instance would.
func (w *watch) noteReset(at accident.Target, offset int64) {
	seeksEnd := w.rejoined[at]
	delete(w.rejoined, at)
	// The watch does not know the offsets that are committed in transactions.
	if !seeksEnd || w.trace.written(at.Topic) > 0 || w.trace.count("TxnOffsetCommit") > 0 {
		return
	}
	resume := w.trace.starts[at]
	for group := range w.trace.groups {
		resume = max(resume, w.committed[accident.Target{Group: group, Topic: at.Topic, Partition: at.Partition}])
	}
	if offset > resume {
		w.trace.starts[at] = offset
		w.trace.resets = true
		w.sequence.resume(at, offset, "joined again, and ")
	}
}
