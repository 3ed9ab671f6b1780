package election

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"

	"github.com/minikafka/minikafka/internal/base/standstill"
	"github.com/minikafka/minikafka/replication/fabric"
)

// raft's own timers are off, because they cannot tell a slow controller from an impaired one, and its
// leader's lease cannot be changed while it runs. This file decides when a controller stands for election,
// and when it resigns. raft still decides who wins, so none of this is needed for safety.

// canvass asks another controller whether it would welcome an election, as raft's pre-vote does. It is
// answered with an opinion.
type canvass struct {
	// lastEntry has the term and the index at which the log of the asking controller ends.
	lastEntry []uint64
}

type opinion int

const (
	// hasLeader means that the controller has heard from a leader within the election timeout.
	hasLeader opinion = iota
	lacksLeader
	// leadsOrStands means that the controller is the leader, or waits for votes that will come.
	leadsOrStands
	// knowsMore means that the controller lacks a leader, but would refuse its vote because its log is newer.
	knowsMore
)

func (t Timing) electionTimeout() time.Duration { return max(t.ElectionTimeout, 10*time.Millisecond) }

// others returns the other controllers.
func (c *Controller) others() []fabric.Node {
	var all []fabric.Node
	for _, id := range c.cfg.Peers {
		if id != c.cfg.ID {
			all = append(all, fabric.Controller(id))
		}
	}
	return all
}

// mayTimeOut reports whether the election timeout applies to another controller.
func (c *Controller) mayTimeOut(other fabric.Node) bool {
	return !c.cfg.Timing.ElectionNeedsFault || c.paused() || c.cfg.Fabric.Impaired(other, fabric.Controller(c.cfg.ID))
}

// isMajority reports whether this controller and that many others are a majority.
func (c *Controller) isMajority(others int) bool { return 2*(others+1) > len(c.cfg.Peers) }

// keepLeader runs the timers of one of several controllers, until ctx ends.
func (c *Controller) keepLeader(ctx context.Context) {
	timeout := c.cfg.Timing.electionTimeout()
	nextCanvass := time.Now().Add(timeout)
	var stood time.Duration // for how long the whole process has stood still since the others were last heard in time
	for {
		begin := time.Now()
		select {
		case <-time.After(timeout/8 + rand.N(timeout/8)):
		case <-ctx.Done():
			return
		}
		stood += standstill.During(time.Since(begin), timeout/4)
		switch {
		case c.raft.State() == raft.Leader:
			if c.hasFollowers(timeout / 2) {
				stood = 0
			} else if !c.hasFollowers(timeout/2 + stood) {
				c.trans.resign(c.term())
			}
		case c.opinion() != lacksLeader:
			stood = 0
		case time.Now().After(nextCanvass) && time.Since(c.raft.LastContact()) >= timeout+stood:
			if c.canvass(ctx) && c.opinion() == lacksLeader {
				c.campaign()
				nextCanvass = time.Now().Add(timeout + rand.N(timeout))
			}
		}
	}
}

// hasFollowers reports whether a majority has responded to this leader within some time, or is only slow.
func (c *Controller) hasFollowers(within time.Duration) bool {
	followers := 0
	for _, other := range c.others() {
		if !c.mayTimeOut(other) || c.trans.silence(address(other.ID)) <= within {
			followers++
		}
	}
	return c.isMajority(followers)
}

func (c *Controller) opinion() opinion {
	switch {
	case c.trans.awaitsVotes() || c.raft.State() == raft.Leader:
		return leadsOrStands
	case time.Since(c.raft.LastContact()) < c.cfg.Timing.electionTimeout():
		return hasLeader
	}
	return lacksLeader
}

// lastEntry returns the term and the index of the last entry, which may be in a snapshot.
func (c *Controller) lastEntry() []uint64 {
	stats := c.raft.Stats()
	var lastTerm uint64
	for _, name := range []string{"last_log_term", "last_snapshot_term"} {
		term, _ := strconv.ParseUint(stats[name], 10, 64) // raft has formatted it.
		lastTerm = max(lastTerm, term)
	}
	return []uint64{lastTerm, c.raft.LastIndex()}
}

func (c *Controller) answerCanvass(ctx context.Context, msg *canvass) (any, error) {
	select {
	case <-c.started:
		own := c.opinion()
		if own == lacksLeader && slices.Compare(c.lastEntry(), msg.lastEntry) > 0 {
			return knowsMore, nil // An election that cannot be won only delays one that can.
		}
		return own, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// canvass reports whether a majority lacks a leader, and no other controller leads or stands. It waits for all
// controllers that are only slow, so a leader without a fault is never replaced.
func (c *Controller) canvass(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type response struct {
		from    fabric.Node
		opinion any // nil after an error
	}
	awaited := c.others()
	lastEntry := c.lastEntry()
	responses := make(chan response, len(awaited))
	for _, other := range awaited {
		c.wg.Go(func() {
			limited, cancel := c.trans.limit(ctx, other)
			defer cancel()
			answer, _ := c.port.Call(limited, other, &canvass{lastEntry})
			responses <- response{other, answer}
		})
	}
	agree := 0
	onlySlow := func(other fabric.Node) bool { return !c.mayTimeOut(other) }
	for len(awaited) > 0 && (!c.isMajority(agree) || slices.ContainsFunc(awaited, onlySlow)) {
		r := <-responses
		awaited = slices.DeleteFunc(awaited, func(other fabric.Node) bool { return other == r.from })
		switch r.opinion {
		case leadsOrStands:
			return false
		case lacksLeader:
			agree++
		}
	}
	return c.isMajority(agree)
}

// campaign makes this controller stand for election, unless it still waits for votes.
func (c *Controller) campaign() {
	if !c.trans.expectVotes(c.others()) {
		return
	}
	if c.raft.State() != raft.Follower {
		c.trans.resign(c.term()) // A candidate would not begin another election.
	}
	c.trans.inject(&raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}})
}

// term returns raft's current term. raft 1.7.1 has no method CurrentTerm.
func (c *Controller) term() uint64 {
	term, _ := strconv.ParseUint(c.raft.Stats()["term"], 10, 64)
	return term
}

// standsFirst reports whether this controller stands for election at once instead of
// waiting for a leader: it has the lowest id, and the cluster is new or no other
// controller runs. Its requests wait until the others join.
func (c *Controller) standsFirst(fresh bool) bool {
	if c.cfg.ID != slices.Min(c.cfg.Peers) {
		return false
	}
	return fresh || !slices.ContainsFunc(c.cfg.Peers, func(id int32) bool {
		return id != c.cfg.ID && c.cfg.Fabric.Joined(fabric.Controller(id))
	})
}

// replaceLeader stands for election if the active controller has left the fabric
// and this one has the lowest id of the others. If its log is too short to win,
// another controller stands after the election timeout.
func (c *Controller) replaceLeader() {
	if !c.cfg.Timing.FenceOnDisconnect || len(c.cfg.Peers) == 1 || c.paused() {
		return
	}
	leader, _ := c.raft.LeaderWithID()
	if leader == "" || leader == c.trans.self || c.cfg.Fabric.Joined(node(leader)) {
		return
	}
	for _, id := range slices.Sorted(slices.Values(c.cfg.Peers)) {
		if c.cfg.Fabric.Joined(fabric.Controller(id)) {
			if id == c.cfg.ID {
				c.campaign()
			}
			return
		}
	}
}
