package reads

import (
	"slices"
	"time"
)

// This file judges a group that has not committed in the partition. No commit says what it should have read, and it may
// keep its offsets elsewhere, or seek on purpose. So it has skipped records only if it had begun to read, and a later member
// began at the end of the log.

// jumpsKept is how many jumps of a group are remembered. The first ones are enough to show the mistake.
const jumpsKept = 1 << 8

// jump is a range of offsets that a member has passed over when it joined.
type jump struct {
	Span
	at time.Time
}

// noteJump records what the member that has just joined passes over by beginning at an offset.
func (p *Partition) noteJump(g *progress, offset int64) {
	beginsAtEnd := g.joined.committed < 0 && offset >= g.joined.logEnd
	if !beginsAtEnd || len(g.jumps) == jumpsKept {
		return
	}
	// For the first member, g.from is still beyond all offsets, so it passes over nothing.
	reached := max(g.from, p.start)
	for _, r := range p.possibleMembers(g) {
		reached = max(reached, r.next)
	}
	if reached < offset {
		g.jumps = append(g.jumps, jump{Span{From: reached, To: offset}, g.joined.at})
	}
}

// possibleMembers returns the readers with the client id of a member. Each may be that member with a new connection.
func (p *Partition) possibleMembers(g *progress) []*Reader {
	clients := map[string]bool{}
	for r := range g.members {
		clients[r.clientID] = true
	}
	return slices.DeleteFunc(slices.Clone(p.readers), func(r *Reader) bool { return !clients[r.clientID] })
}

// beforeFirstCommit returns the findings of a group that has not committed.
func (p *Partition) beforeFirstCommit(g *progress, ends EpochEnds) (all []Finding) {
	if g.hasForeignCommit { // The group does commit, but no commit shows which readers are its members.
		return nil
	}
	if again := g.redelivered(); len(again) > 0 {
		all = append(all, Finding{Redelivered, again, g.joined.at, g.joined.clientID})
	}
	var read []Span
	for _, r := range p.possibleMembers(g) {
		read = append(read, r.spans...)
	}
	for _, j := range g.jumps {
		for _, gap := range ends.unread(read, max(j.From, p.forgotTo), j.To) {
			all = append(all, Finding{BeganAtEnd, []Span{gap}, j.at, g.joined.clientID})
		}
	}
	// A Fetch names no group, so the reads behind these findings may be those of another group.
	if len(all) > 0 && p.mayBeConfused(g) {
		return nil
	}
	return all
}

// mayBeConfused reports whether the client id of a group's latest member has asked for the offset of another group too.
func (p *Partition) mayBeConfused(g *progress) bool {
	for _, other := range p.groups {
		_, hasFetchedOffset := other.offsetFetches[g.joined.clientID]
		hasJoined := !other.joined.at.IsZero() && other.joined.clientID == g.joined.clientID
		if other != g && (hasFetchedOffset || hasJoined) {
			return true
		}
	}
	return false
}
