package explanations

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

// fix is what a user does who follows a remedy. Where the replicas are is not up to that user, so power cuts stay as they were.
type fix struct {
	acksAll, minISR, replicas, syncs, forbidsUnclean, forcesNothing bool
}

var (
	namesForcing  = regexp.MustCompile(`(?i)\bforc`)
	namesReplicas = regexp.MustCompile(`three replicas`)
)

func readFix(remedy string) fix {
	return fix{
		acksAll:        strings.Contains(remedy, "acks=all"),
		minISR:         strings.Contains(remedy, "min.insync.replicas=2"),
		replicas:       namesReplicas.MatchString(remedy),
		syncs:          strings.Contains(remedy, "flush.messages=1"),
		forbidsUnclean: strings.Contains(remedy, "unclean.leader.election.enable=false"),
		forcesNothing:  namesForcing.MatchString(remedy),
	}
}

// assumesForcing reports whether a remedy names a forced election without a condition.
func assumesForcing(remedy string) bool {
	return slices.ContainsFunc(strings.Split(remedy, "\n"), func(line string) bool {
		return namesForcing.MatchString(line) && !strings.HasPrefix(line, "If ")
	})
}

// apply returns the steps that a history has played, with the fix. It ends with a repair, so that the leader shows what is left.
func (f fix) apply(h *history) script {
	s := h.script
	s.IsRepaired = true
	s.SyncsEvery = s.SyncsEvery || f.syncs
	s.AllowsUnclean = s.AllowsUnclean && !f.forbidsUnclean
	if f.minISR {
		s.MinISR = 2
	}
	if f.replicas {
		s.Replicas = brokers
	}
	s.steps = nil
	for _, step := range h.played {
		if sending, is := step.(send); is && f.acksAll {
			sending.Acks = acksAll
			step = sending
		}
		if step != (elect{IsForced: true}) || !f.forcesNothing {
			s.steps = append(s.steps, step)
		}
	}
	return s
}

// lost returns the records that their client counts as delivered, and that the last leader does not have.
func (h *history) lost() (values []string) {
	leader := h.states[len(h.states)-1].Leader
	for value, r := range h.records {
		if r.countsAsDelivered && !r.isOn(leader, moment(h.report.To)) {
			values = append(values, value)
		}
	}
	return values
}

// uselessFixes plays the history again with the fix of each loss, which must keep that finding's records. With all these fixes
// together, it must keep every record. A history without a repair is left out, because its losses may be yet to come.
func (h *history) uselessFixes(t *testing.T) (mistakes []mistake) {
	replays := map[fix]*history{}
	replay := func(remedy string) *history {
		f := readFix(remedy)
		if replays[f] == nil {
			replays[f] = play(t, f.apply(h))
		}
		return replays[f]
	}
	whole, last := "", 0
	for i, f := range h.report.Findings {
		if !f.IsLoss() {
			continue
		}
		text := fmt.Sprintf("%v; why: %s; fix: %q", valuesOf(f), f.Cause, f.Remedy)
		if !h.beginsWithCause(f) {
			mistakes = append(mistakes, mistake{i, "a fix begins with a forced election or a single replica", text})
		}
		if assumesForcing(f.Remedy) && len(h.forced) == 0 {
			mistakes = append(mistakes, mistake{i, "a fix assumes a forced election only if there was one", text})
		}
		if !h.IsRepaired {
			continue
		}
		again := replay(f.Remedy)
		if slices.ContainsFunc(again.lost(), func(value string) bool { return slices.Contains(valuesOf(f), value) }) {
			mistakes = append(mistakes, mistake{i, "a fix keeps the records of its finding", text + "\nthe replay: " + again.String()})
		}
		whole += f.Remedy + "\n"
		last = i
	}
	if whole != "" && len(mistakes) == 0 {
		if again := replay(whole); len(again.lost()) > 0 {
			mistakes = append(mistakes, mistake{last, "the whole fix keeps all records", fmt.Sprintf("%v; fix: %q\nthe replay: %v", again.lost(), whole, again)})
		}
	}
	return mistakes
}

// beginsWithCause checks the first line of the fix for a stored record that a single replica or a forced election has lost.
func (h *history) beginsWithCause(f audit.Finding) bool {
	first, _, _ := strings.Cut(f.Remedy, "\n")
	isForced := slices.ContainsFunc(h.forced, moment(f.Time).overlaps)
	switch {
	case f.First < 0:
		return true
	case h.Replicas == 1:
		return namesReplicas.MatchString(first)
	case isForced && strings.Contains(f.Cause, "unclean election"):
		return namesForcing.MatchString(first)
	}
	return true
}
