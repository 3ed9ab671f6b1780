package reportcard

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// Problem is something that has gone wrong in a row.
type Problem string

// The problems of a producer, and those of a consumer.
const (
	Lost            Problem = "lost"
	Duplicated      Problem = "duplicated"
	Reordered       Problem = "reordered"
	Misplaced       Problem = "misplaced"
	Refused         Problem = "refused"
	Contradicted    Problem = "delivered and failed"
	ProducerStuck   Problem = "producer stuck"
	ProducerEnded   Problem = "producer ended"
	ProducerCrashed Problem = "producer crashed"

	Unread          Problem = "unread"
	SkippedRecords  Problem = "skipped"
	ReadOutOfOrder  Problem = "read out of order"
	ReadAgain       Problem = "read again"
	AbortedRead     Problem = "read though aborted"
	Invented        Problem = "invented"
	ConsumerEnded   Problem = "consumer ended"
	ConsumerCrashed Problem = "consumer crashed"
)

func (p Problem) isCrash() bool { return p == ProducerCrashed || p == ConsumerCrashed }

// examples is how many records a cause names.
const examples = 3

// verdict has the facts of a run, and collects what went wrong.
type verdict struct {
	row     row
	timeout time.Duration
	began   time.Time // of the failover
	// repaired is the first value that was sent after the failover.
	repaired int
	// excused is the number of records, from the first on, that the failover may have destroyed.
	excused int
	// stalled is set if the client has not recovered in time.
	stalled   bool
	producer  exit
	records   []record // that the producer was given, by value
	consumers []consumption
	stored    []cluster.Record
	aborted   []string
	audit     *audit.Report
	observed  observation
	// idle is how much of the timeout the consumers have spent without reading, while their group did not become stable.
	idle time.Duration
	// consumerState explains unread records.
	consumerState string

	problems      []Problem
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
	if !v.row.writes {
		v.judgeProducer()
		v.judgeLog()
	}
	v.judgeConsumers()
	result := v.summary()
	result.Produced, result.Recovery = !v.row.writes, v.recovery()
	result.Consumed, result.ConsumerRecovery = len(v.consumers) > 0, v.consumerRecovery()
	result.ConsumerStarved = result.ConsumerRecovery > 0 && v.starvesConsumer()
	return result
}

// summary returns the result without times.
func (v *verdict) summary() Result {
	result := Result{Outcome: OK, Verdict: "ok", Problems: v.problems, Cause: strings.Join(v.causes, "\n")}
	if len(v.problems) > 0 {
		result.Outcome = Failed
		result.Verdict = strings.Join(v.words, ", ")
	}
	result.mayStillWait = v.producerMayStillWait() || slices.Contains(v.problems, Unread)
	return result
}

// producerMayStillWait reports whether the producer is stuck, but has not given up the records that followed the failover.
func (v *verdict) producerMayStillWait() bool {
	later := v.records[min(v.repaired, len(v.records)):]
	return slices.Contains(v.problems, ProducerStuck) && !slices.ContainsFunc(later, record.failed)
}

func (v *verdict) add(p Problem, cause string) {
	v.problems = append(v.problems, p)
	v.words = append(v.words, string(p))
	v.causes = append(v.causes, cause)
}

// addRecords adds a problem of some records, unless there are none. Its cause names the first ones.
func (v *verdict) addRecords(records []string, p Problem, cause string) {
	if len(records) == 0 {
		return
	}
	named := strings.Join(records[:min(len(records), examples)], ", ")
	if len(records) > examples {
		named += fmt.Sprintf(" and %d more", len(records)-examples)
	}
	v.problems = append(v.problems, p)
	v.words = append(v.words, fmt.Sprintf("%d %s", len(records), p))
	v.causes = append(v.causes, fmt.Sprintf("%s: %s. %s", capitalized(string(p)), named, cause))
}

func capitalized(text string) string {
	first := min(1, len(text))
	return strings.ToUpper(text[:first]) + text[first:]
}

// cause returns the cause and the remedy of the audit's first finding of some kinds, or otherwise.
func (v *verdict) cause(otherwise string, kinds ...audit.Kind) string {
	found := v.audit.Find(kinds...)
	if len(found) == 0 {
		return otherwise
	}
	f := found[0]
	cause := capitalized(f.Cause) + "."
	// The remedy for abandoned records is for a client that admits its failure. This one has reported them as delivered.
	if f.Remedy == "" || f.Kind == audit.Abandoned {
		return cause
	}
	return cause + "\n" + f.Remedy
}

// unsafeSettings returns [Card.Unsafe].
func unsafeSettings(report *audit.Report) (settings []string) {
	for _, total := range report.Producers {
		if total.Producer.Acks != broker.AcksAll {
			settings = append(settings, fmt.Sprint("acks=", total.Producer.Acks))
		}
		if !total.Producer.Idempotent {
			settings = append(settings, "no idempotence")
		}
	}
	slices.Sort(settings)
	return slices.Compact(settings)
}

// valuesThat returns the values of the records with such an outcome.
func (v *verdict) valuesThat(is func(line) bool) (values []string) {
	for value, r := range v.records {
		if is(r.line) {
			values = append(values, strconv.Itoa(value))
		}
	}
	return values
}

// judgeProducer looks at how the producer has ended, and at what it has printed.
func (v *verdict) judgeProducer() {
	missing := v.valuesThat(line.missing)
	pending := "It reported a result for every record."
	if len(missing) > 0 {
		pending = fmt.Sprintf("It reported no result for %d of %d records, beginning with record %s.", len(missing), len(v.records), missing[0])
	}
	// A producer may stop at the error that its topic is gone, with the exit code of an ordinary failure.
	givesUp := v.row.deletes && v.producer.code <= 1 && len(v.valuesThat(line.reportsDeletion)) > 0
	switch {
	case v.producer.ended && givesUp:
	case v.producer.crashed():
		v.add(ProducerCrashed, fmt.Sprintf("The producer %v. %s", v.producer, pending))
	case v.producer.ended && (v.stalled || len(missing) > 0):
		v.add(ProducerEnded, "The producer exited with 0 before it had finished. "+pending)
	case v.stalled:
		v.add(ProducerStuck, fmt.Sprintf("The producer did not resume delivering to every partition within %v. %s", v.timeout, pending))
	case !v.producer.ended:
		v.add(ProducerStuck, fmt.Sprintf("The producer was still running %v after its last delivery. %s", v.timeout, pending))
	}
	v.judgeReports()
}

// judgeReports looks at the errors that the producer has reported.
func (v *verdict) judgeReports() {
	v.addRecords(v.valuesThat(func(l line) bool { return l.contradicted }), Contradicted, "The producer reported both results for each of them.")
	first := slices.IndexFunc(v.records, record.failed)
	if first < 0 {
		return
	}
	failed := v.valuesThat(line.failed)
	cause := fmt.Sprintf("The producer reported errors for %d of %d records. The first was %q.", len(failed), len(v.records), v.records[first].outcome)
	if v.row.mayFail {
		v.causes = append(v.causes, cause)
	} else {
		v.addRecords(failed, Refused, cause)
	}
}

// valueOf returns the value of a stored record, if the producer was given that value for that partition.
func (v *verdict) valueOf(stored cluster.Record) (value int, valid bool) {
	value, err := strconv.Atoi(string(stored.Value))
	return value, err == nil && value >= 0 && value < len(v.records) && value%partitions == int(stored.Partition)
}

// judgeLog compares the log with what was sent. Values are unique and ascend, so it needs the audit only for causes.
func (v *verdict) judgeLog() {
	var lost, duplicated, reordered, misplaced []string
	var newest [partitions]int
	copies := make([]int, len(v.records))
	for _, stored := range v.stored {
		value, valid := v.valueOf(stored)
		if !valid {
			misplaced = append(misplaced, locate(stored))
			continue
		}
		copies[value]++
		switch {
		case copies[value] == 2:
			duplicated = append(duplicated, locate(stored))
		case copies[value] > 2, !v.records[value].delivered():
		case value < newest[stored.Partition]:
			reordered = append(reordered, locate(stored))
		default:
			newest[stored.Partition] = value
		}
	}
	for value, r := range v.records {
		if r.delivered() && copies[value] == 0 && value >= v.excused {
			lost = append(lost, fmt.Sprintf("%d (%s/%d)", value, topic, value%partitions))
		}
	}
	v.addRecords(misplaced, Misplaced, "Their value or partition differs from the adapter's input.")
	v.addRecords(lost, Lost, "The producer reported them as delivered. "+v.causeOfLoss())
	v.addRecords(duplicated, Duplicated, v.cause("The producer sent stored records again.", audit.Duplicated))
	v.addRecords(reordered, Reordered, v.cause("The producer did not send the records of a partition in the order of its input.", audit.Reordered))
	if unsafe := unsafeSettings(v.audit); len(unsafe) > 0 && len(lost)+len(duplicated)+len(reordered) > 0 {
		v.causes = append(v.causes, "The producer has unsafe settings: "+strings.Join(unsafe, ", ")+".")
	}
}

func (v *verdict) causeOfLoss() string {
	if v.excused > 0 { // The audit's first loss is that of the excused records.
		return "They were sent after the cluster had lost its data, and are not stored."
	}
	return v.cause("They are not in their partition of "+topic+".", audit.ReadThenLost, audit.Lost, audit.Abandoned)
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
