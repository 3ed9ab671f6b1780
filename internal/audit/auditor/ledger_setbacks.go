package auditor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file keeps what brokers have seen of clients beside their records, and explains with it the records that no
// broker has received.

const (
	// setbacksKept is how many different setbacks the ledger remembers.
	setbacksKept = 256
	// setbacksShown is how many of them a finding shows for one record, beside the outages.
	setbacksShown = 3
	// seenShown is the number of lines in [audit.Finding.Seen] from which on further records add none.
	seenShown = 8
	// expiryNotesKept is the number of notes from which on records that expire on arrival get no further one.
	expiryNotesKept = 32
)

// setback is an [advice.Setback] that has happened. Only its last three fields change, which no report reads.
type setback struct {
	advice.Setback
	// first and at are the first and the latest time.
	first, at time.Time
	// manyBrokers is set if other brokers than the latest one have done the same.
	manyBrokers bool
	// stranger is set if its client had never been admitted, so that nobody knows which topics it wanted.
	stranger bool
	// unknownTopics are those that the broker has not found in the request with acks=0 that arrived at refusedAt.
	unknownTopics []string
	refusedAt     time.Time
	// recreatedTopic is the result of [Ledger.recreatedTopicBehind].
	recreatedTopic string
}

// clientEvidence is what is known of all clients when a report is made.
type clientEvidence struct {
	setbacks    []*setback
	outages     []outage
	onlyLibrary string          // see [Ledger.onlyLibrary]
	connected   map[string]bool // see [Ledger.connected]
}

// clientEvidence copies what a report needs. The caller holds mu.
func (l *Ledger) clientEvidence() clientEvidence {
	hasReachedAddress := func(s *setback) bool { return s.Kind == advice.OtherAddress && l.libraries[s.ClientID].hasProduced }
	return clientEvidence{slices.DeleteFunc(slices.Clone(l.setbacks), hasReachedAddress), slices.Clone(l.outages), l.onlyLibrary(), l.connected()}
}

func (s *setback) String() string { return fmt.Sprintf("broker %d %s", s.Broker, s.What) }

// Saw records a setback of a client. If it ends a request, it must be called before [Ledger.Answer].
// It is for minikafka's own packages.
func (l *Ledger) Saw(s advice.Setback) {
	l.update(func(l *Ledger) { l.addSetback(s) })
}

func (l *Ledger) addSetback(seen advice.Setback) {
	if seen.Kind == advice.Expired {
		if len(l.settled.Limits) < expiryNotesKept {
			noteOn(l.settled.Report, seen.Topic, seen.What)
			l.settled.Basis.Expired[seen.Topic] = true
		}
		return
	}
	if seen.Kind == advice.Invalid {
		for _, calls := range l.calls[seen.Topic] {
			calls.NoteInvalid(seen.What)
		}
		return
	}
	s := &setback{Setback: seen, first: l.now, at: l.now, stranger: !l.libraries[seen.ClientID].admitted}
	conn := l.conns[connectionKey{s.Broker, s.Address}]
	if s.Kind == advice.Closed && (conn == nil || conn.client == nil) {
		return // It has never carried records.
	}
	if s.Kind == advice.Failed || s.Kind == advice.Throttled {
		conn = l.connection(&Exchange{Broker: s.Broker, Address: s.Address, ClientID: s.ClientID})
	}
	if conn != nil && s.Topic == "" && !s.Kind.IsHint() {
		conn.setback = s
	}
	l.keepSetback(s)
}

// keepSetback remembers a setback in place of the last one of its kind, client and topic.
func (l *Ledger) keepSetback(s *setback) {
	i := slices.IndexFunc(l.setbacks, func(old *setback) bool {
		return old.Kind == s.Kind && old.ClientID == s.ClientID && old.Topic == s.Topic
	})
	if i >= 0 {
		if old := l.setbacks[i]; old.What == s.What {
			s.first = old.first
			s.manyBrokers = old.manyBrokers || old.Broker != s.Broker
		}
		l.setbacks = slices.Delete(l.setbacks, i, i+1)
	}
	l.setbacks = append(l.setbacks, s)
	if len(l.setbacks) > setbacksKept {
		// Hints go first, because one outage can leave hundreds of topics without a leader.
		oldest := max(0, slices.IndexFunc(l.setbacks, func(old *setback) bool { return old.Kind.IsHint() }))
		l.setbacks = slices.Delete(l.setbacks, oldest, oldest+1)
	}
}

// askedForMetadata notes the library of a client, and the topics that it is not given.
func (l *Ledger) askedForMetadata(x *Exchange, q *kmsg.MetadataRequest) {
	l.recognise(x.ClientID, q)
	resp, _ := x.Response.(*kmsg.MetadataResponse)
	if resp == nil {
		return
	}
	for _, t := range resp.Topics {
		switch {
		case t.Topic == nil:
		case t.ErrorCode == kerr.UnknownTopicOrPartition.Code:
			l.addSetback(advice.Setback{
				Kind: advice.NoTopic, Broker: x.Broker, ClientID: x.ClientID, Topic: *t.Topic, What: "said that the topic does not exist",
				Remedy: "If the client gives up on an unknown topic, create the topic before the first send, or let it retry for longer.",
			})
		case t.ErrorCode == kerr.TopicAuthorizationFailed.Code:
			l.addSetback(advice.Setback{
				Kind: advice.Refused, Broker: x.Broker, ClientID: x.ClientID, Topic: *t.Topic, Remedy: againstErrors[t.ErrorCode],
				What: "refused the topic's metadata with " + errorName(t.ErrorCode),
			})
		}
	}
}

// setbackAt returns what has happened to the connection of a request that arrived at some time, or nil. A broker
// reads the next request of a throttled client just after the pause.
func (c *connection) setbackAt(arrived time.Time) *setback {
	s := c.setback
	if s != nil && s.Kind == advice.Throttled && arrived.After(s.at.Add(s.Lasts+unreadFor)) {
		return nil
	}
	return s
}

// concerns reports whether the setback can have kept the records of a producer from a topic. The producer is nil if no
// broker has seen it.
func (s *setback) concerns(topic string, producer *audit.Producer) bool {
	own := producer != nil && producer.ClientID == s.ClientID
	switch {
	case s.Topic != "" && s.Topic != topic:
		return false
	case s.Kind == advice.Refused:
		return own || producer == nil || s.stranger
	case s.Kind.IsHint():
		return own || producer == nil || seeds(producer)
	case s.Kind == advice.Closed:
		return own && !producer.Idempotent // An idempotent producer has retries.
	}
	return own
}

// badNews returns the latest setback of each kind that concerns a producer, as far as they were between
// start and end. The newest comes first.
func (e *evidence) badNews(start, end time.Time, producer *audit.Producer) (news []*setback) {
	isInTime := func(s *setback) bool { return !s.at.Before(start) && !s.first.After(end) }
	for _, s := range slices.Backward(e.setbacks) {
		isKnown := slices.ContainsFunc(news, func(newer *setback) bool { return newer.Kind == s.Kind })
		if isInTime(s) && s.concerns(e.name, producer) && !isKnown {
			news = append(news, s)
		}
	}
	return news
}

// line is such as `At 0.6s, broker 0 said that orders/0 has no leader (client "shop")`. Its times count from start.
func (s *setback) line(start time.Time) string {
	first := fmt.Sprintf("%.1fs", s.first.Sub(start).Seconds())
	last := fmt.Sprintf("%.1fs", s.at.Sub(start).Seconds())
	var when string
	switch {
	case first == last:
		when = "At " + last
	case s.manyBrokers:
		when = fmt.Sprintf("Between %s and %s", first, last)
	default:
		when = fmt.Sprintf("At %s and again at %s", first, last)
	}
	what := s.String()
	if s.manyBrokers {
		what = "several brokers " + s.What
	}
	return when + ", " + what + basis.PartIf(s.ClientID != "", fmt.Sprintf(" (client %.40q)", s.ClientID))
}

// latestProducer returns the producer that has last sent records to the topic, or nil if none has since start.
func (e *evidence) latestProducer(start time.Time) (producer *audit.Producer) {
	for _, p := range lists.ByKey(e.partitions) {
		if !p.usedAt.Before(start) {
			producer = p.lastProducer
			start = p.usedAt
		}
	}
	return producer
}

// hasOpenTransaction reports whether acknowledged records hold back the last stable offset of a partition.
func (e *evidence) hasOpenTransaction() bool {
	for _, p := range e.partitions {
		if len(p.uncommitted) == 0 && len(p.maybeCommitted) == 0 {
			continue
		}
		stable, isKnown := e.stable(p)
		if isKnown && cmp.Or(rangeWith(p.uncommitted, stable), rangeWith(p.maybeCommitted, stable)) != nil {
			return true
		}
	}
	return false
}

// unsent describes records that were meant to arrive between start and end, and that no other finding explains. It states
// only what the brokers have seen, so the finding has no time. Expect and Sent both use it.
func (e *evidence) unsent(start, end time.Time, outages []outage) *audit.Finding {
	producer := e.latestProducer(start)
	news := e.badNews(start, end, producer)
	down := asSetbacks(outages, start, end)
	refusal := slices.IndexFunc(news, func(s *setback) bool { return s.Kind == advice.Refused })
	f := &audit.Finding{Partition: -1}
	fix := advice.Join(acksAll.If(asksForNoAcks(producer)), advice.Unsent, againstSetbacks(news), againstSetbacks(down))
	fix = advice.Join(threeReplicas.If(e.hasLostOnlyReplica(outages, start, end)), fix)
	switch n := len(e.attempts); {
	case refusal >= 0:
		f.Cause = "the records could not be sent: " + news[refusal].String()
		f.ClientRefused = true
		fix = advice.Do(news[refusal].Remedy)
		news = slices.Delete(news, refusal, refusal+1)
	case len(e.partitions) == 0:
		f.Cause = "the records never reached a broker, and the topic does not exist"
		fix = advice.Join(fix, advice.Do("If the topic is not created automatically, create it first."))
		news = slices.DeleteFunc(news, func(s *setback) bool { return s.Kind == advice.NoTopic })
	case n > 0 && e.attempts[n-1].uncommitted:
		f.Cause = e.attempts[n-1].whyUncommitted()
		fix = sendAgain
	case e.hasOpenTransaction():
		f.Cause = "a transaction is still open, and may have the records"
		fix = advice.Join(fix, advice.Do("If that transaction has the records, commit it."))
	case asksForNoAcks(producer):
		f.Cause = "the records never reached a broker" + notTold
	default:
		f.Cause = "the records never reached a broker"
	}
	shown := slices.Concat(news[:min(len(news), setbacksShown)], down)
	slices.SortStableFunc(shown, func(a, b *setback) int { return b.at.Compare(a.at) })
	for _, s := range shown {
		f.Seen = append(f.Seen, s.line(e.report.From))
	}
	setRemedyIn(f, e.libraryOf(producer), fix)
	if asksForNoAcks(producer) {
		f.Producer = producer
	}
	return f
}

// hasLostOnlyReplica reports whether the only replica of a partition was down at some time between start and end.
func (e *evidence) hasLostOnlyReplica(outages []outage, start, end time.Time) bool {
	for _, p := range e.partitions {
		hits := func(o outage) bool { return o.Broker == p.leader.Broker && o.beganBetween(start, end) }
		if p.settings.Replicas == 1 && slices.ContainsFunc(outages, hits) {
			return true
		}
	}
	return false
}

// againstSetbacks returns what prevents the setbacks, and asks for the safe config if retries can outlast one of them.
func againstSetbacks(news []*setback) (fix advice.Remedy) {
	for _, s := range news {
		fix = advice.Join(fix, advice.Do(s.Remedy), advice.ShowConfig.If(s.Kind != advice.OtherAddress))
	}
	return fix
}

// whyUncommitted returns the cause of missing records if the last attempt is in a transaction that does not count as committed.
func (a *resolvedAttempt) whyUncommitted() string {
	if a.unstable {
		return "the last commit got no final response, and a transaction is still open"
	}
	return "the last transaction was not committed"
}

// libraryOf returns the library of a producer. Without a producer, that is the only library that brokers have seen, if there is one.
func (e *evidence) libraryOf(producer *audit.Producer) string {
	if producer == nil {
		return e.onlyLibrary
	}
	return producer.Library
}
