package recordapi

import (
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
)

// Special session epochs (FetchMetadata), and the id that means no session.
const (
	initialSessionEpoch = 0
	finalSessionEpoch   = -1
	noSession           = 0
)

// evictAfter is how long a session is protected from eviction after its creation and its last
// use (FetchSession.MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS).
const evictAfter = 2 * time.Minute

// topicPartition names a partition as requests do: by the name of its topic, or in newer
// versions by the topic's id.
type topicPartition struct {
	Topic     string
	TopicID   log.TopicID
	Partition int32
}

// topicIn returns the topic of a partition that exists.
func (k topicPartition) topicIn(m *election.Image, byID bool) (*election.Topic, error) {
	t := m.Topics.Get(k.Topic)
	if byID {
		if t = m.Topics.ByID(k.TopicID); t == nil {
			return nil, kerr.UnknownTopicID
		}
	}
	if t == nil || k.Partition < 0 || int(k.Partition) >= len(t.Partitions) {
		return nil, kerr.UnknownTopicOrPartition
	}
	return t, nil
}

// fetchWant is what a client wants of a partition.
type fetchWant struct {
	offset      int64
	leaderEpoch int32 // that the client knows, or -1
	lastEpoch   int32 // of the last record fetched, or -1
	maxBytes    int32
}

// cachedPartition is a partition of a session: what the client wants of it, and the last
// answer (CachedPartition). The partitions of a session form a ring.
type cachedPartition struct {
	key           topicPartition
	want          fetchWant
	highWatermark int64
	logStart      int64
	prev, next    *cachedPartition
}

// fetchSession is an incremental fetch session (KIP-227).
type fetchSession struct {
	id      int32
	usesIDs bool
	// What follows is guarded by FetchSessions.mu.
	privileged       bool // the session of a follower
	created, used    time.Time
	epoch            int32 // of the next request
	partitions       map[topicPartition]*cachedPartition
	ring             cachedPartition // its next is the first partition
	partitionsAtUsed int
}

func (s *fetchSession) unlink(p *cachedPartition) {
	p.prev.next, p.next.prev = p.next, p.prev
}

func (s *fetchSession) pushBack(p *cachedPartition) {
	p.prev, p.next = s.ring.prev, &s.ring
	p.prev.next, s.ring.prev = p, p
}

// update applies what a request adds, changes and forgets.
func (s *fetchSession) update(parts []fetchPart, forgotten []topicPartition) {
	for i := range parts {
		p := s.partitions[parts[i].key]
		if p == nil {
			p = &cachedPartition{key: parts[i].key, highWatermark: -1, logStart: -1}
			s.partitions[p.key] = p
			s.pushBack(p)
		}
		p.want = parts[i].want
	}
	for _, k := range forgotten {
		if p := s.partitions[k]; p != nil {
			delete(s.partitions, k)
			s.unlink(p)
		}
	}
}

// FetchSessions are the fetch sessions of a broker (FetchSessionCache). They are safe for
// concurrent use.
type FetchSessions struct {
	limit int
	now   func() time.Time
	mu    sync.Mutex
	byID  map[int32]*fetchSession
}

// NewFetchSessions returns an empty cache for limit sessions.
func NewFetchSessions(limit int) *FetchSessions {
	return &FetchSessions{limit: limit, now: time.Now, byID: map[int32]*fetchSession{}}
}

// fetchContext is what one request fetches, and how it is answered (FetchContext).
type fetchContext struct {
	parts      []fetchPart
	session    *fetchSession // of an incremental fetch
	create     bool          // a full fetch begins a session
	usesIDs    bool
	privileged bool  // the request of a follower
	next       int32 // the session's epoch after this request
}

// begin determines what a request fetches (FetchManager.newContext). An error refuses the
// whole request.
func (s *FetchSessions) begin(q *kmsg.FetchRequest, parts []fetchPart, follower bool) (*fetchContext, error) {
	c := &fetchContext{parts: parts, usesIDs: q.Version >= 13, privileged: follower}
	if q.SessionEpoch == initialSessionEpoch || q.SessionEpoch == finalSessionEpoch {
		if q.SessionID != noSession {
			s.mu.Lock()
			delete(s.byID, q.SessionID)
			s.mu.Unlock()
		}
		c.create = q.SessionEpoch == initialSessionEpoch
		return c, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	session := s.byID[q.SessionID]
	switch {
	case session == nil:
		return nil, kerr.FetchSessionIDNotFound
	case session.epoch != q.SessionEpoch:
		return nil, kerr.InvalidFetchSessionEpoch
	case session.usesIDs != c.usesIDs:
		return nil, kerr.FetchSessionTopicIDError
	}
	session.update(parts, forgotten(q))
	if len(session.partitions) == 0 {
		delete(s.byID, session.id)
		return c, nil
	}
	session.touch(s.now())
	session.epoch = nextSessionEpoch(session.epoch)
	c.session, c.next = session, session.epoch
	c.parts = make([]fetchPart, 0, len(session.partitions))
	for p := session.ring.next; p != &session.ring; p = p.next {
		c.parts = append(c.parts, fetchPart{key: p.key, want: p.want})
	}
	return c, nil
}

func forgotten(q *kmsg.FetchRequest) []topicPartition {
	var keys []topicPartition
	for i := range q.ForgottenTopics {
		t := &q.ForgottenTopics[i]
		for _, p := range t.Partitions {
			keys = append(keys, topicPartition{t.Topic, t.TopicID, p})
		}
	}
	return keys
}

// nextSessionEpoch skips 0, which begins a session.
func nextSessionEpoch(epoch int32) int32 {
	if epoch == math.MaxInt32 {
		return 1
	}
	return epoch + 1
}

func (s *fetchSession) touch(now time.Time) {
	s.used = now
	s.partitionsAtUsed = len(s.partitions)
}

// finish returns the session's id and the partitions to answer with. An incremental answer
// leaves out what has not changed.
func (s *FetchSessions) finish(c *fetchContext, found []*fetchPart) (id int32, answer []*fetchPart, err error) {
	switch {
	case c.session != nil:
		answer, err = s.finishIncremental(c, found)
		return c.session.id, answer, err
	case c.create:
		id = s.create(c, found)
	}
	return id, found, nil
}

func (s *FetchSessions) finishIncremental(c *fetchContext, found []*fetchPart) ([]*fetchPart, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.session.epoch != c.next {
		return nil, kerr.InvalidFetchSessionEpoch
	}
	answer := found[:0]
	for _, f := range found {
		p := c.session.partitions[f.key]
		if p == nil || !p.changed(f) {
			continue
		}
		if len(f.out.RecordBatches) > 0 {
			// The next fetch reads the others first.
			c.session.unlink(p)
			c.session.pushBack(p)
		}
		answer = append(answer, f)
	}
	return answer, nil
}

// changed reports whether a partition belongs into an incremental answer, and notes what the
// client gets (CachedPartition.maybeUpdateResponseData).
func (p *cachedPartition) changed(f *fetchPart) bool {
	out := &f.out
	changed := len(out.RecordBatches) > 0 || p.highWatermark != out.HighWatermark ||
		p.logStart != out.LogStartOffset || out.PreferredReadReplica >= 0 ||
		out.ErrorCode != 0 || f.diverging
	p.highWatermark, p.logStart = out.HighWatermark, out.LogStartOffset
	if out.ErrorCode != 0 {
		p.highWatermark = -1 // the next answer without an error differs
	}
	return changed
}

// Fetched returns the partitions that a request reads, with those of its session.
func (s *FetchSessions) Fetched(q *kmsg.FetchRequest) []kmsg.FetchRequestTopic {
	topics := slices.Clone(q.Topics)
	if q.SessionEpoch == initialSessionEpoch || q.SessionEpoch == finalSessionEpoch {
		return topics
	}
	seen := map[topicPartition]bool{}
	for _, p := range requestedParts(q) {
		seen[p.key] = true
	}
	for _, k := range forgotten(q) {
		seen[k] = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	session := s.byID[q.SessionID]
	if session == nil {
		return topics
	}
	for p := session.ring.next; p != &session.ring; p = p.next {
		if seen[p.key] {
			continue
		}
		last := len(topics) - 1
		if last < len(q.Topics) || topics[last].Topic != p.key.Topic || topics[last].TopicID != p.key.TopicID {
			topics = append(topics, kmsg.FetchRequestTopic{Topic: p.key.Topic, TopicID: p.key.TopicID})
			last++
		}
		topics[last].Partitions = append(topics[last].Partitions, kmsg.FetchRequestTopicPartition{Partition: p.key.Partition})
	}
	return topics
}

// Untold puts partitions into the next answer of a session again: the client did not get the last.
func (s *FetchSessions) Untold(session int32, topics []kmsg.FetchResponseTopic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byID[session]
	if e == nil {
		return
	}
	for _, t := range topics {
		for _, p := range t.Partitions {
			if cached := e.partitions[topicPartition{t.Topic, t.TopicID, p.Partition}]; cached != nil {
				cached.highWatermark = -1
			}
		}
	}
}

// create begins a session with a full fetch and returns its id, or noSession if there is no
// room and no other session may be evicted.
func (s *FetchSessions) create(c *fetchContext, found []*fetchPart) int32 {
	now := s.now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.byID) >= s.limit && !s.evict(c.privileged, len(found), now) {
		return noSession
	}
	session := &fetchSession{
		usesIDs: c.usesIDs, privileged: c.privileged, created: now,
		epoch: nextSessionEpoch(initialSessionEpoch), partitions: make(map[topicPartition]*cachedPartition, len(found)),
	}
	session.ring.prev, session.ring.next = &session.ring, &session.ring
	for _, f := range found {
		if session.partitions[f.key] == nil {
			p := &cachedPartition{key: f.key, want: f.want, highWatermark: f.out.HighWatermark, logStart: f.out.LogStartOffset}
			session.partitions[f.key] = p
			session.pushBack(p)
		}
	}
	session.touch(now)
	for session.id == noSession || s.byID[session.id] != nil {
		session.id = rand.Int32N(math.MaxInt32-1) + 1
	}
	s.byID[session.id] = session
	return session.id
}

// evict makes room for a session of size partitions. It removes a stale session, or else the
// least valuable one that is less valuable than the new one (FetchSessionCacheShard.tryEvict).
func (s *FetchSessions) evict(privileged bool, size int, now time.Time) bool {
	var oldest, least *fetchSession
	for _, e := range s.byID {
		if oldest == nil || e.used.Before(oldest.used) {
			oldest = e
		}
		evictable := now.Sub(e.created) > evictAfter || (privileged && !e.privileged)
		if evictable && (least == nil || e.lessValuable(least)) {
			least = e
		}
	}
	switch {
	case oldest == nil:
		return false
	case now.Sub(oldest.used) > evictAfter:
		delete(s.byID, oldest.id)
		return true
	case least == nil || (&fetchSession{privileged: privileged, partitionsAtUsed: size}).lessValuable(least):
		return false
	}
	delete(s.byID, least.id)
	return true
}

// lessValuable is the order of FetchSession.EvictableKey.
func (s *fetchSession) lessValuable(than *fetchSession) bool {
	switch {
	case s.privileged != than.privileged:
		return than.privileged
	case s.partitionsAtUsed != than.partitionsAtUsed:
		return s.partitionsAtUsed < than.partitionsAtUsed
	}
	return s.id < than.id
}
