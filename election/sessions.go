package election

import (
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/notify"
)

// sessions holds what the active controller knows of brokers but does not write to its
// log: when it last heard from each one, and which metadata the broker has applied
// (BrokerHeartbeatManager and BrokerHeartbeatTracker). Each reign starts with new
// sessions.
//
// A session expires after its timeout and a few short periods, and only if the timer
// for each of them fires on time. If a timer fires late, because the process or the
// machine was slow, all sessions are extended by the delay.
type sessions struct {
	timeout time.Duration
	// grace is the length of a short period, and by how much a timer may be late.
	grace time.Duration

	mu      sync.Mutex
	brokers map[int32]*session
	due     time.Time       // when to call check next; zero if no session can expire
	moved   notify.Notifier // a broker has applied newer metadata
	wake    bell            // asks for a call of check, because a broker was unfenced
}

// confirmations is how many short periods follow a missed deadline.
const confirmations = 2

type session struct {
	epoch   int64
	contact time.Time
	strikes int
	applied uint64
	// shutdownAt is the index of the image that all brokers must have applied before
	// this one may shut down; 0 if it does not shut down.
	shutdownAt uint64
}

func newSessions(timeout time.Duration) *sessions {
	return &sessions{
		timeout: timeout, grace: timeout / 20,
		brokers: map[int32]*session{}, wake: make(bell, 1),
	}
}

// restart begins a reign: all unfenced brokers get a new session.
func (s *sessions) restart(m *Image, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.brokers, s.due = map[int32]*session{}, time.Time{}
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
	s.due = time.Time{}
	for _, b := range s.brokers {
		b.contact, b.strikes = now, 0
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
	b := s.at(id, epoch, now)
	b.contact, b.strikes = now, 0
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
// next. next is zero if no session can expire.
func (s *sessions) check(m *Image, now time.Time) (expired []int32, next time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if late := now.Sub(s.due); !s.due.IsZero() && late > s.grace {
		for _, b := range s.brokers {
			b.contact = b.contact.Add(late)
		}
	}
	for id, registered := range m.Brokers {
		if registered.Fenced {
			continue
		}
		b := s.at(id, registered.Epoch, now)
		deadline := b.contact.Add(s.timeout + time.Duration(b.strikes)*s.grace)
		if !now.Before(deadline) {
			if b.strikes == confirmations {
				expired = append(expired, id)
				continue
			}
			b.strikes++
			deadline = deadline.Add(s.grace)
		}
		if next.IsZero() || deadline.Before(next) {
			next = deadline
		}
	}
	s.due = next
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
func (s *sessions) shutdown(m *Image, id int32, epoch int64) (begun, ready bool) {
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
