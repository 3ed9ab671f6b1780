package election

import (
	"reflect"
	"testing"
	"time"
)

// clock is a made-up time that starts at 0.
func clock(d time.Duration) time.Time { return time.Unix(1000, 0).Add(d) }

// alive is an image with unfenced brokers of epoch 1.
func alive(ids ...int32) *Image {
	m := emptyImage()
	for _, id := range ids {
		m.Brokers[id] = &Broker{ID: id, Epoch: 1}
	}
	return m
}

func always(int32) bool { return true }

// TestSessionEnds calls check whenever it asks to be called, until the session of a silent
// broker has expired.
func TestSessionEnds(t *testing.T) {
	t.Parallel()
	for _, timeout := range []time.Duration{time.Second, 9 * time.Second} {
		m := alive(1, 2)
		s := newSessions(timeout)
		s.restart(m, clock(0))
		s.touch(2, 1, clock(timeout/2))
		now := clock(0)
		for range 100 {
			ended, next := s.check(m, now, always)
			if len(ended) > 0 {
				if took := now.Sub(clock(0)); !reflect.DeepEqual(ended, []int32{1}) || took != timeout+time.Nanosecond {
					t.Errorf("session %v: %v ended after %v", timeout, ended, took)
				}
				break
			}
			if !next.After(now) {
				t.Fatalf("check at %v wants to be called at %v", now, next)
			}
			now = next
			if now.After(clock(2 * timeout)) {
				t.Fatalf("session %v has not ended at %v", timeout, now)
			}
		}
	}
}

func TestSessionsOfAReign(t *testing.T) {
	t.Parallel()
	m := alive(1, 2)
	m.Brokers[2].Fenced = true
	s := newSessions(time.Second)
	s.touch(1, 1, clock(0))
	s.restart(m, clock(time.Hour))
	if !s.valid(1, 1, clock(time.Hour+time.Second)) || s.valid(1, 1, clock(time.Hour+time.Second+1)) {
		t.Error("the session is not a second long")
	}
	if ended, _ := s.check(m, clock(time.Hour), always); len(ended) > 0 {
		t.Errorf("%v ended at the beginning of a reign", ended)
	}
	if s.valid(1, 2, clock(time.Hour)) || s.valid(2, 1, clock(time.Hour)) {
		t.Error("a session of another incarnation, or of an unknown broker")
	}
}

// TestShutdownGrant checks that all active brokers must know the new leaders.
func TestShutdownGrant(t *testing.T) {
	t.Parallel()
	m := alive(1, 2, 3)
	s := newSessions(time.Second)
	s.restart(m, clock(0))
	grant := func() [2]bool {
		begun, ready := s.shutdown(m, 1, 1)
		return [2]bool{begun, ready}
	}
	if grant() != [2]bool{false, false} {
		t.Error("a shutdown without a request")
	}
	m.Brokers[1].ShuttingDown = true
	s.beginShutdown(1, 1, 10, clock(0))
	s.beginShutdown(1, 1, 20, clock(0)) // The first one counts.
	s.applied(2, 1, 10, clock(0))
	if grant() != [2]bool{true, false} {
		t.Error("granted though broker 3 does not know")
	}
	m.Brokers[3].Fenced = true
	if grant() != [2]bool{true, true} {
		t.Error("a fenced broker delays the shutdown")
	}
	m.Brokers[3].Fenced = false
	s.applied(3, 2, 10, clock(0))
	if grant() != [2]bool{true, false} {
		t.Error("the metadata of another incarnation counts")
	}
	s.applied(3, 1, 11, clock(0))
	if grant() != [2]bool{true, true} {
		t.Error("not granted though all brokers know")
	}
}
