package explore

import (
	"fmt"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/server/audit"
)

// grace is the time between SIGTERM and SIGKILL, beyond an outage.
const grace = 10 * time.Second

// service is how far a program had come when it got SIGTERM, and how it exited.
type service struct {
	// read and committed are sums of offsets.
	read, committed int64
	acknowledged    int64
	code            int
}

func (t trace) read() (sum int64) {
	for _, offset := range t.positions {
		sum += offset
	}
	return sum
}

func (t *Trial) progress() *service {
	return &service{read: t.watch.snapshot().read(), committed: t.committed(), acknowledged: t.audit().Acknowledged}
}

// mayBeService reports whether the program may wait for ever when its work is done. After a kill, any program may: it
// does not get again what it has committed.
func (t *Trial) mayBeService() bool {
	return t.normal == nil || t.normal.service != nil || t.killed.Load()
}

// goal is how far the program comes without faults.
func (t *Trial) goal() service {
	if t.normal.service != nil {
		return *t.normal.service
	}
	return service{committed: t.normal.committed, read: t.normal.read()}
}

// caughtUp reports whether the program has consumed as much as without faults.
func (t *Trial) caughtUp() bool {
	if goal := t.goal(); goal.committed > 0 {
		return t.committed() >= goal.committed
	}
	return t.watch.snapshot().read() >= t.goal().read
}

// lacksOnlyCommit reports whether all input was read, and no output is missing. Many services only log a commit that
// fails, as that of the next record covers it.
func (t *Trial) lacksOnlyCommit() bool {
	complete, report := t.complete()
	return t.watch.snapshot().read() >= t.goal().read && (complete || report.Expected == 0)
}

// done reports whether a service has done all that it will do. After an accident, silence is not enough: a client may be
// waiting to try again.
func (t *Trial) done(enough time.Duration) bool {
	if t.accident != nil && t.accident.Status().State == accident.UnderWay {
		t.watch.busy(0)
		return false
	}
	trace := t.watch.snapshot()
	quiet, endless := trace.quiet(), len(t.options.Expect) > 0 && time.Since(t.begun) > enough
	if quiet < enough/4 && !endless || !t.Faultless() && !t.caughtUp() {
		return false
	}
	complete, report := t.complete()
	if complete || quiet < enough {
		return complete
	}
	return t.Faultless() || t.goal().committed > 0 || report.Acknowledged >= t.goal().acknowledged
}

// complete reports whether there is an expected output, and all of it has arrived.
func (t *Trial) complete() (bool, *audit.Report) {
	err := t.observe()
	report := t.audit(t.expected()...)
	return err == nil && report.Expected > 0 && report.Count(audit.Missing) == 0 && !t.openTransaction(), report
}

// stop returns the ending of a service. It has given up if it exits in another way than without faults.
func (t *Trial) stop(s *service, code int) *Ending {
	s.code, t.stopped = code, s
	if code == 0 || code == 128+int(syscall.SIGTERM) || t.Faultless() || code == t.goal().code {
		return &Ending{How: "ran until SIGTERM"}
	}
	return &Ending{How: fmt.Sprintf("exited with %d after SIGTERM", code), GaveUp: true}
}
