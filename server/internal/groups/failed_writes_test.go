package groups

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// A failed write reverts a group, but not its timers. Each member must still have the timer that removes it.

func (h *harness) wantMember(id string, want bool) {
	h.t.Helper()
	if _, m := h.shard.findMember("g", id); (m != nil) != want {
		h.t.Errorf("the group has %s: %t, want %t", id, m != nil, want)
	}
}

func (h *harness) consumerBeat(epoch int32, options ...beatOption) {
	h.t.Helper()
	q := &kmsg.ConsumerGroupHeartbeatRequest{Group: "g", MemberID: "m", MemberEpoch: epoch, RebalanceTimeoutMillis: 1000}
	for _, option := range options {
		option(q)
	}
	h.must(func(s *Shard) (coordinator.Outcome, error) {
		_, o, err := s.ConsumerGroupHeartbeat(Client{}, q)
		return o, err
	})
}

func TestSessionOutlastsAFailedRemoval(t *testing.T) {
	t.Parallel()
	for _, k := range []kind{consumer, share, streams} {
		for _, failure := range []error{nil, kerr.CoordinatorNotAvailable} {
			h := newHarness(t, nil)
			h.withOrders(1)
			joiners[k](h)
			h.fail = failure
			h.must(func(s *Shard) (coordinator.Outcome, error) { return s.fence(s.findMember("g", "m")), nil })
			if runs := h.Scheduled(sessionKey("g", "m")); runs != (failure != nil) {
				t.Errorf("%s group, after the error %v: the session runs: %t", k, failure, runs)
			}
			h.pass(time.Minute)
			h.wantMember("m", false)
		}
	}
}

func TestMemberThatRejoinsDuringItsRemovalHasASession(t *testing.T) {
	t.Parallel()
	h := newHarness(t, nil)
	joiners[consumer](h)
	h.held = true
	h.consumerBeat(-1)
	joiners[consumer](h)
	h.commit()
	h.pass(time.Minute)
	h.wantMember("m", false)
}

func TestRevocationWithAFailedWrite(t *testing.T) {
	t.Parallel()
	failure := kerr.CoordinatorNotAvailable
	for name, row := range map[string]struct {
		writes []error // of the order to revoke, and of the member's report
		stays  bool
	}{
		"both are written": {[]error{nil, nil}, true},
		"the order fails":  {[]error{failure}, true},
		"the report fails": {[]error{nil, failure}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t, map[string]string{"group.consumer.assignment.interval.ms": "0"})
			h.withOrders('o')
			joiners[consumer](h)
			_, m := h.shard.findMember("g", "m")
			owned := []beatOption{has("o 0"), has()}
			for i, err := range row.writes {
				h.fail = err
				h.consumerBeat(m.epoch, topics(), owned[i])
			}
			h.pass(2 * time.Second)
			h.wantMember("m", row.stays)
		})
	}
}

func TestClassicMemberWhoseJoinTimesOutIsRemoved(t *testing.T) {
	t.Parallel()
	h := newHarness(t, nil)
	joiners[consumer](h)
	h.held = true
	j, id := h.join("")
	h.timeOut()
	j.code(kerr.CoordinatorNotAvailable.Code)
	h.wantMember(id, true)
	h.pass(testSession)
	h.wantMember(id, false)
}

func TestClassicSessionThatEndsDuringAFailedUpgrade(t *testing.T) {
	t.Parallel()
	h := newHarness(t, nil)
	j, id := h.join("")
	h.pass(firstRebalance)
	h.sync(id, j.code(0).Generation, nil).code(0)
	h.pass(testSession - time.Second)
	h.held = true
	joiners[consumer](h)
	h.pass(time.Second)
	h.Registry.Revert(h.committed)
	h.log = h.log[:h.committed]
	h.timeOut()
	h.inState(stateStable)
	h.pass(coordinator.RetryAfter)
	h.inState(stateEmpty)
}
