package watch

import "time"

// Milestone is something that a consumer does for the first time.
type Milestone int

// The milestones. All but the last are passed once in a run.
const (
	FirstLookup   Milestone = iota // of its group's coordinator, which follows the creation of a consumer
	FirstPosition                  // in a partition with work
	FirstDelivery                  // of work
	FirstCommit                    // after that delivery
	InstanceWork                   // the first delivery of work to the current instance, or its first send if the program reads nothing
	milestoneCount
)

// Durations has a duration for each milestone.
type Durations [milestoneCount]time.Duration

// Pass notes the time of a milestone, unless it has been passed before.
func (w *Watch) Pass(m Milestone) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.milestones[m].IsZero() {
		w.milestones[m] = time.Now()
		w.passed.Signal()
	}
}

// NextMilestone returns a channel that is closed when the program passes a further milestone.
func (w *Watch) NextMilestone() <-chan struct{} { return w.passed.Next() }

// PassedAt returns the time of a milestone, or the zero time.
func (w *Watch) PassedAt(m Milestone) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.milestones[m]
}

// Passed reports whether the program has passed a milestone.
func (w *Watch) Passed(m Milestone) bool { return !w.PassedAt(m).IsZero() }

// UntilCommit returns the time from each milestone to the first commit. All are 0 if there was none.
func (w *Watch) UntilCommit() (times Durations) {
	for m := range milestoneCount {
		if w.Passed(m) && w.Passed(FirstCommit) {
			times[m] = w.PassedAt(FirstCommit).Sub(w.PassedAt(m))
		}
	}
	return times
}
