package swarm

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// A path is something rare that the swarm is meant to reach.
type path int

const (
	truncated path = iota
	reset
	farBehind
	followerRead
	noLeader
	eligible
	compacted
	tombstoneExpired
	retained
	replicaMoved
	diskFailed
	controllerChange
	reopened
	appendFailed
	newCoordinatorEpoch
	interruptedMarkers
	transactionTimedOut
	lateWriteRefused
	zombieFenced
	epochOverflow
	timeoutInLastEpoch
	classicAssignment
	consumerAssignment
	streamsAssignment
	commitRefused
	shareRedelivery
	oneInSync
	threeInSync
	extremeValues
	brokerAdded
	topicRecreated
	diskFull
	fileRepaired
	fileLost
	responseScribbled
	requestChanged
	administratorAborts
	sequenceReused
	uncleanLeader
	uncleanCoordinator
	committedLost
	transactionLost
	exactAudit
	largeBacklog
	changedDuringFaults
	minISRJudged
	electionJudged
	flushJudged
	pathCount
)

var pathNames = [pathCount]string{
	truncated:           "a follower truncates records",
	reset:               "a follower starts again at the leader's log start",
	farBehind:           "a follower is more than 256 records behind",
	followerRead:        "a follower serves records",
	noLeader:            "a partition has no leader",
	eligible:            "a replica outside the ISR is elected from the ELR",
	compacted:           "compaction removes a record",
	tombstoneExpired:    "compaction removes a tombstone",
	retained:            "retention removes a record",
	replicaMoved:        "a reassignment adds a replica",
	diskFailed:          "a disk fails",
	controllerChange:    "the active controller fails",
	reopened:            "the directory is reopened",
	appendFailed:        "a coordinator's append fails",
	newCoordinatorEpoch: "a coordinator stays, in a new epoch",
	interruptedMarkers:  "a fault meets markers behind a slow disk",
	transactionTimedOut: "a transaction times out",
	lateWriteRefused:    "a write after the end of its transaction is refused",
	zombieFenced:        "a zombie tries to commit",
	epochOverflow:       "a producer's epoch overflows",
	timeoutInLastEpoch:  "a transaction times out in the last epoch",
	classicAssignment:   "a member of a classic group gets an assignment",
	consumerAssignment:  "a member of a consumer group gets an assignment",
	streamsAssignment:   "a member of a streams group gets an assignment",
	commitRefused:       "a former member's commit is refused",
	shareRedelivery:     "a share group gets a record again",
	oneInSync:           "min.insync.replicas is 1",
	threeInSync:         "min.insync.replicas is 3",
	extremeValues:       "configs have extreme values",
	brokerAdded:         "an added broker joins an ISR",
	topicRecreated:      "a topic with records is recreated",
	diskFull:            "a disk is full",
	fileRepaired:        "a damaged file is repaired",
	fileLost:            "a broker restarts without its file",
	responseScribbled:   "a Handle overwrites records in a response",
	requestChanged:      "a Handle changes a request",
	administratorAborts: "an administrator aborts a transaction",
	sequenceReused:      "a producer takes a sequence number back",
	uncleanLeader:       "a replica is elected uncleanly",
	uncleanCoordinator:  "a coordinator is elected uncleanly",
	committedLost:       "the audit names a lost record with acks=all",
	transactionLost:     "the audit names a committed record that is aborted",
	exactAudit:          "the audit names all of an unclean seed's losses, and the model knows every record's fate",
	largeBacklog:        "a follower has several messages of large batches to copy",
	changedDuringFaults: "a change of a config is acknowledged during faults",
	minISRJudged:        "min.insync.replicas changes while the ISR grows",
	electionJudged:      "an election depends on unclean.leader.election.enable",
	flushJudged:         "a record survives a power cut because of flush.messages or flush.ms",
}

// loggedPaths are the paths that brokers log, by message.
var loggedPaths = map[string]path{
	"truncated the log":                      truncated,
	"reset the log":                          reset,
	"the log directory has failed":           diskFailed,
	"records were not appended":              appendFailed,
	"a transaction timed out and is aborted": transactionTimedOut,
}

// loggedBugs are messages that no fault excuses.
var loggedBugs = []string{
	"panic",
	"a request failed",
	"a record cannot be applied",
	"a transaction cannot end, because a partition refuses its marker",
}

// refusal is logged for each of the many requests of zombies, and would fill the story.
const refusal = "the transaction coordinator refuses a request"

// paths counts the seeds that have taken each path.
type paths struct {
	mu    sync.Mutex
	seeds [pathCount]int
}

func (p *paths) take(taken path) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seeds[taken] = 1
}

// takeConfigs notes the configs with which a run has passed.
func (p *paths) takeConfigs(on features) {
	for config, taken := range map[feature]path{minISR1: oneInSync, minISR3: threeInSync, extremes: extremeValues} {
		if on[config] {
			p.take(taken)
		}
	}
}

// takeLoss notes the kind of a loss that the audit and the model agree on.
func (p *paths) takeLoss(f audit.Finding) {
	if f.Producer != nil && f.Producer.Acks == -1 {
		p.take(committedLost)
	}
	if strings.Contains(f.Cause, "was aborted") {
		p.take(transactionLost)
	}
}

// observe notes the paths that show in two states of a partition.
func (p *paths) observe(old, now cluster.PartitionState) {
	if len(old.Replicas) == 0 || len(now.Replicas) == 0 {
		return
	}
	if now.Leader < 0 {
		p.take(noLeader)
	}
	if slices.Contains(now.ISR, brokers) {
		p.take(brokerAdded)
	}
	if slices.Contains(old.ELR, now.Leader) {
		p.take(eligible)
	}
	if now.Topic != topic && now.Leader >= 0 && now.Leader == old.Leader && now.LeaderEpoch == old.LeaderEpoch+1 {
		p.take(newCoordinatorEpoch)
	}
	for _, l := range now.Logs {
		if !slices.Contains(old.Replicas, l.Broker) {
			p.take(replicaMoved)
		}
		if l.LogEnd >= 0 && now.HighWatermark-max(l.LogEnd, now.LogStart) > 256 {
			p.take(farBehind)
		}
	}
}

// add adds the paths of a run that has ended.
func (p *paths) add(run *paths) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, n := range run.seeds {
		p.seeds[i] += n
	}
}

func (p *paths) report(t *testing.T, seeds int) {
	var table strings.Builder
	for i, n := range p.seeds {
		fmt.Fprintf(&table, "\n%7d  %s", n, pathNames[i])
		if n == 0 && seeds >= longRun && *with == "" {
			t.Errorf("in none of %d seeds %s", seeds, pathNames[i])
		}
	}
	if seeds > sample || testing.Verbose() { // t.Log would need -v, which prints several lines for each seed
		fmt.Fprintf(os.Stdout, "Of %d seeds, so many took each path:%s\n", seeds, &table)
	}
}

// logWatcher is a [slog.Handler] that looks for paths and bugs in what the nodes log.
type logWatcher struct {
	run   *run
	attrs []slog.Attr
}

func (logWatcher) Enabled(context.Context, slog.Level) bool { return true }

func (w logWatcher) WithGroup(string) slog.Handler { return w }

func (w logWatcher) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logWatcher{w.run, slices.Concat(w.attrs, attrs)}
}

func (w logWatcher) Handle(_ context.Context, line slog.Record) error {
	taken, rare := loggedPaths[line.Message]
	if (!rare && line.Level < slog.LevelWarn) || (line.Message == refusal && !*trace) {
		return nil
	}
	attrs := slices.Clone(w.attrs)
	line.Attrs(func(a slog.Attr) bool {
		attrs = append(attrs, a)
		return true
	})
	if taken == truncated && rare && value(attrs, "before") == value(attrs, "end") {
		return nil // it has removed only entries without records
	}
	if rare {
		w.run.paths.take(taken)
	}
	if taken == diskFailed && strings.Contains(value(attrs, "error"), syscall.ENOSPC.Error()) {
		w.run.paths.take(diskFull)
	}
	if strings.Contains(line.Message, "This start keeps what can be read") {
		w.run.paths.take(fileRepaired)
	}
	w.run.say("  log: %s %v", line.Message, attrs)
	if slices.Contains(loggedBugs, line.Message) {
		w.run.fail("a node logs a bug", "%s %v", line.Message, attrs)
	}
	return nil
}

func value(attrs []slog.Attr, key string) string {
	for _, a := range attrs {
		if a.Key == key {
			return a.Value.String()
		}
	}
	return ""
}
