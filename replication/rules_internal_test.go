package replication

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

// lastEntryOnly is a log of which raft may read only the last entry.
type lastEntryOnly struct {
	*raft.InmemStore
	t    *testing.T
	last uint64
}

func (s lastEntryOnly) FirstIndex() (uint64, error) { return 1, nil }

func (s lastEntryOnly) LastIndex() (uint64, error) { return s.last, nil }

func (s lastEntryOnly) GetLog(index uint64, out *raft.Log) error {
	if index != s.last {
		s.t.Errorf("raft has read entry %d of %d", index, s.last)
	}
	*out = raft.Log{Index: index, Term: 1, Type: raft.LogNoop}
	return nil
}

func TestRule11NewRaftReadsNothingBelowItsSnapshot(t *testing.T) {
	t.Parallel()
	store := lastEntryOnly{InmemStore: raft.NewInmemStore(), t: t, last: 5}
	address, network := raft.NewInmemTransport("0")
	servers := []raft.Server{{ID: "0", Address: address}}
	snapshots := raft.NewInmemSnapshotStore()
	if _, err := snapshots.Create(raft.SnapshotVersionMax, store.last, 1, raft.Configuration{Servers: servers}, 1, network); err != nil {
		t.Fatal(err)
	}
	r, err := raft.NewRaft(raftConfig("0"), raftFSM{}, store, store, snapshots, network)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.GetConfiguration().Configuration().Servers; !slices.Equal(got, servers) {
		t.Errorf("raft has the servers %v, want %v", got, servers)
	}
	if err := r.Shutdown().Error(); err != nil {
		t.Error(err)
	}
}
