package replication

import (
	"context"
	"errors"
	"sync"

	"github.com/minikafka/minikafka/replication/fabric"
)

// watermarkSender sends watermarks to followers. The high watermark rises when the
// last follower has the records, so it cannot travel with them. Each broker is sent one
// message at a time; what changes meanwhile travels together in the next.
type watermarkSender struct {
	manager *Manager

	mu sync.Mutex
	// queues has an entry for each broker that was ever sent to.
	queues map[int32]*watermarkQueue
}

// watermarkQueue holds the replicas for the next message to one broker.
type watermarkQueue struct {
	replicas map[*Replica]bool
	added    chan struct{}
}

// add queues the replica's watermarks for a broker.
func (s *watermarkSender) add(broker int32, r *Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queues[broker] == nil {
		q := &watermarkQueue{replicas: map[*Replica]bool{}, added: make(chan struct{}, 1)}
		s.queues[broker] = q
		s.manager.spawn(func() { s.send(broker, q) })
	}
	s.queues[broker].replicas[r] = true
	ring(s.queues[broker].added)
}

// send sends to one broker until the manager stops.
func (s *watermarkSender) send(broker int32, q *watermarkQueue) {
	for {
		select {
		case <-q.added:
		case <-s.manager.ctx.Done():
			return
		}
		s.mu.Lock()
		queue := q.replicas
		q.replicas = map[*Replica]bool{}
		s.mu.Unlock()

		var replicas []*Replica
		var msg watermarksMsg
		for r := range queue {
			if w, needed := r.watermarksFor(broker); needed {
				replicas, msg = append(replicas, r), append(msg, w)
			}
		}
		if len(msg) == 0 {
			continue
		}
		answer, err := s.manager.Call.Call(s.manager.ctx, fabric.Broker(broker), msg)
		if err != nil && !errors.Is(err, fabric.ErrReset) {
			return // this broker stops
		}
		for i, r := range replicas {
			if err != nil {
				s.add(broker, r)
			} else {
				r.confirmed(broker, msg[i], answer.(watermarksMsg)[i])
			}
		}
	}
}

// sendWatermarksLocked queues the watermarks for all followers that have matched.
func (r *Replica) sendWatermarksLocked() {
	for id, f := range r.followers {
		if f.end >= 0 {
			r.manager.watermarkSender.add(id, r)
		}
	}
}

// watermarksFor returns the watermarks, and whether the follower needs them.
func (r *Replica) watermarksFor(broker int32) (w watermarks, needed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	w = r.watermarks(r.epoch)
	f := r.followers[broker]
	return w, r.leading && f != nil && f.end >= 0 && (f.highWatermark != w.HighWatermark || f.leaderLogStart != w.LogStart)
}

func (r *Replica) watermarks(epoch int32) watermarks {
	return watermarks{ID: r.id, Epoch: epoch, HighWatermark: r.log.HighWatermark(), LogStart: r.log.LogStartOffset()}
}

// confirmed records a follower's answer to the watermarks that it was sent.
func (r *Replica) confirmed(broker int32, sent, has watermarks) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.followers[broker]
	if !r.leading || r.epoch != sent.Epoch || f == nil || has.LogStart < 0 {
		return
	}
	before := f.highWatermark
	f.highWatermark, f.leaderLogStart = min(sent.HighWatermark, has.HighWatermark), sent.LogStart
	// It may have copied the records since. The same answer twice means that its log has become
	// shorter: then its next match queues it.
	if f.highWatermark != before && f.highWatermark < min(sent.HighWatermark, f.end) {
		r.manager.watermarkSender.add(broker, r)
	}
	r.followerStartLocked(f, has.LogStart)
}

func (m *Manager) handleWatermarks(ctx context.Context, msg watermarksMsg) watermarksMsg {
	answer := make(watermarksMsg, len(msg))
	for i, w := range msg {
		answer[i].LogStart = -1
		if r := m.Replica(w.ID); r != nil && r.setWatermarks(ctx, w) {
			answer[i] = r.watermarks(w.Epoch)
		}
	}
	return answer
}

// setWatermarks adopts the leader's watermarks, as far as the log reaches. It reports false if
// the log is not aligned with that leader. With a new leader the high watermark may fall, as on
// Kafka's followers. Within an epoch it only rises, so a lower one is from a message that arrived
// late.
func (r *Replica) setWatermarks(ctx context.Context, w watermarks) bool {
	r.mu.Lock()
	if !r.alignedLocked(w.Epoch) {
		r.mu.Unlock()
		return false
	}
	next, current := min(w.HighWatermark, r.log.LogEndOffset()), r.log.HighWatermark()
	if next > current || (next < current && r.watermarksEpoch < w.Epoch) {
		r.manager.Witness.followsLocked(r, next)
		r.log.SetHighWatermark(next)
		r.flushLaterLocked()
		r.notifyLocked()
	}
	r.watermarksEpoch = w.Epoch
	r.mu.Unlock()

	start := min(w.LogStart, r.log.HighWatermark())
	if start <= r.log.LogStartOffset() {
		return true
	}
	var err error
	return r.manager.detach(ctx, func() { err = r.RaiseLogStart(start) }) == nil && err == nil
}
