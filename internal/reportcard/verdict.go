package reportcard

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// verdict has the facts of a run, and collects what went wrong.
type verdict struct {
	row     row
	timeout time.Duration
	began   time.Time // of the failover
	// repaired is the first value that was sent after the failover.
	repaired int
	// excused is the number of records, from the first on, that the failover may have destroyed.
	excused int
	// stalled is set if the producer has not recovered in time, and ended if it has exited by itself.
	stalled, ended bool
	exitCode       int
	records        []record // by value
	stored         []cluster.Record
	unread         int
	audit          *audit.Report

	words, causes []string
}

// deletionWords are how clients say that a topic is gone.
var deletionWords = regexp.MustCompile(`(?i)unknown.?(topic|partition)|not (exist|found|host|present)|no such topic|deleted|re-?created|topic.?id`)

func (l line) reportsDeletion() bool { return l.failed() && deletionWords.MatchString(l.outcome) }
func (l line) missing() bool         { return l.outcome == "" }

// count returns how many of the first n records have such an outcome.
func count(records []record, n int, is func(line) bool) (found int) {
	for _, r := range records[:min(n, len(records))] {
		if is(r.line) {
			found++
		}
	}
	return found
}

func everyPartition(records []record, from int, is func(line) bool) bool {
	var found [partitions]bool
	for value := from; value < len(records); value++ {
		if is(records[value].line) {
			found[value%partitions] = true
		}
	}
	return !slices.Contains(found[:], false)
}

func (v *verdict) result() Result {
	v.judgeProducer()
	v.judgeLog()
	v.judgeConsumer()
	result := Result{Outcome: OK, Verdict: "ok", Recovery: v.recovery()}
	if len(v.words) > 0 {
		result.Outcome = Failed
		result.Verdict = strings.Join(v.words, ", ")
	}
	result.Cause = strings.Join(slices.Compact(v.causes), " ")
	return result
}

func (v *verdict) add(words, cause string) {
	v.words = append(v.words, words)
	v.causes = append(v.causes, cause)
}

// addCount adds a number of records, unless it is 0.
func (v *verdict) addCount(n int, word, cause string) {
	if n > 0 {
		v.add(fmt.Sprintf("%d %s", n, word), cause)
	}
}

// cause returns the cause of the audit's first finding of some kinds, or otherwise.
func (v *verdict) cause(otherwise string, kinds ...audit.Kind) string {
	if found := v.audit.Find(kinds...); len(found) > 0 {
		return found[0].Cause + "."
	}
	return otherwise
}

// judgeProducer looks at what the producer has printed, and how it has ended.
func (v *verdict) judgeProducer() {
	all := len(v.records)
	missing := count(v.records, all, line.missing)
	switch {
	case v.ended && v.row.deletes && count(v.records, all, line.reportsDeletion) > 0: // It may stop at this error.
	case v.ended && (v.stalled || missing > 0):
		v.add("producer ended", fmt.Sprintf("It exited with %d, and %d of %d records have no outcome.", v.exitCode, missing, all))
	case v.stalled:
		v.add("producer stuck", fmt.Sprintf("It has not delivered to every partition again within %v.", v.timeout))
	case !v.ended:
		v.add("producer stuck", fmt.Sprintf("It has not exited %v after its last delivery, and %d of %d records have no outcome.", v.timeout, missing, all))
	}
	first := slices.IndexFunc(v.records, record.failed)
	if first < 0 {
		return
	}
	failed := count(v.records, all, line.failed)
	cause := fmt.Sprintf("The producer reported errors for %d of %d records, first %q.", failed, all, v.records[first].outcome)
	if v.row.mayFail {
		v.causes = append(v.causes, cause)
	} else {
		v.addCount(failed, "refused", cause)
	}
}

// judgeLog compares the log with what was sent. Values are unique and ascend, so it needs the audit only for causes.
func (v *verdict) judgeLog() {
	var lost, duplicated, reordered, misplaced int
	var newest [partitions]int
	copies := make([]int, len(v.records))
	for _, stored := range v.stored {
		value, err := strconv.Atoi(string(stored.Value))
		if err != nil || value < 0 || value >= len(copies) || value%partitions != int(stored.Partition) {
			misplaced++
			continue
		}
		copies[value]++
		switch {
		case copies[value] == 2:
			duplicated++
		case copies[value] > 2, !v.records[value].delivered():
		case value < newest[stored.Partition]:
			reordered++
		default:
			newest[stored.Partition] = value
		}
	}
	for value, r := range v.records {
		if r.delivered() && copies[value] == 0 && value >= v.excused {
			lost++
		}
	}
	v.addCount(misplaced, "misplaced", "The log has records with another value or partition than the input line PARTITION VALUE says.")
	v.addCount(lost, "lost", "Reported as delivered. "+v.causeOfLoss())
	v.addCount(duplicated, "duplicated", v.cause("The producer sent stored records again.", audit.Duplicated))
	v.addCount(reordered, "reordered", v.cause("Records of a partition were not sent in the order of the input.", audit.Reordered))
}

func (v *verdict) causeOfLoss() string {
	if v.excused > 0 { // The audit's first loss is that of the excused records.
		return "They were sent after the cluster had lost its data, and are not stored."
	}
	return v.cause("They are not in their partition of "+topic+".", audit.Abandoned, audit.Lost)
}

func (v *verdict) judgeConsumer() {
	skipped := int(v.audit.Count(audit.Skipped))
	v.addCount(v.unread-skipped, "unread", fmt.Sprintf("The consumer has read only the other %d within %v.", len(v.stored)-v.unread, v.timeout))
	v.addCount(skipped, "skipped", v.cause("", audit.Skipped))
}

// recovery returns [Result.Recovery].
func (v *verdict) recovery() (longest time.Duration) {
	if v.stalled || !everyPartition(v.records, v.repaired, line.delivered) {
		return 0
	}
	for partition := range partitions {
		since := v.began
		idle := true // the partition's previous record was delivered
		for value := partition; value < len(v.records); value += partitions {
			r := v.records[value]
			if idle && r.sent.After(since) {
				since = r.sent
			}
			idle = r.delivered()
			if r.delivered() && r.at.After(since) {
				longest = max(longest, r.at.Sub(since))
				since = r.at
			}
		}
	}
	return max(longest, time.Nanosecond) // The clock may be coarse.
}
