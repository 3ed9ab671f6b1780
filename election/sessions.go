package election

import (
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/standstill"
)

// sessions holds what the active controller knows of brokers but does not write to its
// log: when it last heard from each one, and which metadata the broker has applied
// (BrokerHeartbeatManager and BrokerHeartbeatTracker). Each reign starts with new
// sessions.
type sessions struct {
	timeout time.Duration

	mu      sync.Mutex
	brokers map[int32]*session
	moved   notify.Notifier // a broker has applied newer metadata
	wake    bell            // asks for a call of check, because another session can expire
}

type session struct {
	epoch   int64
	contact time.Time
	// replaced is set when the broker's next incarnation waits for the end of this session.
	replaced bool
	applied  uint64
	// shutdownAt is the index of the image that all brokers must have applied before
	// this one may shut down; 0 if it does not shut down.
	shutdownAt uint64
}

func newSessions(timeout time.Duration) *sessions {
	return &sessions{timeout: timeout, brokers: map[int32]*session{}, wake: make(bell, 1)}
}

// restart begins a reign: all unfenced brokers get a new session.
func (s *sessions) restart(m *Image, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.brokers = map[int32]*session{}
	for id, b := range m.Brokers {
		if !b.Fenced {
			s.brokers[id] = &session{epoch: b.Epoch, contact: now}
		}
	}
}

// resume renews all sessions after this node was paused.
func (s *sessions) resume(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.brokers {
		b.contact = now
	}
}

// skip extends all sessions by the time in which the whole process stood still.
func (s *sessions) skip(stood time.Duration, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.brokers {
		b.contact = standstill.Skip(b.contact, stood, now)
	}
}

// at returns the session of a registration, and creates it if needed; s.mu is held.
func (s *sessions) at(id int32, epoch int64, now time.Time) *session {
	b := s.brokers[id]
	if b == nil || b.epoch != epoch {
		b = &session{epoch: epoch, contact: now}
		s.brokers[id] = b
	}
	return b
}

// touch renews a session.
func (s *sessions) touch(id int32, epoch int64, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at(id, epoch, now).contact = now
}

// replace lets a session expire although its broker is running again.
func (s *sessions) replace(id int32, epoch int64, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at(id, epoch, now).replaced = true
	s.wake.ring()
}

// applied records which image a broker has applied.
func (s *sessions) applied(id int32, epoch int64, index uint64, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.at(id, epoch, now)
	if index > b.applied {
		b.applied = index
		s.moved.Signal()
	}
}

// valid reports whether a registration has a session that has not expired
// (hasValidSession).
func (s *sessions) valid(id int32, epoch int64, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.brokers[id]
	return b != nil && b.epoch == epoch && now.Sub(b.contact) <= s.timeout
}

// check returns the unfenced brokers whose sessions have expired, and when to check
// next. next is zero if no session can expire. A broker keeps its session unless mayExpire returns true.
func (s *sessions) check(m *Image, now time.Time, mayExpire func(broker int32) bool) (expired []int32, next time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, registered := range m.Brokers {
		if registered.Fenced {
			continue
		}
		b := s.at(id, registered.Epoch, now)
		// As in Kafka, a heartbeat that arrives exactly at the timeout is in time.
		switch deadline := b.contact.Add(s.timeout + time.Nanosecond); {
		case !b.replaced && !mayExpire(id):
		case !now.Before(deadline):
			expired = append(expired, id)
		case next.IsZero() || deadline.Before(next):
			next = deadline
		}
	}
	return expired, next
}

// beginShutdown records that a controlled shutdown waits for an image.
func (s *sessions) beginShutdown(id int32, epoch int64, image uint64, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b := s.at(id, epoch, now); b.shutdownAt == 0 {
		b.shutdownAt = image
	}
}

// shutdown reports whether the broker is in a controlled shutdown, and whether all
// active brokers have applied the image that it waits for.
func (s *sessions) shutdown(m *Image, id int32, epoch int64) (begun, knownToAll bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.brokers[id]
	if b == nil || b.epoch != epoch || b.shutdownAt == 0 {
		return false, false
	}
	for _, other := range m.Brokers {
		if other.Alive() && s.lacks(other, b.shutdownAt) {
			return true, false
		}
	}
	return true, true
}

// lacks reports whether a broker has not applied the image with this index; s.mu is held.
func (s *sessions) lacks(registered *Broker, index uint64) bool {
	b := s.brokers[registered.ID]
	return b == nil || b.epoch != registered.Epoch || b.applied < index
}
