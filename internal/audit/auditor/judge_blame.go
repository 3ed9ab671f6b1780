package auditor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file decides who is to blame when a rule of Kafka does not hold. The rules only report breaches, and
// know no excuses. A breach is a bug of the cluster unless something has interfered with what it depends on.

// Interference returns the record of what tests and clients have done to the cluster. It is for minikafka's own packages.
func (l *Ledger) Interference() *interference.Record {
	if l == nil {
		return nil
	}
	return l.interference
}

// breach is a rule of Kafka that does not hold.
type breach struct {
	// Finding is what the report gets if interference explains the breach. Without a Kind it becomes a note,
	// which is for breaches that leave consumers with the right records.
	audit.Finding
	id log.PartitionID
	// check is set if a [comparison] has found it.
	check check
	// transactionalID is set if the rule relies on how a transaction has ended.
	transactionalID string
	// since is set if the rule depends on nothing that happened before that time.
	since time.Time
	// inexcusable is set if the rule depends on nothing that a test or a client can do.
	inexcusable bool
	// inferred is set if the ledger can be wrong about the breach. It is then dropped, unless interference explains it.
	inferred bool
	blamed   []audit.Event
}

func newBreach(topic string, id log.PartitionID, first, last int64, what string) breach {
	return breach{id: id, Finding: audit.Finding{
		Topic: topic, Partition: id.Partition, First: first, Last: last, Count: last - first + 1, Cause: what, Time: time.Now(),
	}}
}

func (d *draft) addBreach(b *breach) {
	if b.Basis.Origins != nil { // It is a loss of offsets.
		d.add(b.Finding, b.blamed...)
	} else {
		d.addFrom(originOf(&b.Finding, b.id, "breach", b.First), b.Finding, b.blamed...)
	}
}

func (a *resolvedAttempt) check(r rule) check { return check{r, position{a.epoch, a.first}} }

// breach returns a breach that concerns the batch of an attempt.
func (a *resolvedAttempt) breach(r rule, what string) breach {
	out := newBreach(a.partition.topic, a.partition.id, a.first, a.last(), what)
	out.check = a.check(r)
	out.Producer = a.producer
	if a.txn != nil {
		out.transactionalID = a.txn.owner.name
	}
	// A transaction can inherit the damage of an earlier one, and a duplicate stands for an earlier batch.
	if !a.batch.Transactional() && !a.duplicate {
		out.since = a.arrivedAt
	}
	return out
}

// coordinated is what [Logs] can know if the brokers run in this process.
type coordinated interface {
	// GroupPartition returns the partition of __consumer_offsets that stores a group.
	GroupPartition(group string) log.PartitionID
	// TransactionPartition returns the partition of __transaction_state that stores a transactional id.
	TransactionPartition(transactionalID string) log.PartitionID
}

// subjects returns what the breached rule depends on, and apart from that the partition of its coordinator.
func (b *breach) subjects(logs Logs) (own, coordinator []interference.Subject) {
	if b.inexcusable {
		return nil, nil
	}
	internal, known := logs.(coordinated)
	if b.Group != "" {
		if known {
			coordinator = append(coordinator, interference.Partition(internal.GroupPartition(b.Group)))
		}
		return []interference.Subject{interference.Group(b.Group)}, coordinator
	}
	own = append(own, interference.Partition(b.id))
	if b.transactionalID != "" {
		own = append(own, interference.TransactionalID(b.transactionalID))
		if known {
			coordinator = append(coordinator, interference.Partition(internal.TransactionPartition(b.transactionalID)))
		}
	}
	return own, coordinator
}

// blame reports each breach of the draft: as a broken promise, or with the interference that explains it.
func (l *Ledger) blame(logs Logs, d *draft) {
	if len(d.breaches) == 0 {
		return
	}
	reported := d.lostRecords()
	for _, b := range d.breaches {
		b.All = slices.Clone(b.All) // The ledger may have kept the breach.
		own, coordinator := b.subjects(logs)
		direct := l.interference.Kinds(b.since, own...)
		indirect := l.interference.Kinds(b.since, coordinator...)
		causes := lists.Map(direct, interference.Kind.String)
		for _, kind := range indirect {
			causes = append(causes, kind.String()+" in the coordinator's partition")
		}
		after := ", after " + strings.Join(causes, " and ")
		switch {
		case len(causes) == 0 && b.inferred:
		case len(causes) == 0:
			b.Kind = audit.BrokenPromise
			d.addBreach(&b)
		case b.Kind == "":
			noteOn(d.Report, b.Topic, fmt.Sprintf("In %s, %s%s. This is not a bug in the cluster.", basis.PartitionText(b.Topic, b.Partition), b.Cause, after))
		case reported.addNew(&b.Finding):
			b.Cause += after
			setRemedy(&b.Finding, l.againstInterference(&b, slices.Concat(direct, indirect)))
			d.addBreach(&b)
		}
	}
}

// againstInterference returns the remedy for a loss that some kinds of interference explain.
func (l *Ledger) againstInterference(b *breach, kinds []interference.Kind) advice.Remedy {
	l.mu.Lock()
	var s Settings
	if p := l.partitions[b.id]; p != nil {
		s = p.settings
	}
	l.mu.Unlock()
	var remedies []advice.Remedy
	for _, kind := range kinds {
		r := map[interference.Kind]advice.Remedy{
			interference.UncleanElection: s.againstUnclean(b.Producer, false),
			interference.PowerCut:        s.againstPowerCuts(b.Producer),
			interference.ReplacedFile:    s.replicated(b.Producer),
			interference.FailedDisk:      roomOnDisk,
			interference.Marker:          advice.Do("Abort only transactions that hang."),
			interference.ReusedSequence:  advice.Do("Create a new producer after a transaction in which a request has failed."),
			interference.Unverified:      advice.Do("Set transaction.partition.verification.enable=true."),
		}[kind]
		remedies = append(remedies, r)
	}
	return advice.Join(remedies...)
}

// lostRecords are the records that a report names as lost. Several rules can notice the loss of one record.
type lostRecords map[lostRecord]bool

type lostRecord struct {
	topic     string
	partition int32
	audit.Record
}

func (d *draft) lostRecords() lostRecords {
	all := lostRecords{}
	for _, f := range d.Lost() {
		for _, r := range f.All {
			all[lostRecord{f.Topic, f.Partition, r}] = true
		}
	}
	return all
}

// addNew removes the known records from a finding, adds the others to the set, and reports whether any are left.
func (all lostRecords) addNew(f *audit.Finding) bool {
	before := len(f.All)
	f.All = slices.DeleteFunc(f.All, func(r audit.Record) bool {
		placed := lostRecord{f.Topic, f.Partition, r}
		offsetUnknown := placed
		offsetUnknown.Offset = -1
		known := all[placed] || all[offsetUnknown]
		all[placed] = true
		return known
	})
	f.Count -= int64(before - len(f.All))
	return f.Count > 0
}
