package watch

import "time"

// Together is how far apart requests arrive that a client sends together.
const Together = 40 * time.Millisecond

// Begin notes that a request or a call is under way, and returns the function that notes its end. topics are those
// that it writes to, if it is a write.
func (w *Watch) Begin(topics ...string) (end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pending++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.pending--
		if len(topics) == 0 {
			w.touchLocked()
		}
		for _, topic := range topics {
			w.writes[topic] = burst{w.writes[topic].count + 1, time.Now()}
		}
	}
}

// Touch notes progress.
func (w *Watch) Touch() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.touchLocked()
}

func (w *Watch) touchLocked() {
	w.active = time.Now()
	clear(w.writes)
}

// Quiet returns for how long the current instance has shown no work. begun is false if it has shown none yet.
func (w *Watch) Quiet() (quiet time.Duration, begun bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	last := w.active
	for topic, b := range w.writes {
		if b.last.After(last) && !w.noise[topic] {
			last = b.last
		}
	}
	if w.pending > 0 || last.IsZero() {
		return 0, w.pending > 0
	}
	return time.Since(last), true
}

// Ticking returns the topics that have got several writes, for at least a while after all other work has ended.
func (w *Watch) Ticking(while time.Duration) (topics []string) {
	const several = 3
	w.mu.Lock()
	defer w.mu.Unlock()
	for topic, b := range w.writes {
		if !w.active.IsZero() && b.count >= several && b.last.Sub(w.active) >= while && !w.noise[topic] {
			topics = append(topics, topic)
		}
	}
	return topics
}

// Ignore stops counting the records of a topic as progress, so a program that writes only to that topic is quiet.
func (w *Watch) Ignore(topic string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noise[topic] = true
}

// Ignores reports whether [Watch.Ignore] was called for a topic.
func (w *Watch) Ignores(topic string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.noise[topic]
}

// Settle waits until the program has been quiet for a while, or ten times as long. No event says that no more
// requests are on their way.
func (w *Watch) Settle(while time.Duration) {
	for range 10 {
		time.Sleep(while) //nolint:forbidigo // It is short, and a run that has ended still needs its last requests.
		if quiet, begun := w.Quiet(); !begun || quiet >= while {
			return
		}
	}
}
