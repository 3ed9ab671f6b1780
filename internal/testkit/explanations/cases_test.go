package explanations

import (
	"slices"
	"testing"
	"time"
)

// TestKnownHistories plays histories that are too rare for the sample, or that its tolerance would let pass.
func TestKnownHistories(t *testing.T) {
	t.Parallel()
	sending := func(broker int32, acks int16) send { return send{Value: "order", Broker: broker, Acks: acks} }
	failover := sleep{1500 * ms}
	for name, s := range map[string]script{
		"a refusal after the ISR has shrunk with a new leader": {Replicas: 3, MinISR: 2, steps: []step{
			stop{1, crashed}, stop{0, crashed}, sending(2, acksAll),
		}},
		"all replicas lose power": {Replicas: 3, MinISR: 2, steps: []step{
			sending(0, 1), stop{0, lostPower}, stop{1, lostPower}, stop{2, lostPower},
		}},
		"the only replica loses power": {Replicas: 1, MinISR: 1, steps: []step{sending(0, acksAll), stop{0, lostPower}}},
		"the elected broker never had the record": {Replicas: 2, MinISR: 1, steps: []step{
			stop{1, crashed}, sending(0, acksAll), stop{0, lostPower}, bringBack{1}, elect{IsForced: true},
		}},
		"an unclean election comes before the power cut is examined": {Replicas: 2, MinISR: 1, AllowsUnclean: true, steps: []step{
			stop{0, crashed}, sending(1, acksAll), stop{1, hung}, bringBack{0}, sleep{300 * ms}, stop{1, lostPower},
		}},
		"a deposed leader resumes": {Replicas: 3, MinISR: 1, steps: []step{
			stop{0, hung}, failover, stop{2, crashed}, sleep{time.Second}, sending(0, acksAll), bringBack{0}, failover,
		}},
		"a pause is over before a split": {Replicas: 3, MinISR: 1, steps: []step{
			stop{0, hung}, bringBack{0}, failover, isolate{0}, sending(0, 1), failover,
		}},
		"a broker without a replica crashes": {Replicas: 2, MinISR: 2, steps: []step{
			stop{2, crashed}, cut{0, 2}, stop{1, crashed}, sending(0, acksAll),
		}},
		"a crash is over before the request": {Replicas: 3, MinISR: 1, steps: []step{
			stop{0, crashed}, stop{1, crashed}, stop{2, crashed}, failover, bringBack{0}, send{Value: "order", Broker: 0, Age: time.Second},
		}},
		"the power fails after the refusal": {Replicas: 2, MinISR: 1, steps: []step{
			stop{1, hung}, stop{0, shutDown}, bringBack{0}, sending(0, 1), stop{0, lostPower},
		}},
		"the power fails after the client has given up": {Replicas: 3, MinISR: 1, steps: []step{
			stop{0, hung}, sending(0, acksAll), failover, stop{0, lostPower},
		}},
		"the last known leader never had the record": {Replicas: 2, MinISR: 1, steps: []step{
			stop{1, hung}, sending(0, 1), stop{0, lostPower}, stop{1, lostPower}, bringBack{1},
		}},
		"a pause is over before a request without acks": {Replicas: 3, MinISR: 1, steps: []step{
			stop{2, hung}, bringBack{2}, send{Value: "order", Broker: 2, Age: time.Second},
		}},
		"a request without acks goes to a follower": {Replicas: 3, MinISR: 1, steps: []step{stop{2, crashed}, sending(1, 0)}},
		"a deposed leader resumes after two changes of leaders": {Replicas: 3, MinISR: 1, steps: []step{
			stop{0, hung}, sending(0, 0), failover, stop{1, crashed}, bringBack{0},
		}},
		"a former leader does not learn that it leads again": {Replicas: 3, MinISR: 1, steps: []step{
			stop{0, crashed}, bringBack{0}, failover, isolate{0}, stop{1, crashed}, sending(0, 1),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s.IsRepaired = true
			expectTrueFindings(t, s)
		})
	}
}

// The occasion is the fault that has ended the last leader's reign, and not the latest one of that broker.
func TestFormerLeaderFailsAgain(t *testing.T) {
	t.Parallel()
	expectTrueFindings(t, script{Replicas: 2, MinISR: 1, steps: []step{
		send{Value: "order", Acks: acksAll}, isolate{1}, stop{0, crashed}, stop{1, crashed}, bringBack{0}, stop{0, lostPower},
	}})
}

func expectTrueFindings(t *testing.T, s script) {
	t.Helper()
	h := play(t, s)
	if len(h.report.Findings) == 0 {
		t.Errorf("there is no finding:\n%v", h)
	}
	for _, m := range slices.Concat(h.untrueClaims(), h.uselessFixes(t)) {
		t.Errorf("it is not true that %s: %s\n%v", m.rule, m.detail, h)
	}
}
