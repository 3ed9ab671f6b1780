package reportcard

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// consumption is what one consumer has done.
type consumption struct {
	exit
	readings []reading
}

// firstReadings returns when each value was first handed out, by any consumer.
func (v *verdict) firstReadings() map[string]time.Time {
	first := map[string]time.Time{}
	for _, c := range v.consumers {
		for _, r := range c.readings {
			if at, known := first[r.value]; !known || r.at.Before(at) {
				first[r.value] = r.at
			}
		}
	}
	return first
}

// judgeConsumers compares what the consumers have printed with the log, and with what the brokers have sent to them.
func (v *verdict) judgeConsumers() {
	if len(v.consumers) == 0 {
		return
	}
	skipped, unread := v.missed()
	if !v.judgeConsumerExits(len(skipped)+len(unread) > 0) {
		v.addRecords(unread, Unread, fmt.Sprintf("The consumer did not read them within %v.%s", v.timeout, v.consumerState))
		v.addRecords(skipped, SkippedRecords, v.cause("The consumer returned later records of their partitions instead.", audit.Skipped))
	}
	v.judgeReadings()
	v.addRecords(v.outOfOrder(), ReadOutOfOrder, "The consumer returned them after later records of their partitions.")
	if v.row.writes && v.stalled && len(v.problems) == 0 { // It has caught up, but the row had given up its failover by then.
		v.add(Unread, fmt.Sprintf("The consumer needed more than %v to read the stored records, so the row could not continue.", v.timeout))
	}
}

// judgeConsumerExits reports whether a consumer has crashed, or has ended although it had more to read.
func (v *verdict) judgeConsumerExits(more bool) bool {
	if i := slices.IndexFunc(v.consumers, consumption.crashed); i >= 0 {
		v.add(ConsumerCrashed, fmt.Sprintf("The consumer %v.", v.consumers[i].exit))
		return true
	}
	if more && slices.ContainsFunc(v.consumers, func(c consumption) bool { return c.ended }) {
		v.add(ConsumerEnded, "The consumer exited with 0 before it had read all records.")
		return true
	}
	return false
}

// missed returns the stored records that no consumer has printed. They are skipped if a later one of their partition was printed.
func (v *verdict) missed() (skipped, unread []string) {
	read := v.firstReadings()
	last := map[int32]int64{}
	for _, r := range v.stored {
		if _, is := read[string(r.Value)]; is {
			last[r.Partition] = max(last[r.Partition], r.Offset)
		}
	}
	for _, r := range v.stored {
		switch _, is := read[string(r.Value)]; {
		case is:
		case r.Offset < last[r.Partition]:
			skipped = append(skipped, locate(r))
		default:
			unread = append(unread, locate(r))
		}
	}
	return skipped, unread
}

func locate(r cluster.Record) string {
	return fmt.Sprintf("%s (%s/%d, offset %d)", quoted(string(r.Value)), topic, r.Partition, r.Offset)
}

// quoted returns a number as it is, and the beginning of any other value in quotes.
func quoted(value string) string {
	if isNumber(value) && len(value) < 20 {
		return value
	}
	return strconv.Quote(value[:min(len(value), 20)])
}

// judgeReadings finds values that were printed, or printed again, without a reason.
func (v *verdict) judgeReadings() {
	printed := map[string]int{}
	var aborted, invented, repeated []string
	for _, c := range v.consumers {
		for _, r := range c.readings {
			printed[r.value]++
			fetches := v.observed.fetches[r.value]
			allowed := fetches.explained
			if v.excused > 0 { // After a loss, auto.offset.reset may send a consumer back to the start.
				allowed = fetches.times
			}
			switch {
			case slices.Contains(v.aborted, r.value):
				if printed[r.value] == 1 {
					aborted = append(aborted, r.value)
				}
			case printed[r.value] != allowed+1:
			case allowed == 0:
				invented = append(invented, quoted(r.value))
			default:
				repeated = append(repeated, r.value)
			}
		}
	}
	v.addRecords(aborted, AbortedRead, "The consumer fetches with read_committed, but ignores the list of aborted transactions in the response.")
	v.addRecords(invented, Invented, "The consumer printed values that no broker had sent to it as records.")
	v.addRecords(repeated, ReadAgain, "The consumer returned them again, and neither a rebalance nor an uncommitted offset explains that.")
}

// outOfOrder returns the records that a consumer has handed out for the first time after a later one of their partition. Records
// that another consumer has had too are repetitions, as after a rebalance.
func (v *verdict) outOfOrder() (late []string) {
	places := map[string]cluster.Record{}
	for _, r := range slices.Backward(v.stored) { // The first copy counts.
		places[string(r.Value)] = r
	}
	for i, c := range v.consumers {
		newest := map[int32]int64{}
		unseen := maps.Clone(places)
		for _, other := range slices.Concat(v.consumers[:i], v.consumers[i+1:]) {
			for _, r := range other.readings {
				delete(unseen, r.value)
			}
		}
		for _, r := range c.readings {
			place, isFirst := unseen[r.value]
			if !isFirst {
				continue
			}
			delete(unseen, r.value)
			if place.Offset < newest[place.Partition] {
				late = append(late, locate(place))
			}
			newest[place.Partition] = max(newest[place.Partition], place.Offset)
		}
	}
	return late
}

// consumerRecovery returns [Result.ConsumerRecovery].
func (v *verdict) consumerRecovery() time.Duration {
	if len(v.consumers) == 0 {
		return 0
	}
	longest := time.Nanosecond // The clock may be coarse.
	read := v.firstReadings()
	for _, stored := range v.stored {
		at, is := read[string(stored.Value)]
		if !is {
			return 0
		}
		if since, known := v.readableSince(stored); known {
			longest = max(longest, at.Sub(since))
		}
	}
	return longest
}

// starvesConsumer reports whether the producer has stored nothing in some partition after the failover.
func (v *verdict) starvesConsumer() bool {
	fed := map[int32]bool{}
	for _, stored := range v.stored {
		if value, valid := v.valueOf(stored); valid && value >= v.repaired {
			fed[stored.Partition] = true
		}
	}
	return !v.row.writes && len(fed) < partitions
}

// readableSince returns when a record was delivered, or when the failover began if that was later.
func (v *verdict) readableSince(stored cluster.Record) (since time.Time, known bool) {
	if v.row.writes {
		return v.began, true
	}
	value, valid := v.valueOf(stored)
	if !valid || !v.records[value].delivered() {
		return since, false
	}
	if at := v.records[value].at; at.After(v.began) {
		return at, true
	}
	return v.began, true
}
