package scenario

import (
	"cmp"
	"errors"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/server/cluster"
)

// The accidents in this file leave the program running, and break something that it depends on.

// allBrokersDown is the accident of package accident at a moment. At the start, the program's first request gets no
// response, so the program meets the outage however long it takes to start.
func allBrokersDown(s Script) error {
	err := s.CrashBrokers()
	s.Sleep(s.Outage)
	return errors.Join(err, s.RestartBrokers())
}

func canLoseBrokers(b *Baseline, p Point) bool {
	return p.Writes() || p.Moment == AtStart || (p.Moment == AtIdle && b.keepsWork())
}

// longOutage lengthens the default, so that it outlasts the time limits that programs give to single calls.
func longOutage(_ *Baseline, asked time.Duration) time.Duration {
	if asked == accident.DefaultOutage {
		return accident.LongOutage
	}
	return asked
}

// breakAndMend is the user's own accident. It mends whatever happens, also if explore is interrupted.
func breakAndMend(s Script) error {
	err := s.Break()
	if err == nil {
		s.Resume()
		s.Sleep(s.Outage)
	}
	return cmp.Or(err, s.Mend())
}

func canBreak(b *Baseline, p Point) bool {
	if p.Moment == AtReady {
		return b.Inputs > 0 || len(b.Calls) > 1
	}
	return p.Writes()
}

// badRecord puts a record that no program expects before the input.
func badRecord(s Script) error {
	bad := cluster.Record{Key: []byte("bad-record")}
	if s.Point.Moment == AtGarbage {
		bad.Value = []byte("\xff\xfe{not a record")
	}
	return s.WriteBadRecord(bad)
}

// abortedInput leaves what a transactional producer does that succeeds at its second attempt. The program can parse the
// aborted record, but must not see it, and must cope with offsets that have no record.
func abortedInput(s Script) error {
	if s.Watch().Trace().ReadsUncommitted {
		s.LeaveUnjudged("aborted records that are never sent again, which the program would get because it lacks isolation.level=read_committed")
	}
	return s.WriteAbortedCopy()
}

func takesInput(b *Baseline, p Point) bool { return p.Moment != "" && b.Inputs > 0 }
