package recordapi

import (
	"slices"
)

// noPreferredReplica is the PreferredReadReplica of an answer that recommends none.
const noPreferredReplica = -1

// rackAwareSelector is the value of replica.selector.class that sends consumers to a replica
// in their rack (KIP-392). Other classes have no effect.
const rackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

// mayPrefer reports whether the answer may recommend another replica.
func (f *fetching) mayPrefer() bool {
	if f.replica >= 0 || f.q.Version < 11 || f.q.Rack == "" {
		return false
	}
	class, _ := f.r.Broker.Static.Value("replica.selector.class")
	return class == rackAwareSelector
}

// prefer recommends the most caught-up in-sync replica in the consumer's rack that has the
// offset. If it finds one it returns true, and nothing is read here
// (ReplicaManager.findPreferredReadReplica).
func (f *fetching) prefer(p *fetchPart) bool {
	if !f.rackAware || p.replica == nil {
		return false
	}
	s := p.replica.State()
	leader := f.image.Brokers[f.r.Broker.Config.ID]
	if !s.Leading || leader == nil || leader.Rack == f.q.Rack {
		return false
	}
	if _, err := p.replica.Available(f.request(p)); err != nil {
		return false // read returns the error
	}
	best, end := int32(noPreferredReplica), int64(-1)
	for _, id := range s.Replicas {
		b := f.image.Brokers[id]
		switch {
		case id == s.Leader, b == nil, b.Rack != f.q.Rack, !b.Alive(), !slices.Contains(s.ISR, id):
		case s.Ends[id] >= p.want.offset && s.LogStartOffset <= p.want.offset && s.Ends[id] > end:
			best, end = id, s.Ends[id]
		}
	}
	if best < 0 {
		return false
	}
	p.out.PreferredReadReplica = best
	p.out.HighWatermark, p.out.LastStableOffset, p.out.LogStartOffset = s.HighWatermark, s.LastStable, s.LogStartOffset
	return true
}
