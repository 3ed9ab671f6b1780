// Package quotas is the part of minikafka's implementation that measures what clients use, and says how long
// they must pause to keep their quotas, with the numbers of Kafka's ClientQuotaManager.
package quotas

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// Escape returns a name as it is stored. The name "<default>" must differ from the default entity.
func Escape(name string) string {
	if strings.TrimLeft(name, "\x00") == election.QuotaDefault {
		return "\x00" + name
	}
	return name
}

// Unescape reverses [Escape].
func Unescape(stored string) string {
	if name := strings.TrimPrefix(stored, "\x00"); Escape(name) == stored {
		return name
	}
	return stored
}

// Limit finds the quota of a client: the one that names it most precisely. entity is whose use
// counts against the quota; ok is false if the client has none.
func Limit(all []election.Quota, name, user, clientID string) (entity election.QuotaEntity, limit float64, ok bool) {
	const others = election.QuotaDefault
	user, clientID = Escape(user), Escape(clientID)
	for _, q := range []struct{ quota, entity election.QuotaEntity }{
		{election.QuotaEntity{user, clientID}, election.QuotaEntity{user, clientID}},
		{election.QuotaEntity{user, others}, election.QuotaEntity{user, clientID}},
		{election.QuotaEntity{user}, election.QuotaEntity{user}},
		{election.QuotaEntity{others, clientID}, election.QuotaEntity{user, clientID}},
		{election.QuotaEntity{others, others}, election.QuotaEntity{user, clientID}},
		{election.QuotaEntity{others}, election.QuotaEntity{user}},
		{election.QuotaEntity{"", clientID}, election.QuotaEntity{"", clientID}},
		{election.QuotaEntity{"", others}, election.QuotaEntity{"", clientID}},
	} {
		for i := range all {
			if limit, ok := all[i].Limits[name]; ok && all[i].Entity == q.quota {
				return q.entity, limit, true
			}
		}
	}
	return election.QuotaEntity{}, 0, false
}

// Meters measure the clients of a broker. Use New.
type Meters struct {
	Window  time.Duration // quota.window.size.seconds
	Samples int           // quota.window.num

	mu     sync.Mutex // guards the meters
	meters map[meterKey]*meter
}

// New returns the meters of a broker.
func New(c configs.BrokerSettings) *Meters {
	return &Meters{Window: durations.Of(c.QuotaWindowSizeSeconds, time.Second), Samples: int(c.QuotaWindowNum), meters: map[meterKey]*meter{}}
}

type meterKey struct {
	name   string
	entity election.QuotaEntity
}

// maxMeters is how many meters there may be before those of idle clients are removed.
const maxMeters = 1000

// Use counts what a client has used, and returns the pause after which its rate is within the
// limit again (QuotaUtils.throttleTime).
func (m *Meters) Use(name string, entity election.QuotaEntity, limit, used float64) time.Duration {
	now, key := time.Now(), meterKey{name, entity}
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.meters[key]
	if t == nil {
		if len(m.meters) >= maxMeters {
			maps.DeleteFunc(m.meters, func(_ meterKey, t *meter) bool { t.forget(now, m); return len(t.samples) == 0 })
		}
		t = &meter{}
		m.meters[key] = t
	}
	sum, seconds := t.add(now, used, m)
	if rate := sum / seconds; rate > limit {
		return durations.Seconds((rate - limit) / limit * seconds)
	}
	return 0
}

// meter adds up what one client uses, in samples of one window each (Rate and SampledStat).
type meter struct{ samples []sample } // the oldest first

type sample struct {
	start, last time.Time
	sum         float64
}

// forget removes samples that are too old.
func (t *meter) forget(now time.Time, m *Meters) {
	t.samples = slices.DeleteFunc(t.samples, func(s sample) bool { return now.Sub(s.last) >= durations.Of(m.Samples, m.Window) })
}

// add returns the sum of all samples, and the time that they stand for. That is never less than
// all windows but the last, so that a new client may use more at first.
func (t *meter) add(now time.Time, used float64, m *Meters) (sum, seconds float64) {
	if n := len(t.samples); n == 0 || now.Sub(t.samples[n-1].start) >= m.Window {
		t.samples = append(t.samples, sample{start: now})
	}
	current := &t.samples[len(t.samples)-1]
	current.last = now
	current.sum += used
	t.forget(now, m)
	for _, s := range t.samples {
		sum += s.sum
	}
	elapsed := now.Sub(t.samples[0].start)
	if missing := m.Samples - 1 - int(elapsed/m.Window); missing > 0 {
		elapsed += durations.Of(missing, m.Window)
	}
	return sum, max(elapsed, time.Millisecond).Seconds()
}
