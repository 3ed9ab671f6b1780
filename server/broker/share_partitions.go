package broker

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/internal/share"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// SharePartitions are the share-partitions and share sessions of a broker
// (SharePartitionManager).
type SharePartitions struct {
	b        *Broker
	Sessions *share.Sessions

	mu     sync.Mutex
	byName map[sharecoordinator.Partition]*SharePartition
}

func newSharePartitions(b *Broker) *SharePartitions {
	sessions := share.NewSessions(int(b.Static.Int("group.share.max.share.sessions")))
	return &SharePartitions{b: b, Sessions: sessions, byName: map[sharecoordinator.Partition]*SharePartition{}}
}

// Get returns the share-partition of a partition that this broker leads. If it is new,
// it is loaded in the background.
func (s *SharePartitions) Get(group string, id log.PartitionID) (*SharePartition, error) {
	r := s.b.Replicas.Replica(id)
	if r == nil {
		return nil, replication.ErrNotHosted
	}
	state := r.State()
	switch {
	case state.Offline:
		return nil, replication.ErrOffline
	case !state.Leading:
		return nil, replication.ErrNotLeader
	}
	name := sharecoordinator.Partition{Group: group, Topic: id.Topic, Partition: id.Partition}
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.byName[name]; p != nil {
		if p.Epoch >= state.LeaderEpoch {
			return p, nil
		}
		p.end(replication.ErrNotLeader)
	}
	p := newSharePartition(s.b, name, r, state.LeaderEpoch)
	s.byName[name] = p
	s.b.Spawn(p.run)
	return p, nil
}

// Find returns an existing share-partition, or nil.
func (s *SharePartitions) Find(group string, id log.PartitionID) *SharePartition {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byName[sharecoordinator.Partition{Group: group, Topic: id.Topic, Partition: id.Partition}]
}

// remove ends a share-partition. Requests that use it get the error.
func (s *SharePartitions) remove(p *SharePartition, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byName[p.name] == p {
		delete(s.byName, p.name)
	}
	p.end(err)
}

// removeIf ends the share-partitions for which f is true.
func (s *SharePartitions) removeIf(f func(*SharePartition) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, p := range s.byName {
		if f(p) {
			delete(s.byName, name)
			p.end(replication.ErrNotLeader)
		}
	}
}

// removeLost ends the share-partitions whose leader epoch is over, and all of them once
// share groups are switched off.
func (s *SharePartitions) removeLost(m *election.Image) {
	s.removeIf(func(p *SharePartition) bool {
		reg := m.Partition(p.Replica.ID())
		return reg == nil || reg.Leader != s.b.Config.ID || reg.LeaderEpoch != p.Epoch || m.Features["share.version"] == 0
	})
}

// EndSession ends a member's session and releases the records that the member holds
// (SharePartitionManager.releaseSession). It returns the error of each partition.
func (s *SharePartitions) EndSession(m share.Member) map[log.PartitionID]error {
	ids := s.Sessions.End(m)
	errs := lists.Parallel(ids, func(id log.PartitionID) error {
		if p := s.Find(m.Group, id); p != nil {
			return p.release(m.ID)
		}
		return kerr.UnknownTopicOrPartition
	})
	results := make(map[log.PartitionID]error, len(ids))
	for i, id := range ids {
		results[id] = errs[i]
	}
	return results
}

// Disconnected ends the session that a connection has begun. If its group has no other
// session here, the group's share-partitions end too, because their stored state may now
// be changed by others (ShareGroupListener.onGroupEmpty). A member that comes meanwhile
// is safe: it has its session before it gets a share-partition.
func (s *SharePartitions) Disconnected(connection any) {
	m, open, ok := s.Sessions.Disconnected(connection)
	if !ok || s.b.Ctx.Err() != nil {
		return
	}
	if open {
		s.EndSession(m)
	}
	s.removeIf(func(p *SharePartition) bool { return p.name.Group == m.Group && !s.Sessions.Any(m.Group) })
}
