package broker

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/share"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// SharePartition is a share-partition of a partition that this broker leads
// (SharePartition). It lives as long as the leader epoch. Its goroutine loads the state
// from the share coordinator and then releases records whose lock has expired.
type SharePartition struct {
	b       *Broker
	name    sharecoordinator.Partition
	Replica *replication.Replica
	Epoch   int32           // the leader epoch
	ctx     context.Context // The share-partition's own life.
	cancel  context.CancelFunc
	expiry  *time.Timer // fires when a lock may have expired

	mu     sync.Mutex
	state  *share.Partition
	loaded bool
	// ended is why the share-partition cannot be used any more; nil while it can.
	ended error
	// reading is set while a request reads records to acquire (the fetch lock), and
	// wanted if another request has tried to since.
	reading, wanted bool
	watchers        map[chan<- struct{}]struct{}
}

func newSharePartition(b *Broker, name sharecoordinator.Partition, r *replication.Replica, epoch int32) *SharePartition {
	p := &SharePartition{
		b: b, name: name, Replica: r, Epoch: epoch, expiry: time.NewTimer(durations.Forever), watchers: map[chan<- struct{}]struct{}{},
	}
	p.ctx, p.cancel = context.WithCancel(b.Ctx)
	p.state = share.New(p.limits)
	return p
}

// limits returns the current configs of the group.
func (p *SharePartition) limits() share.Limits {
	v := p.b.GroupValues(p.name.Group)
	return share.Limits{
		MaxInFlight:   int(v.Int("share.partition.max.record.locks")),
		MaxDeliveries: int(v.Int("share.delivery.count.limit")),
		Lock:          v.Ms("share.record.lock.duration.ms"),
		NoRenewal:     v.Value("share.renew.acknowledge.enable") == "false",
	}
}

func (p *SharePartition) run() {
	defer p.expiry.Stop()
	if err := p.load(); err != nil {
		p.b.Shares.remove(p, err)
		return
	}
	for {
		select {
		case <-p.expiry.C:
			if p.b.Pass(p.ctx) == nil {
				p.expire()
			}
		case <-p.ctx.Done():
			return
		}
	}
}

// load reads the stored state (SharePartition.maybeInitialize).
func (p *SharePartition) load() error {
	stored, err := p.b.Persist(p.ctx, p.name, func(s *sharecoordinator.Shard, found *sharecoordinator.State) (o coordinator.Outcome, err error) {
		*found, o, err = s.Read(p.name, p.Epoch)
		return o, err
	})
	if err == nil && stored.Start < 0 {
		stored.Start, err = p.resetOffset()
	}
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.state.Load(stored.Start, stored.StateEpoch, stored.Batches); err != nil {
		p.b.Logger.Error("a share-partition cannot be loaded", "group", p.name.Group, "partition", p.Replica.ID(), "error", err)
		return kerr.UnknownServerError
	}
	p.loaded = true
	p.wake(nil)
	return nil
}

// resetOffset returns where a group without a start offset begins (share.auto.offset.reset).
func (p *SharePartition) resetOffset() (int64, error) {
	q := replication.OffsetRequest{Time: replication.TimeLatest, LeaderEpoch: p.Epoch}
	strategy := p.b.GroupValues(p.name.Group).Value("share.auto.offset.reset")
	if strategy == "earliest" {
		q.Time = replication.TimeEarliest
	} else if duration, ok := strings.CutPrefix(strategy, "by_duration:"); ok {
		d, err := isoDuration(duration)
		if err != nil {
			return 0, err
		}
		q.Time = max(0, time.Now().Add(-d).UnixMilli()) // Negative times have other meanings.
	}
	found, err := p.Replica.LookupOffset(q)
	if err == nil && found.Offset < 0 { // All records are older.
		q.Time = replication.TimeLatest
		found, err = p.Replica.LookupOffset(q)
	}
	return found.Offset, err
}

// isoDuration parses PnDTnHnMn.nS.
func isoDuration(s string) (time.Duration, error) {
	day, rest, _ := strings.Cut(strings.TrimPrefix(s, "P"), "T")
	var d time.Duration
	if n := strings.TrimSuffix(day, "D"); n != "" {
		days, err := strconv.ParseInt(n, 10, 64)
		if err != nil {
			return 0, kerr.InvalidConfig
		}
		d = durations.Of(days, 24*time.Hour)
	}
	if rest != "" {
		t, err := time.ParseDuration(strings.ToLower(rest))
		if err != nil {
			return 0, kerr.InvalidConfig
		}
		d += min(t, durations.Forever)
	}
	return d, nil
}

// Watch signals ch, without blocking, when there may be something to acquire.
func (p *SharePartition) Watch(ch chan<- struct{}) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers[ch] = struct{}{}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.watchers, ch)
	}
}

// wake signals all watchers but one. The lock is held.
func (p *SharePartition) wake(except chan<- struct{}) {
	for ch := range p.watchers {
		if ch == except {
			continue
		}
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}

// end makes the share-partition unusable.
func (p *SharePartition) end(reason error) {
	p.cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = cmp.Or(p.ended, reason)
	p.wake(nil)
}

// BeginRead takes the fetch lock and returns the offset to read from. It returns false
// if another request holds the lock or there is nothing to acquire.
func (p *SharePartition) BeginRead() (offset int64, ok bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.ended != nil:
		return 0, false, p.ended
	case p.reading:
		p.wanted = true
		return 0, false, nil
	case !p.loaded || !p.state.CanAcquire():
		return 0, false, nil
	}
	p.reading = true
	return p.state.NextFetchOffset(), true, nil
}

// EndRead releases the fetch lock, and wakes the watchers other than own if there may be
// something for them.
func (p *SharePartition) EndRead(acquired bool, own chan<- struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reading = false
	if acquired || p.wanted {
		p.wanted = false
		p.wake(own)
	}
}

// Acquire gives records to a member.
func (p *SharePartition) Acquire(wish share.Acquisition) []share.AcquiredRecords {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended != nil {
		return nil
	}
	defer p.awaitExpiry()
	return p.state.Acquire(wish)
}

// MoveLogStart skips records that have been deleted from the log.
func (p *SharePartition) MoveLogStart(offset int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state.MoveLogStart(offset)
}

// Acknowledge applies a member's acknowledgements and returns when they are stored.
func (p *SharePartition) Acknowledge(member string, acks []share.Acknowledgement) error {
	return p.change(func() (*share.Transition, error) { return p.state.Acknowledge(member, acks, time.Now()) })
}

// release makes the records that a member holds available again.
func (p *SharePartition) release(member string) error {
	return p.change(func() (*share.Transition, error) { return p.state.Release(member), nil })
}

// change runs f under the lock and stores the transition that it returns.
func (p *SharePartition) change(f func() (*share.Transition, error)) error {
	p.mu.Lock()
	if p.ended != nil {
		defer p.mu.Unlock()
		return p.ended
	}
	t, err := f()
	p.awaitExpiry()
	p.wake(nil) // A failure may have made records available.
	if err != nil || t == nil {
		p.mu.Unlock()
		return err
	}
	w, dead := p.changed(t.Batches), p.state.Dead()
	p.mu.Unlock()
	p.bury(dead)
	return p.store(w, func(stored bool) { p.state.Complete(t, stored, time.Now()) })
}

// changed returns what the share coordinator has to store. The lock is held.
func (p *SharePartition) changed(batches []share.StateBatch) sharecoordinator.State {
	return sharecoordinator.State{
		StateEpoch: p.state.StateEpoch(), LeaderEpoch: p.Epoch,
		Start: p.state.Start(), DeliveryComplete: p.state.DeliveryComplete(), Batches: batches,
	}
}

// store writes to the share coordinator, and then calls finish under the lock.
func (p *SharePartition) store(w sharecoordinator.State, finish func(stored bool)) error {
	_, err := p.b.Persist(p.b.Ctx, p.name, func(s *sharecoordinator.Shard, _ *sharecoordinator.State) (coordinator.Outcome, error) {
		return s.Write(p.name, w)
	})
	p.mu.Lock()
	finish(err == nil)
	p.wake(nil)
	p.mu.Unlock()
	p.FencedBy(err)
	return err
}

// FencedBy ends the share-partition if the error means that another one has replaced it
// (SharePartitionManager.fencedSharePartitionHandler).
func (p *SharePartition) FencedBy(err error) {
	for _, e := range []error{
		kerr.NotLeaderForPartition, kerr.UnknownTopicOrPartition,
		replication.ErrNotLeader, replication.ErrFencedEpoch, replication.ErrDeleted, replication.ErrStopped, replication.ErrOffline,
	} {
		if errors.Is(err, e) {
			p.b.Shares.remove(p, replication.ErrNotLeader)
			return
		}
	}
}

// awaitExpiry sets the timer to the next lock that expires. The lock is held.
func (p *SharePartition) awaitExpiry() {
	if at, ok := p.state.NextExpiry(); ok {
		p.expiry.Reset(time.Until(at))
	}
}

// expire releases records whose lock has expired. That is in force at once, and stored
// in the background.
func (p *SharePartition) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	batches := p.state.Expire(time.Now())
	p.awaitExpiry()
	if len(batches) == 0 {
		return
	}
	p.wake(nil)
	w, dead := p.changed(batches), p.state.Dead()
	p.b.Spawn(func() {
		p.bury(dead)
		if err := p.store(w, func(bool) { p.state.Stored() }); err != nil && p.b.Ctx.Err() == nil {
			p.b.Logger.Warn("expired locks were not stored", "group", p.name.Group, "partition", p.Replica.ID(), "error", err)
		}
	})
}
