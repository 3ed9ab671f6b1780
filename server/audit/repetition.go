package audit

// repetition counts how much of what one client has sent was delivered again. The more that is, the
// likelier it is that the application repeats itself, and the less an equal record says about a resend.
type repetition struct {
	payloads share
	// batches counts the batches in which payloads were first sent.
	batches share
}

// mostlyDistinct reports whether the client seldom repeats itself. Either count can show that. Records pile up during
// an outage, so one resent batch can have most of the payloads. But a client with few batches has only payloads to go by.
func (r repetition) mostlyDistinct() bool { return r.payloads.mostlyOnce() || r.batches.mostlyOnce() }

// share counts the things that were delivered at most once, and those that were delivered again.
type share struct{ once, again int }

func (s *share) add(again bool) {
	if again {
		s.again++
	} else {
		s.once++
	}
}

// mostlyOnce reports whether at most a third came again. That limit is a judgment, and no property of any client.
func (s share) mostlyOnce() bool { return s.once >= 2*s.again }

// repetitionOf returns the counts of a producer's client id.
func (t *trace) repetitionOf(p *Producer) *repetition {
	if t.repetitions[p.ClientID] == nil {
		t.repetitions[p.ClientID] = &repetition{}
	}
	return t.repetitions[p.ClientID]
}

// countRepetitions counts the payloads that are traced. Each group has the equal messages of one client.
func (t *trace) countRepetitions(groups [][]*message) {
	cameAgain := map[*resolvedAttempt]bool{}
	for _, equal := range groups {
		original := equal[0].first().resolvedAttempt
		again := countDelivered(equal) > 1
		t.repetitionOf(original.producer).payloads.add(again)
		cameAgain[original] = cameAgain[original] || again
	}
	for original, again := range cameAgain {
		t.repetitionOf(original.producer).batches.add(again)
	}
}

func countDelivered(messages []*message) (n int) {
	for _, m := range messages {
		if m.countsAsDelivered() {
			n++
		}
	}
	return n
}
