package scenario

import "time"

// The accidents in this file end the program. Its next instance starts when their function returns.

// takeUpWithin is how long a client needs to act on a response.
const takeUpWithin = 300 * time.Millisecond

// killWhileSending gives the program the time to promise a record that is not stored: to accept its call, to commit its
// input, or to exit.
func killWhileSending(s Script) error {
	s.WithholdResponse()
	s.Until(s.Timeouts().QuietFor, func() bool { return s.ProgramEnded() || s.OnlyLastCallLeft() })
	return s.KillIfRunning()
}

// killBeforeAnswer kills the program when a record or a commit is stored, before it hears of that.
func killBeforeAnswer(s Script) error {
	s.StoreRequest()
	if s.Point.Topic != "" {
		s.Note(s.Point.InWords() + " was stored")
	}
	return s.Kill()
}

func writesInGroup(b *Baseline, p Point) bool { return b.InGroup && p.Writes() }

// killBeforeWrite kills the program while a record or a commit is on its way, or when it has just received its input.
func killBeforeWrite(s Script) error {
	if s.HoldsRequest() {
		s.Note(s.Point.InWords() + " was on its way")
	} else {
		s.Sleep(takeUpWithin)
	}
	return s.Kill()
}

func canKillBeforeWrite(b *Baseline, p Point) bool {
	if p.Moment == AtWork { // a record or a commit is the better point, if there is one
		return b.Input.Delivered && !b.InGroup && len(b.Replicas) == 0
	}
	return writesInGroup(b, p)
}

// deploy stops the program, and writes the rest of its input before the next instance starts.
func deploy(s Script) error {
	if s.HoldsRequest() {
		s.NoteHeld()
	} else {
		s.Sleep(takeUpWithin)
	}
	if err := s.Terminate(); err != nil {
		return err
	}
	s.WriteRestOfInput()
	return nil
}

func canDeploy(b *Baseline, p Point) bool {
	switch {
	case !b.Service:
		return false
	case p.Moment == AtReady:
		return b.Inputs > 0
	case p.Moment == AtWork: // a record is the better point, if there is one
		return b.Input.Delivered && len(b.Replicas) == 0
	}
	return p.Topic != ""
}
