package groups

import (
	"maps"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// reconciliation moves one member towards its target assignment (CurrentAssignmentBuilder).
// A member gets a partition when no other member owns it any more.
type reconciliation struct {
	member *modernMember
	epoch  int32 // of the target assignment
	target assignor.Assignment
	// subscribed are the existing topics that the member is subscribed to; nil means all.
	subscribed map[log.TopicID]struct{}
	// subscriptionChanged makes the member revoke partitions of other topics at once.
	subscriptionChanged bool
	// taken reports whether a partition cannot be given to the member yet.
	taken func(log.TopicID, int32) bool
	// convert, which may be nil, corrects what the member keeps, revokes, and gets.
	convert func(keeps, revokes, gets owned)
	// owned are the partitions that the member reports, nil if it reports none.
	owned assignor.Assignment
}

// next returns the member in its next state, or unchanged if it has to wait.
func (r *reconciliation) next() (*modernMember, error) {
	m := r.member
	switch {
	case m.reconciled(r.epoch), m.state == memberUnrevoked && r.owns(m.revoking):
		return r.unsubscribe(), nil
	case m.state == memberStable, m.state == memberUnrevoked, m.state == memberUnreleased:
		return r.compute(m.epoch), nil
	}
	// The state was written by a later version of Kafka: the member has to start again.
	if r.owned == nil || len(r.owned) > 0 {
		return nil, refuse(kerr.FencedMemberEpoch, "The consumer group member is in a unknown state. The member must abandon all its partitions and rejoin.")
	}
	return r.compute(r.epoch), nil
}

// owns reports whether the member may still own any of the revoked partitions.
func (r *reconciliation) owns(revoked owned) bool {
	if r.owned == nil {
		return true
	}
	for id, ps := range r.owned {
		for _, p := range ps {
			if _, ok := revoked.has(id, p); ok {
				return true
			}
		}
	}
	return false
}

// unsubscribe revokes partitions of topics that the member is no longer subscribed to.
func (r *reconciliation) unsubscribe() *modernMember {
	m := r.member
	if !r.subscriptionChanged {
		return m
	}
	assigned, revoking := maps.Clone(m.assigned), maps.Clone(m.revoking)
	for id, ps := range m.assigned {
		if _, ok := r.subscribed[id]; ok {
			continue
		}
		delete(assigned, id)
		both := maps.Clone(ps)
		maps.Copy(both, revoking[id])
		maps.Copy(both, ps)
		revoking[id] = both
	}
	if len(assigned) == len(m.assigned) {
		return m
	}
	if len(revoking) > 0 && r.owns(revoking) {
		return m.moved(m.epoch, memberUnrevoked, assigned, revoking)
	}
	return m.moved(m.epoch, m.state, assigned, m.revoking)
}

// compute finds the partitions that the member keeps, has to revoke, and gets. It stays in
// its epoch until it has revoked them.
func (r *reconciliation) compute(epoch int32) *modernMember {
	m := r.member
	assigned, revoking, waiting := owned{}, owned{}, false
	for id, ps := range m.assigned {
		for p, at := range ps {
			if r.wants(id, p) {
				put(assigned, id, p, at)
			} else {
				put(revoking, id, p, at)
			}
		}
	}
	fresh := owned{}
	for id, ps := range r.target {
		for _, p := range ps {
			if _, has := m.assigned.has(id, p); has || !r.wants(id, p) {
				continue
			}
			if r.taken(id, p) {
				waiting = true
				continue
			}
			put(fresh, id, p, r.epoch)
		}
	}
	if r.convert != nil {
		r.convert(assigned, revoking, fresh)
	}
	if len(revoking) > 0 && r.owns(revoking) {
		return m.moved(epoch, memberUnrevoked, assigned, revoking)
	}
	for id, ps := range fresh {
		for p, at := range ps {
			put(assigned, id, p, at)
		}
	}
	state := memberStable
	if waiting {
		state = memberUnreleased
	}
	return m.moved(r.epoch, state, assigned, owned{})
}

// wants reports whether a partition is in the member's target.
func (r *reconciliation) wants(id log.TopicID, p int32) bool {
	if _, ok := r.subscribed[id]; !ok && r.subscribed != nil {
		return false
	}
	return contains(r.target[id], p)
}

func put(o owned, id log.TopicID, p, epoch int32) {
	if o[id] == nil {
		o[id] = map[int32]int32{}
	}
	o[id][p] = epoch
}
