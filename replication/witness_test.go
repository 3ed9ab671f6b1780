package replication

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/log"
)

// scene is a witness that has seen broker 0 commit offsets 0 to 2 in epoch 2, with the ISR 0 and 1.
type scene struct {
	*Witness
	t    *testing.T
	db   *log.DB
	logs int32
	// Broker 2 has a record of its own at offset 2.
	leader, follower, diverged *Replica
}

// replica starts a broker whose log has one record for each of the epochs.
func (s *scene) replica(broker int32, epochs ...int32) *Replica {
	s.logs++
	r := &Replica{epoch: 2, log: s.db.LazyPartition(log.PartitionID{Partition: s.logs})}
	r.manager = &Manager{ManagerConfig: ManagerConfig{Broker: broker}}
	r.isr.commit([]int32{0, 1})
	for i, epoch := range epochs {
		stub := log.Entry{Index: uint64(i + 1), Term: termOf(epoch), Kind: log.KindStub, Base: int64(i), Last: int64(i)}
		if err := r.log.Append([]log.Entry{stub}, false); err != nil {
			s.t.Fatal(err)
		}
	}
	s.assigned(r, Assignment{ISR: []int32{0, 1}})
	return r
}

func (s *scene) elect(r *Replica, unclean bool) {
	s.assigned(r, Assignment{ISR: []int32{r.manager.Broker}, LeaderEpoch: 3, PartitionEpoch: 1, Unclean: unclean})
	s.leads(r, 3)
}

func TestWitness(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, want string
		do         func(s *scene)
	}{
		{"a second leader", "two leaders", func(s *scene) { s.leads(s.follower, 2) }},
		{"a commit without a member of the ISR", "broker 1 can be elected", func(s *scene) { s.advancesLocked(s.leader, 4) }},
		{"a commit without enough replicas", "0 in-sync replicas", func(s *scene) {
			s.leader.isr.commit(nil)
			s.advancesLocked(s.leader, 3)
		}},
		{"other records in the ELR", "broker 2 can be elected", func(s *scene) {
			s.assigned(s.leader, Assignment{ISR: []int32{0}, ELR: []int32{2}, PartitionEpoch: 1})
		}},
		{"a clean election without the records", "broker 2 can be elected", func(s *scene) { s.elect(s.diverged, false) }},
		{"a high watermark over committed records", "", func(s *scene) { s.followsLocked(s.follower, 3) }},
		{"a high watermark over other records", "not committed", func(s *scene) { s.followsLocked(s.diverged, 3) }},
		{"a high watermark above the leader's", "not committed", func(s *scene) { s.followsLocked(s.replica(3, 0, 0, 2, 2), 4) }},
		{"a truncation of other records", "", func(s *scene) { s.cuts(s.diverged, 2, 2) }},
		{"a truncation of committed records", "back to 1", func(s *scene) { s.cuts(s.diverged, 2, 1) }},
		{"a truncation for a leader that has been replaced", "", func(s *scene) { s.cuts(s.diverged, 1, 1) }},
		{"a reset below deleted records", "back to 0", func(s *scene) {
			_ = s.follower.log.RaiseLogStart(3)
			s.cuts(s.follower, 2, 0)
		}},
		{"a hole", "cannot continue", func(s *scene) { s.hole(s.follower, log.ErrHole) }},
		{"a commit without a member that has restarted with its whole log", "broker 1 can be elected", func(s *scene) {
			s.replica(1, 0, 0, 2)
			s.advancesLocked(s.leader, 4)
		}},
		{"a late high watermark after an unclean election", "", func(s *scene) {
			s.elect(s.diverged, true)
			s.followsLocked(s.follower, 3)
		}},
		{"a truncation for a new leader whose high watermark is behind", "back to 1", func(s *scene) {
			s.elect(s.follower, false)
			s.cuts(s.leader, 3, 1)
		}},
		{"a truncation and a late commit after an unclean election", "", func(s *scene) {
			s.elect(s.diverged, true)
			s.cuts(s.follower, 3, 2)
			s.advancesLocked(s.leader, 4)
		}},
		{"a truncation after the election of a replica that has lost its log", "", func(s *scene) {
			s.elect(s.replica(1), false)
			s.cuts(s.leader, 3, 0)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			db, err := log.Open(filepath.Join(t.TempDir(), "logs.db"), log.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = db.Crash() }()
			var got []string
			s := &scene{Witness: NewWitness(func(v string) { got = append(got, v) }), t: t, db: db}
			s.leader, s.follower, s.diverged = s.replica(0, 0, 0, 2, 2), s.replica(1, 0, 0, 2), s.replica(2, 0, 0, 1)
			s.leads(s.leader, 2)
			s.advancesLocked(s.leader, 3)
			c.do(s)
			if all := strings.Join(got, "\n"); !strings.Contains(all, c.want) || len(got) != min(1, len(c.want)) {
				t.Errorf("reported %q, want %q", got, c.want)
			}
		})
	}
}
