package engine

import (
	"fmt"
	"sync"
	"time"
)

// NoteSplit adds a split to the timeline. nodes is a slice.
func (s *Stage) NoteSplit(nodes any) {
	s.Note("split", -1, "the links between %v and all other nodes are cut", nodes)
}

// NoteCut adds a cut link to the timeline.
func (s *Stage) NoteCut(from, to fmt.Stringer) {
	s.Note("cut", -1, "the link from %v to %v is cut", from, to)
}

// NoteDelay adds a slow link to the timeline.
func (s *Stage) NoteDelay(from, to fmt.Stringer, d time.Duration) {
	s.Note("delay", -1, "the link from %v to %v has a delay of %v", from, to, d)
}

// NoteLose adds a lossy link to the timeline.
func (s *Stage) NoteLose(from, to fmt.Stringer, share float64) {
	s.Note("lose", -1, "the link from %v to %v loses %.3g %% of its packets", from, to, 100*share)
}

// NoteHeal adds the repair of all links to the timeline.
func (s *Stage) NoteHeal() { s.Note("heal", -1, "all links work again") }

// NoteDisconnect adds to the timeline that a broker resets the connections of its clients.
func (s *Stage) NoteDisconnect(broker int32) {
	s.Note("disconnect", broker, "closes the connections of its clients")
}

// NoteHold adds a hold to the timeline. It returns a release that adds its end.
func (s *Stage) NoteHold(topic string, partition int32, release func()) func() {
	s.Note("hold", -1, "the followers of %s/%d stop copying", topic, partition)
	return sync.OnceFunc(func() {
		s.Note("release", -1, "the followers of %s/%d copy again", topic, partition)
		release()
	})
}
