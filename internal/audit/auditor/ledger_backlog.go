package auditor

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/server/audit"
)

// backlogMatters is how long after a fault its backlog may still be lost, as at the end of a pause.
const backlogMatters = time.Minute

// NoteBacklog records that a fault by hand is about to happen although brokers have yet to store or replicate earlier records.
func (l *Ledger) NoteBacklog(waitTimeout time.Duration) {
	l.update(func(l *Ledger) {
		text := fmt.Sprintf("a fault has waited for the WaitTimeout of %v, and brokers still have a backlog", waitTimeout)
		l.backlog = l.timeline.add(audit.Event{Time: l.now, Kind: audit.Fault, Name: "backlog", Broker: -1, Text: text})
	})
}

// nameBacklog adds the event of [Ledger.NoteBacklog] to the losses that have followed it. A producer with acks=all has no
// backlog, because it waits for the replication itself.
func (d *draft) nameBacklog(backlog audit.Event) {
	follows := func(seq int64) bool {
		return seq > backlog.Seq && d.blamed[seq].Time.Sub(backlog.Time) < backlogMatters
	}
	for i := range d.Findings {
		f := &d.Findings[i]
		if f.IsLoss() && !waitsForAll(f.Producer) && slices.ContainsFunc(f.Events, follows) {
			f.Seen = append(slices.Clip(f.Seen), backlog.Text)
			setRemedy(f, advice.Join(f.Basis.Steps, advice.Do("If the fault is meant to follow these records, send fewer, or raise WaitTimeout.")))
		}
	}
}
