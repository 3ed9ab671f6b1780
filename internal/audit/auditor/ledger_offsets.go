package auditor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
)

// This file remembers the groups of each partition, and checks that their committed offsets do not go back.

// groupOffset is what the ledger knows of a group's offset in a partition.
type groupOffset struct {
	floor   int64  // the lowest offset that the group can have committed
	address string // of the last client that has committed
	usedAt  time.Time
}

// useGroup returns a group that has sent a request about a partition. A new one may replace the one that has been silent for longest.
func (l *Ledger) useGroup(p *partitionLedger, group string) *groupOffset {
	if p.groups[group] == nil {
		if len(p.groups) >= groupsKept {
			byUse := func(a, b string) int { return p.groups[a].usedAt.Compare(p.groups[b].usedAt) }
			l.removeGroup(p, slices.MinFunc(slices.Collect(maps.Keys(p.groups)), byUse), false)
			l.settled.omit(p.topic, needReads, "old reads of "+p.topic, "too many groups have used it")
		}
		p.groups[group] = &groupOffset{}
	}
	p.groups[group].usedAt = l.now
	return p.groups[group]
}

// removeGroup keeps only the findings of a group in a partition.
func (l *Ledger) removeGroup(p *partitionLedger, group string, withReaders bool) {
	p.ofDeletedGroups = append(p.ofDeletedGroups, l.consumed(p, group)...)
	p.reads.Delete(group, withReaders)
	delete(p.groups, group)
}

// promise records what a commit means for the floor. One that failed may still take effect, and so may one of
// another connection.
func (g *groupOffset) promise(address string, offset int64, acknowledged bool) {
	if !acknowledged || g.address != address {
		offset = min(offset, g.floor)
	}
	g.floor = offset
	g.address = address
}

// compareOffsets compares the committed offsets of groups with what was acknowledged.
func (s *snapshot) compareOffsets() (out []breach) {
	for group, floors := range s.floors() {
		committed := s.logs.Committed(group)
		for p, floor := range floors {
			offset, known := committed[p.id]
			if !known && !p.deleted {
				p.provisional = true // The group may have no coordinator at the moment.
			}
			if known && offset < floor && s.stillPromises(p, group, floor) {
				what := fmt.Sprintf(`the committed offset of group "%s" has gone back from %d to %d`, basis.Visible(group, 60), floor, offset)
				b := newBreach(p.topic, p.id, offset, floor-1, what)
				b.Group = group
				out = append(out, b)
			}
		}
	}
	return out
}

// floors returns the present floors in the snapshot's partitions, by group.
func (s *snapshot) floors() map[string]map[*partitionEvidence]int64 {
	s.ledger.mu.Lock() // The evidence shares its map of groups with the ledger.
	defer s.ledger.mu.Unlock()
	floors := map[string]map[*partitionEvidence]int64{}
	for _, e := range s.topics {
		for _, p := range e.partitions {
			for group, g := range p.groups {
				if g.floor <= 0 {
					continue // It may only mean that nothing is known, and a stored offset can be negative.
				}
				if floors[group] == nil {
					floors[group] = map[*partitionEvidence]int64{}
				}
				floors[group][p] = g.floor
			}
		}
	}
	return floors
}

// stillPromises reports whether a floor still holds. The group itself may have gone back during the report.
func (s *snapshot) stillPromises(p *partitionEvidence, group string, floor int64) bool {
	s.ledger.mu.Lock()
	defer s.ledger.mu.Unlock()
	return p.groups[group] != nil && p.groups[group].floor >= floor
}
