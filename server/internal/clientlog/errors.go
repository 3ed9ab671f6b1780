package clientlog

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/server/broker"
)

// Patience is how long a client may be held up before the broker explains why. Elections are shorter.
const Patience = 5 * time.Second

const (
	// An error lasts if a client has got it leastRepeats times over [Patience], without a success or a gap of longestGap.
	leastRepeats = 3
	longestGap   = 15 * time.Second
	// mostStreaks bounds the errors that a broker remembers.
	mostStreaks = 4096
)

// Errors warns of the errors that keep the clients of one broker stuck. The zero value is ready for use.
type Errors struct {
	mu      sync.Mutex // guards streaks
	streaks map[streakKey]streak
	// latest is when a streak last grew, in Unix nanoseconds. Successes only matter for longestGap after that.
	latest atomic.Int64
}

// streakKey has the kind of request, because a client may find its coordinator and still fail to commit.
type streakKey struct {
	request         kmsg.Key
	clientID, topic string
	partition       int32
}

func keyOf(r *broker.Request, f failure) streakKey {
	return streakKey{r.Key, Text(r.ClientID), Text(f.topic), f.partition}
}

// streak is the repeats of an error that may pass.
type streak struct {
	explanation *explanation
	// epoch is that of the partition, so that an error begins anew after each change of the leader or the ISR.
	epoch         int32
	first, latest time.Time
	repeats       int
	explained     bool
}

// Check explains the errors of a response that are in [explanations]. It leaves out those that a fault has made up.
func (e *Errors) Check(r *broker.Request, resp kmsg.Response) {
	if r.Forged {
		return
	}
	hasStreaks := time.Since(time.Unix(0, e.latest.Load())) < longestGap
	eachFailure(r.Broker.Image(), resp, hasStreaks, func(f failure) {
		if f.code == 0 {
			e.endStreak(r, f)
			return
		}
		x := explain(r, f)
		switch {
		case x == nil:
		case !x.mayPass:
			r.Warn(x.what+", so it is refused, as Kafka does: "+x.remedy, x.fields(r, f)...)
		case e.hasLasted(r, x, f):
			advise := r.Broker.Config.Advise
			about := []any{"clientID", Text(r.ClientID), "host", r.Host, "request", r.Key.Name()}
			advise.Warn(Text(r.ClientID)+"\x00"+f.topic, x.what+": "+x.remedy, append(about, x.fields(r, f)...)...)
		}
	})
}

// explain returns nil if a failure has no explanation.
func explain(r *broker.Request, f failure) *explanation {
	for i := range explanations {
		x := &explanations[i]
		if x.err.Code == f.code && slices.Contains(x.requests, r.Key) && (x.applies == nil || x.applies(r, f)) {
			return x
		}
	}
	return nil
}

// fields returns what a warning says about the request and its error.
func (x *explanation) fields(r *broker.Request, f failure) []any {
	fields := []any{"error", errorcode.Name(f.code)}
	for _, field := range Request(r.Broker.Image(), r.Body) {
		if field.Key == "group" || field.Key == "transactionalID" {
			fields = append(fields, field)
		}
	}
	if f.topic != "" {
		fields = append(fields, "topic", Text(f.topic), "partition", f.partition)
	}
	if f.reason != nil {
		fields = append(fields, "reason", Text(*f.reason))
	}
	if x.details != nil {
		fields = append(fields, x.details(r, f)...)
	}
	return fields
}

// hasLasted counts a failure. It returns true once for each streak, when that has become long enough.
func (e *Errors) hasLasted(r *broker.Request, x *explanation, f failure) bool {
	key := keyOf(r, f)
	var epoch int32
	if p := f.partitionIn(r.Broker.Image()); p != nil {
		epoch = p.PartitionEpoch
	}
	now := time.Now()
	e.latest.Store(now.UnixNano())
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.streaks == nil || len(e.streaks) >= mostStreaks {
		e.streaks = map[streakKey]streak{}
	}
	s := e.streaks[key]
	if now.Sub(s.latest) >= longestGap || s.explanation != x || s.epoch != epoch {
		s = streak{explanation: x, epoch: epoch, first: now}
	}
	s.latest = now
	s.repeats++
	isDue := !s.explained && s.repeats >= leastRepeats && now.Sub(s.first) >= Patience
	s.explained = s.explained || isDue
	e.streaks[key] = s
	return isDue
}

func (e *Errors) endStreak(r *broker.Request, success failure) {
	key := keyOf(r, success)
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.streaks, key)
}
