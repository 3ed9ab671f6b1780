package backstage

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// Unchecked is what a test has set up without noticing that it had no effect.
type Unchecked struct {
	// Unmet is the text of the audit if expected records are missing, and no audit was made after the
	// last expectation. It fails the test.
	Unmet string `json:"unmet"`
	// Warnings are other signs that the test may prove nothing.
	Warnings []string `json:"warnings"`
}

func (u Unchecked) String() string {
	return strings.TrimSpace(strings.Join(u.Warnings, "\n") + "\n" + u.Unmet)
}

// setups remembers the expectations and faults of a test for [Stage.Unchecked].
type setups struct {
	mu       sync.Mutex // guards the following
	expected []string   // the topics with an expectation since the last audit
	faults   []*faults.Handle
	cutOff   []int32 // brokers that a wait for a leader has returned although they were cut off
}

// Expect tells the audit what is meant to arrive.
func (s *Stage) Expect(x audit.Expectation) error {
	if err := s.Engine.Expect(x); err != nil {
		return err
	}
	s.setups.mu.Lock()
	defer s.setups.mu.Unlock()
	if !slices.Contains(s.setups.expected, x.Topic) {
		s.setups.expected = append(s.setups.expected, x.Topic)
	}
	return nil
}

// NoteAudit records that the test looks at the audit, and so decides for itself about its expectations so far.
func (s *Stage) NoteAudit() {
	s.setups.mu.Lock()
	defer s.setups.mu.Unlock()
	s.setups.expected = nil
}

// NoteLeader records the broker that a test's wait for a leader has returned. If it is cut off from the
// controller, the test has probably meant to wait for its successor.
func (s *Stage) NoteLeader(broker int32) {
	if s.IsCutOff == nil || !s.IsCutOff(broker) {
		return
	}
	s.setups.mu.Lock()
	defer s.setups.mu.Unlock()
	if !slices.Contains(s.setups.cutOff, broker) {
		s.setups.cutOff = append(s.setups.cutOff, broker)
	}
}

// HasUnchecked reports whether there are expectations that [Stage.Unchecked] would have to judge.
func (s *Stage) HasUnchecked() bool {
	s.setups.mu.Lock()
	defer s.setups.mu.Unlock()
	return len(s.setups.expected) > 0
}

// watch remembers faults until they have applied. It leaves out those that only count requests, because a test may
// want to show that there are none.
func (s *setups) watch(h *faults.Handle, all []faults.Fault) {
	if !slices.ContainsFunc(all, func(f faults.Fault) bool { return f.Effect != faults.Observe }) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = append(slices.DeleteFunc(s.faults, hasApplied), h)
}

func hasApplied(h *faults.Handle) bool { return h.Hits() > 0 }

// Unchecked returns what a test has not noticed. It reports each thing once, because tests may share a cluster.
func (s *Stage) Unchecked() Unchecked {
	s.setups.mu.Lock()
	topics := s.setups.expected
	unused := slices.DeleteFunc(s.setups.faults, hasApplied)
	cutOff := s.setups.cutOff
	s.setups.expected = nil
	s.setups.faults = nil
	s.setups.cutOff = nil
	s.setups.mu.Unlock()

	u := Unchecked{Warnings: []string{}}
	for _, h := range unused {
		status := h.Status()
		u.warn("fault %d (%s) never applied to a request: check its names, and add it before a Kafka client sends the request",
			status.ID, status.Fault)
	}
	for _, broker := range cutOff {
		u.warn("a wait for a leader returned broker %d, which was cut off from the controller but not yet fenced: "+
			"to get the next leader, first wait until the ISR has only the other brokers", broker)
	}
	if len(topics) == 0 {
		return u
	}
	r := s.AuditExpecting().Only(topics...)
	switch {
	case len(r.Find(audit.Missing)) > 0:
		u.Unmet = "minikafka: expected records are missing, and the test has not looked at the audit:\n" + strings.TrimSpace(r.String())
	case len(r.Find(audit.Extra)) > 0:
		u.warn("there are more records than expected in %q: the audit lists them as extra", topics)
	case len(r.Unjudged) > 0:
		u.warn("the audit could not check %s, so the expectations may be unmet", strings.Join(r.Unjudged, ", "))
	}
	return u
}

func (u *Unchecked) warn(format string, args ...any) {
	u.Warnings = append(u.Warnings, "minikafka: "+fmt.Sprintf(format, args...))
}

// NothingAudited is the warning for a check of the audit that could not have failed.
const NothingAudited = "the audit has seen no records, so it cannot find a loss: check that the producer uses this cluster, and flush it"
