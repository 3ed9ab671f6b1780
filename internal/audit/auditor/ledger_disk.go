package auditor

import (
	"fmt"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/server/audit"
)

// diskFailure is a failure of the real disk under the brokers' temporary files. No test has asked for it.
type diskFailure struct {
	first, last time.Time
	text        string // "" without a failure
}

var roomOnDisk = advice.Do("Free some space on that disk, or set TMPDIR to another directory.")

// DiskFailed records that a broker has lost its latest appends, because the real disk under a directory has
// failed. It is for minikafka's own packages.
func (l *Ledger) DiskFailed(broker int32, dir string, cause error) {
	l.Interference().Add(interference.FailedDisk, interference.Cluster())
	l.update(func(l *Ledger) {
		l.disk.last = l.now
		if l.disk.text == "" {
			l.disk.first = l.disk.last
			l.disk.text = fmt.Sprintf("broker %d could not write its temporary file in %s (%v)", broker, dir, cause)
			l.settled.omit(basis.AnyTopic, needReplicas, "a failed disk", l.disk.text+", so it may have lost acknowledged records")
		}
	})
}

// explains reports whether records were acknowledged before the failure, and lost after it. If so, it blames the disk.
func (d diskFailure) explains(f *audit.Finding, x *loss) bool {
	if x.since.After(d.last) || x.cause.at.Before(d.first) {
		return false
	}
	f.Cause = d.text
	setRemedy(f, roomOnDisk)
	return true
}
