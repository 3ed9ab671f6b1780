package groups

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// classicMember is a member of a classic group (ClassicGroupMember).
type classicMember struct {
	id                   string
	instanceID           *string // of static members
	clientID, clientHost string
	rebalanceMs          int32
	sessionMs            int32
	protocolType         string
	protocols            []kmsg.JoinGroupRequestProtocol // by preference
	assignment           []byte

	// join and sync are set while the member waits in JoinGroup and SyncGroup.
	join *Promise[*kmsg.JoinGroupResponse]
	sync *Promise[*kmsg.SyncGroupResponse]
	// isNew is set until the member's first rebalance is complete.
	isNew bool
}

// Promise is an answer that comes later. Only the first answer counts.
type Promise[T any] struct{ answer chan T }

// NewPromise returns a promise without an answer.
func NewPromise[T any]() *Promise[T] { return &Promise[T]{make(chan T, 1)} }

// Answer returns the channel that delivers the answer.
func (p *Promise[T]) Answer() <-chan T { return p.answer }

func (p *Promise[T]) complete(answer T) {
	select {
	case p.answer <- answer:
	default:
	}
}

// excused reports whether the member may be silent, because it waits for the coordinator
// (hasSatisfiedHeartbeat). New members may not wait without a limit.
func (m *classicMember) excused() bool {
	return !m.isNew && (m.join != nil || m.sync != nil)
}

// protocolIndex returns the index of the first protocol with the name, or -1.
func (m *classicMember) protocolIndex(name string) int {
	return slices.IndexFunc(m.protocols, func(p kmsg.JoinGroupRequestProtocol) bool { return p.Name == name })
}

// vote returns the first protocol that is a candidate, or the first one if none is.
func (m *classicMember) vote(candidate func(string) bool) string {
	for _, p := range m.protocols {
		if candidate(p.Name) {
			return p.Name
		}
	}
	if len(m.protocols) > 0 {
		return m.protocols[0].Name
	}
	return ""
}

// metadata returns the member's metadata for a protocol.
func (m *classicMember) metadata(protocol string) []byte {
	if i := m.protocolIndex(protocol); i >= 0 {
		return m.protocols[i].Metadata
	}
	return nil
}

func sameProtocols(a, b []kmsg.JoinGroupRequestProtocol) bool {
	return slices.EqualFunc(a, b, func(a, b kmsg.JoinGroupRequestProtocol) bool {
		return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
	})
}

// answerSync answers the member's SyncGroup request. It reports whether one waited.
func (m *classicMember) answerSync(resp *kmsg.SyncGroupResponse) bool {
	if m.sync == nil {
		return false
	}
	m.sync.complete(resp)
	m.sync = nil
	return true
}
