package recordapi

import (
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/clientlog"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// fetching is one Fetch request in progress.
type fetching struct {
	r       *broker.Request
	q       *kmsg.FetchRequest
	image   *election.Image
	context *fetchContext
	// found are the partitions in the order of the answer: first the readable ones, then
	// those that metadata does not know.
	found    []*fetchPart
	readable int

	replica    int32 // the follower's id; -1 for a consumer
	isolation  replication.Isolation
	onlyLeader bool
	rackAware  bool // the answer may recommend another replica
	maxBytes   int
	minBytes   int
}

// fetchPart is one partition of a Fetch request.
type fetchPart struct {
	key       topicPartition
	want      fetchWant
	id        log.PartitionID
	replica   *replication.Replica
	diverging bool
	aboveEnd  bool // the offset is above what the reader may see
	out       kmsg.FetchResponseTopicPartition
}

// Fetch serves Fetch (1), versions 4-18.
//
// v7 has sessions; v9 fences by leader epoch; v11 may read from any replica, and the answer may
// recommend one in the client's rack (KIP-392); v12 detects divergence; v13 has topic ids; v16
// returns the current leader with NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH. Followers
// replicate by other means: a client that claims to be a replica is answered as one, but moves
// neither high watermarks nor the ISR.
func (s *FetchSessions) Fetch(r *broker.Request, q *kmsg.FetchRequest) (kmsg.Response, error) {
	f := newFetching(r, q)
	var err error
	f.context, err = s.begin(q, requestedParts(q), f.replica >= 0)
	if err != nil {
		return f.respond(noSession, nil, err), nil
	}
	f.resolve()
	bytes, now := f.read()
	if bytes == 0 && f.aboveEnd() {
		broker.Wait(r.Ctx, paceOfEmpty)
	}
	if !now && bytes < f.minBytes && q.MaxWaitMillis > 0 && f.readable > 0 {
		f.wait()
		f.read()
	}
	id, answer, err := s.finish(f.context, f.found)
	return f.respond(id, answer, err), nil
}

func newFetching(r *broker.Request, q *kmsg.FetchRequest) *fetching {
	f := &fetching{r: r, q: q, image: r.Broker.Image(), replica: q.ReplicaID}
	if q.Version >= 15 {
		f.replica = q.ReplicaState.ID
	}
	f.maxBytes = int(q.MaxBytes)
	switch {
	case f.replica >= 0:
		f.isolation, f.onlyLeader = replication.ReadLogEnd, true
	case f.replica == fetched.Moving:
		f.isolation = replication.ReadLogEnd
	case q.IsolationLevel == 1:
		f.isolation = replication.ReadCommitted
	}
	if f.replica < 0 {
		f.maxBytes = min(f.maxBytes, int(r.Broker.Settings.FetchMaxBytes))
		f.onlyLeader = q.Version < 11 && f.replica != fetched.Moving
	}
	f.minBytes = min(int(q.MinBytes), f.maxBytes)
	f.rackAware = f.mayPrefer()
	return f
}

// requestedParts returns the partitions of a request. If one is named twice, the last entry
// counts.
func requestedParts(q *kmsg.FetchRequest) []fetchPart {
	n := 0
	for i := range q.Topics {
		n += len(q.Topics[i].Partitions)
	}
	parts := make([]fetchPart, 0, n)
	var at map[topicPartition]int
	if n > 1 {
		at = make(map[topicPartition]int, n)
	}
	for i := range q.Topics {
		t := &q.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			part := fetchPart{
				key:  topicPartition{t.Topic, t.TopicID, p.Partition},
				want: fetchWant{p.FetchOffset, p.CurrentLeaderEpoch, p.LastFetchedEpoch, p.PartitionMaxBytes},
			}
			if twice, ok := at[part.key]; ok {
				parts[twice] = part
				continue
			}
			if at != nil {
				at[part.key] = len(parts)
			}
			parts = append(parts, part)
		}
	}
	return parts
}

// resolve finds the partitions. Unknown ones are answered after the others, and do not end
// the wait for them (KafkaApis.handleFetchRequest).
func (f *fetching) resolve() {
	f.found = make([]*fetchPart, 0, len(f.context.parts))
	var refused []*fetchPart
	for i := range f.context.parts {
		p := &f.context.parts[i]
		t, err := p.key.topicIn(f.image, f.context.usesIDs)
		if err != nil {
			p.fail(err)
			// The default of Kafka's message is not null.
			p.out.AbortedTransactions = []kmsg.FetchResponseTopicPartitionAbortedTransaction{}
			refused = append(refused, p)
			continue
		}
		p.id = log.PartitionID{Topic: t.ID, Partition: p.key.Partition}
		p.replica = f.r.Broker.Replicas.Replica(p.id)
		f.found = append(f.found, p)
	}
	f.readable = len(f.found)
	f.found = append(f.found, refused...)
}

// fail answers the partition with an error (FetchResponse.partitionResponse).
func (p *fetchPart) fail(err error) {
	p.begin()
	p.out.ErrorCode = broker.ErrorCode(err)
}

func (p *fetchPart) begin() {
	p.diverging, p.aboveEnd = false, false
	p.out = kmsg.NewFetchResponseTopicPartition()
	p.out.Partition = p.key.Partition
	p.out.HighWatermark, p.out.LastStableOffset, p.out.LogStartOffset = -1, -1, -1
	p.out.PreferredReadReplica = noPreferredReplica
	p.out.RecordBatches = []byte{}
}

// request is what the client wants to read of a partition.
func (f *fetching) request(p *fetchPart) replication.ReadRequest {
	return replication.ReadRequest{
		Offset: p.want.offset, MaxBytes: int(p.want.maxBytes), Isolation: f.isolation,
		LeaderEpoch: p.want.leaderEpoch, LastEpoch: p.want.lastEpoch, OnlyLeader: f.onlyLeader,
	}
}

// read reads all partitions in order (ReplicaManager.readFromLog). now is set if the answer
// must not wait for more records.
func (f *fetching) read() (bytes int, now bool) {
	left := f.maxBytes
	for _, p := range f.found[:f.readable] {
		f.readPart(p, left, bytes == 0)
		n := len(p.out.RecordBatches)
		left = max(0, left-n)
		bytes += n
		now = now || p.out.ErrorCode != 0 || p.diverging || p.aboveEnd || p.out.PreferredReadReplica >= 0
	}
	return bytes, now
}

func (f *fetching) readPart(p *fetchPart, maxBytes int, minOne bool) {
	p.begin()
	if err := f.checkReplica(p); err != nil {
		p.fail(err)
		return
	}
	if f.prefer(p) {
		return
	}
	q := f.request(p)
	q.MaxBytes, q.MinOne = min(q.MaxBytes, maxBytes), minOne
	res, err := p.replica.Read(q)
	if err != nil {
		p.fail(f.storageError(err))
		f.warnOfDeletedOffset(p)
		return
	}
	out := &p.out
	out.HighWatermark, out.LastStableOffset, out.LogStartOffset = res.HighWatermark, res.LastStableOffset, res.LogStartOffset
	p.aboveEnd = res.AboveLimit
	if res.Diverging != nil {
		p.diverging = true
		out.DivergingEpoch.Epoch, out.DivergingEpoch.EndOffset = res.Diverging.Epoch, res.Diverging.Offset
		return
	}
	if len(res.Records) > 0 {
		out.RecordBatches = res.Records
	}
	if f.isolation == replication.ReadCommitted {
		out.AbortedTransactions = make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(res.Aborted))
		for i, a := range res.Aborted {
			out.AbortedTransactions[i].ProducerID, out.AbortedTransactions[i].FirstOffset = a.ProducerID, a.FirstOffset
		}
	}
}

// warnOfDeletedOffset warns of a consumer that has failed to read below the log's start. Clients reset their offset in silence.
func (f *fetching) warnOfDeletedOffset(p *fetchPart) {
	isConsumer := f.replica < 0 && f.r.Conn != nil
	if !isConsumer || p.out.ErrorCode != kerr.OffsetOutOfRange.Code || p.want.offset < 0 {
		return
	}
	if start := p.replica.State().LogStartOffset; p.want.offset < start {
		topic := f.image.Topics.ByID(p.id.Topic).Name
		groups.WarnOfDeletedOffset(f.r.Broker.Config.Advise, clientlog.Text(f.r.ClientID), topic, p.id.Partition, p.want.offset, start)
	}
}

// checkReplica makes the checks that replication does not: this broker has a replica, and so
// has a client that claims to be a follower. The leader epoch is checked before the latter
// (Partition.followerReplicaOrThrow).
func (f *fetching) checkReplica(p *fetchPart) error {
	switch {
	case p.replica == nil:
		return replication.ErrNotHosted
	case f.replica < 0:
		return nil
	}
	if _, err := p.replica.Available(f.request(p)); err != nil && !errors.Is(err, replication.ErrOffsetOutOfRange) {
		return err
	}
	reg, b := f.image.Partition(p.id), f.image.Brokers[f.replica]
	switch epoch := f.q.ReplicaState.Epoch; {
	case reg == nil || !slices.Contains(reg.Replicas, f.replica):
		if p.want.leaderEpoch >= 0 {
			return replication.ErrUnknownEpoch
		}
		return replication.ErrNotLeader
	case f.q.Version >= 15 && epoch >= 0 && b != nil && epoch < b.Epoch:
		return replication.ErrNotLeader // a former life of the broker (KIP-903)
	}
	return nil
}

// storageError translates KAFKA_STORAGE_ERROR for clients that do not know it.
func (f *fetching) storageError(err error) error {
	if f.q.Version <= 5 && broker.ErrorCode(err) == kerr.KafkaStorageError.Code {
		return replication.ErrNotLeader
	}
	return err
}

// aboveEnd reports whether some offset is above what the reader may see.
func (f *fetching) aboveEnd() bool {
	return slices.ContainsFunc(f.found[:f.readable], func(p *fetchPart) bool { return p.aboveEnd })
}

// paceOfEmpty delays the empty answers that a consumer above the high watermark gets without
// waiting (case F of DelayedFetch). It asks again at once until the high watermark moves,
// which in virtual time would never happen.
const paceOfEmpty = time.Millisecond

// wait returns when there is enough to read or an error to return, after the client's maximum
// wait, or when the client is gone (DelayedFetch).
func (f *fetching) wait() {
	timer := time.NewTimer(durations.Millis(f.q.MaxWaitMillis))
	defer timer.Stop()
	ended := f.r.Ctx.Done()
	signal := make(chan struct{}, 1)
	for _, p := range f.found[:f.readable] {
		defer p.replica.Watch(signal)()
	}
	for !f.complete() {
		select {
		case <-signal:
		case <-timer.C:
			return
		case <-ended:
			return
		}
	}
}

// complete reports whether the answer need not wait (DelayedFetch.tryComplete).
func (f *fetching) complete() bool {
	bytes := 0
	for _, p := range f.found[:f.readable] {
		n, err := p.replica.Available(f.request(p))
		if err != nil {
			return true
		}
		bytes += n
	}
	return bytes >= f.minBytes
}

// respond makes the answer.
func (f *fetching) respond(session int32, parts []*fetchPart, err error) kmsg.Response {
	resp := f.q.ResponseKind().(*kmsg.FetchResponse)
	resp.ErrorCode, resp.SessionID = broker.ErrorCode(err), session
	resp.Topics = []kmsg.FetchResponseTopic{}
	var leaders broker.LeaderHints
	for _, p := range parts {
		if f.q.Version >= 16 && (p.out.ErrorCode == kerr.NotLeaderForPartition.Code || p.out.ErrorCode == kerr.FencedLeaderEpoch.Code) {
			p.out.CurrentLeader.LeaderID, p.out.CurrentLeader.LeaderEpoch = f.r.Broker.CurrentLeader(p.id, &leaders)
		}
		last := len(resp.Topics) - 1
		if last < 0 || resp.Topics[last].Topic != p.key.Topic || resp.Topics[last].TopicID != p.key.TopicID {
			resp.Topics = append(resp.Topics, kmsg.FetchResponseTopic{Topic: p.key.Topic, TopicID: p.key.TopicID})
			last++
		}
		resp.Topics[last].Partitions = append(resp.Topics[last].Partitions, p.out)
	}
	leaders.Pace(f.r.Ctx)
	for _, b := range leaders.Brokers {
		n := kmsg.FetchResponseBroker{NodeID: b.ID, Rack: broker.Rack(b)}
		n.Host, n.Port = f.r.Endpoint(b)
		resp.Brokers = append(resp.Brokers, n)
	}
	return resp
}
