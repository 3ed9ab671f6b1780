package groups

import (
	"github.com/twmb/franz-go/pkg/kerr"
)

// checkCommit is ClassicGroup.validateOffsetCommit.
func (g *classicGroup) checkCommit(c commit) (partitionCheck, error) {
	if c.generation < 0 && g.in(stateEmpty) {
		// An administrator, or a consumer that assigns partitions to itself.
		return nil, nil
	}
	if c.generation >= 0 || c.memberID != "" || c.instanceID != nil {
		if err := g.checkGeneration(c.memberID, c.instanceID, c.generation); err != nil {
			return nil, err
		}
	} else if !c.transactional && !g.in(stateEmpty) {
		return nil, kerr.UnknownMemberID
	}
	// Producers do not know the state of the group.
	if !c.transactional && g.in(stateCompleting) {
		return nil, kerr.RebalanceInProgress
	}
	return nil, nil
}

func (g *classicGroup) checkFetch(*string, int32, int64) error { return nil }

func (g *classicGroup) checkOffsetDelete() error {
	if !g.empty() && g.protocolType != consumerProtocol {
		return kerr.NonEmptyGroup
	}
	return nil
}

// expiry is ClassicGroup.offsetExpirationCondition.
func (g *classicGroup) expiry() func(committed) int64 {
	sinceCommit := func(o committed) int64 { return o.timestamp }
	switch {
	case g.protocolType == "":
		return sinceCommit // The group only commits offsets.
	case g.in(stateEmpty):
		if g.since < 0 {
			return sinceCommit
		}
		return func(committed) int64 { return g.since }
	case g.protocolType == consumerProtocol && g.topics != nil && g.in(stateStable):
		return sinceCommit
	}
	return nil
}
