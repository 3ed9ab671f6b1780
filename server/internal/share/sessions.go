package share

import (
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/log"
)

// Errors of sessions; Kafka's SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH
// and SHARE_SESSION_LIMIT_REACHED.
var (
	ErrSessionNotFound = errors.New("share: unknown session")
	ErrSessionEpoch    = errors.New("share: wrong session epoch")
	ErrSessionLimit    = errors.New("share: too many sessions")
)

// Epochs of requests that begin or end a session.
const (
	InitialEpoch int32 = 0
	FinalEpoch   int32 = -1
)

// Member is a member of a share group.
type Member struct{ Group, ID string }

// Sessions are the share sessions of a broker (ShareSessionCache). Its methods
// may be called concurrently.
type Sessions struct {
	limit int
	ended notify.Notifier

	mu   sync.Mutex
	byID map[Member]*session
	// byConnection has the last session that each connection has begun.
	byConnection map[any]begun
}

// begun is a session that a connection has begun. It may have ended since.
type begun struct {
	member Member
	ended  bool
}

type session struct {
	epoch      int32
	connection any
	partitions []log.PartitionID // in the order of the requests
	// answered has all partitions. It is false for those that the next answer has to name.
	answered map[log.PartitionID]bool
}

// NewSessions returns an empty cache. limit is group.share.max.share.sessions.
func NewSessions(limit int) *Sessions {
	return &Sessions{limit: limit, byID: map[Member]*session{}, byConnection: map[any]begun{}}
}

// Ended returns a channel that is closed when the next session ends.
func (s *Sessions) Ended() <-chan struct{} { return s.ended.Next() }

// Fetch begins or continues a session with a ShareFetch request, and returns the partitions
// to read (SharePartitionManager.newContext). For FinalEpoch it only checks that the session
// exists. acks reports whether the request has acknowledgements, which a new session must
// not have (ErrRequest).
func (s *Sessions) Fetch(m Member, epoch int32, add, forget []log.PartitionID, acks bool, connection any) ([]log.PartitionID, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if epoch == InitialEpoch {
		if acks {
			return nil, ErrRequest
		}
		return s.begin(m, add, connection)
	}
	e, err := s.resume(m, epoch)
	if e == nil {
		return nil, err
	}
	e.add(add, false)
	e.partitions = slices.DeleteFunc(e.partitions, func(id log.PartitionID) bool { return slices.Contains(forget, id) })
	for _, id := range forget {
		delete(e.answered, id)
	}
	return slices.Clone(e.partitions), nil
}

// resume moves the member's session to its next epoch. It returns no session for FinalEpoch.
func (s *Sessions) resume(m Member, epoch int32) (*session, error) {
	e := s.byID[m]
	switch {
	case e == nil:
		return nil, ErrSessionNotFound
	case epoch == FinalEpoch:
		return nil, nil
	case e.epoch != epoch:
		return nil, ErrSessionEpoch
	}
	e.epoch = e.epoch%math.MaxInt32 + 1 // 1 follows the highest epoch.
	return e, nil
}

// begin replaces the member's session.
func (s *Sessions) begin(m Member, partitions []log.PartitionID, connection any) ([]log.PartitionID, error) {
	s.remove(m)
	if len(s.byID) >= s.limit {
		return nil, ErrSessionLimit
	}
	e := &session{epoch: InitialEpoch + 1, connection: connection, answered: map[log.PartitionID]bool{}}
	e.add(partitions, true)
	s.byID[m], s.byConnection[connection] = e, begun{member: m}
	return slices.Clone(e.partitions), nil
}

// add adds the partitions that are new to the session.
func (e *session) add(ids []log.PartitionID, answered bool) {
	for _, id := range ids {
		if _, known := e.answered[id]; !known {
			e.partitions, e.answered[id] = append(e.partitions, id), answered
		}
	}
}

// Partitions returns the partitions of a member's session, if it has one.
func (s *Sessions) Partitions(m Member) []log.PartitionID {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.byID[m]; e != nil {
		return slices.Clone(e.partitions)
	}
	return nil
}

// Acknowledge continues a session with a ShareAcknowledge request. Such a request cannot
// begin one (SharePartitionManager.acknowledgeSessionUpdate).
func (s *Sessions) Acknowledge(m Member, epoch int32) error {
	if epoch == InitialEpoch {
		return ErrSessionEpoch
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, err := s.resume(m, epoch)
	return err
}

// Answer reports whether an answer has to name a partition: it has records or an error, or
// is new to the session (CachedSharePartition.maybeUpdateResponseData).
func (s *Sessions) Answer(m Member, id log.PartitionID, records, failed bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byID[m]
	if e == nil {
		return true
	}
	answered, known := e.answered[id]
	if known {
		e.answered[id] = !failed
	}
	return records || failed || known && !answered
}

// End ends a session, if it exists, and returns its partitions.
func (s *Sessions) End(m Member) []log.PartitionID {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.remove(m); e != nil {
		return e.partitions
	}
	return nil
}

func (s *Sessions) remove(m Member) *session {
	e := s.byID[m]
	if e != nil {
		delete(s.byID, m)
		s.ended.Signal()
		if s.byConnection[e.connection].member == m {
			s.byConnection[e.connection] = begun{m, true}
		}
	}
	return e
}

// Disconnected forgets a connection. It returns the member whose session the connection has
// begun last, if any, and whether the session is still open
// (ClientConnectionDisconnectListener).
func (s *Sessions) Disconnected(connection any) (m Member, open, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b, ok := s.byConnection[connection]
	delete(s.byConnection, connection)
	return b.member, ok && !b.ended, ok
}

// Any reports whether a group has a session.
func (s *Sessions) Any(group string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for m := range s.byID {
		if m.Group == group {
			return true
		}
	}
	return false
}
