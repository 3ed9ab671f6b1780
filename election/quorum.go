package election

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// Quorum is the state of the controllers and of the brokers that follow them, as the
// active controller sees it (KafkaRaftClient's LeaderState).
type Quorum struct {
	Leader int32
	Epoch  int32 // raft's term
	// HighWatermark is the first index of the controller's log that is not committed.
	HighWatermark int64
	Voters        []QuorumReplica // controllers, sorted by id
	Observers     []QuorumReplica // unfenced brokers, sorted by id
}

// QuorumReplica is a node's copy of the metadata.
type QuorumReplica struct {
	ID int32
	// LogEnd is the first index that the node does not have; -1 if unknown.
	LogEnd int64
	// LastFetch is when the controller last heard from the node, LastCaughtUp when the
	// node last had all entries. Zero means unknown.
	LastFetch, LastCaughtUp time.Time
}

// describeQuorum is answered with a *Quorum.
type describeQuorum struct{}

// Quorum asks the active controller for the state of the quorum.
func (c *Client) Quorum(ctx context.Context) (*Quorum, error) {
	answer, err := c.request(ctx, &describeQuorum{})
	q, _ := answer.(*Quorum)
	return q, err
}

func (c *Controller) describeQuorum() *Quorum {
	now := time.Now()
	end := int64(c.raft.LastIndex()) + 1
	q := &Quorum{
		Leader: c.cfg.ID, Epoch: int32(c.term()), HighWatermark: int64(c.raft.CommitIndex()) + 1,
		Observers: c.sessions.observers(c.Image(), end, now),
	}
	for _, id := range slices.Sorted(slices.Values(c.cfg.Peers)) {
		r := QuorumReplica{LogEnd: end, LastFetch: now, LastCaughtUp: now}
		if id != c.cfg.ID {
			r = c.trans.follower(address(id))
		}
		r.ID = id
		q.Voters = append(q.Voters, r)
	}
	return q
}

// observers returns the unfenced brokers with the metadata that they have applied. A
// broker with the newest image has everything: not every entry makes an image.
func (s *sessions) observers(m *Image, end int64, now time.Time) []QuorumReplica {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []QuorumReplica
	for _, id := range slices.Sorted(maps.Keys(m.Brokers)) {
		b := s.brokers[id]
		if m.Brokers[id].Fenced || b == nil || b.epoch != m.Brokers[id].Epoch {
			continue
		}
		r := QuorumReplica{ID: id, LogEnd: int64(b.applied) + 1, LastFetch: b.contact}
		if b.applied >= m.Index {
			r.LogEnd, r.LastCaughtUp = end, now
		}
		all = append(all, r)
	}
	return all
}

// follower returns what another controller has answered in this reign.
func (t *transport) follower(a raft.ServerAddress) QuorumReplica {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r, ok := t.followers[a]; ok {
		return r
	}
	return QuorumReplica{LogEnd: -1}
}

// record records an answer to AppendEntries; last is the index of the last entry sent.
func (t *transport) record(a raft.ServerAddress, answer *raft.AppendEntriesResponse, last uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.followers[a]
	// LastLog does not count the entries of this request.
	r.LogEnd, r.LastFetch = int64(answer.LastLog)+1, time.Now()
	if answer.Success {
		r.LogEnd = max(r.LogEnd, int64(last)+1)
		r.LastCaughtUp = r.LastFetch
	}
	t.followers[a] = r
}
