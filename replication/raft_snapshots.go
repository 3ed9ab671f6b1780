package replication

import (
	"bytes"
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// As a SnapshotStore, raftStore has one synthetic snapshot. It carries the group's
// configuration, so that no configuration entry enters the log, and the place of the
// entry before the log start, so that raft knows where a follower that is too far behind
// has to begin. Its content is never sent: the transport sends the log start (rule 3).

var errNoSnapshots = errors.New("replication: snapshots are never taken or received through raft")

func (s *raftStore) Create(raft.SnapshotVersion, uint64, uint64, raft.Configuration, uint64, raft.Transport) (raft.SnapshotSink, error) {
	return nil, errNoSnapshots
}

func (s *raftStore) List() ([]*raft.SnapshotMeta, error) {
	m := raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: "log start",
		Configuration: s.configuration, ConfigurationIndex: 1,
	}
	m.Index, m.Term = s.replica.log.Previous()
	if s.starting.Load() {
		m.Index, m.Term = s.lastIndex, s.lastTerm // NewRaft then reads no earlier entries (rule 11)
	}
	return []*raft.SnapshotMeta{&m}, nil
}

func (s *raftStore) Open(string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	l, err := s.List()
	return l[0], io.NopCloser(bytes.NewReader(nil)), err
}

// raftFSM applies nothing: Kafka's rules decide what is committed.
type raftFSM struct{}

func (raftFSM) Apply(*raft.Log) any { return nil }

func (raftFSM) ApplyBatch(logs []*raft.Log) []any { return make([]any, len(logs)) }

func (raftFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, errNoSnapshots }

func (raftFSM) Restore(io.ReadCloser) error { return errNoSnapshots }
