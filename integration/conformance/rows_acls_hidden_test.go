package conformance_test

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// aclHiddenRows are about what a request reaches without naming it: sessions, pages, and all topics.
func aclHiddenRows() []row {
	return append(aclSessionRows(), []row{
		{id: "L42", title: "a fetch with a replica id is refused to a client that may only read", run: func(e *env) {
			t := e.topic(on(e.A, e.B))
			e.give(ofTopic(toRead, t))
			q := read{topic: t}.request()
			q.ReplicaID = e.B
			e.asAlice(func() { check(e, "response", e.fetched(ask[*kmsg.FetchResponse](e, e.A, q)).code, topicDenied) })
		}},
		{id: "L43", title: "the pages of DescribeTopicPartitions skip closed topics, and their cursors too; named ones are refused on each page", run: func(e *env) {
			name := e.freshName()
			a, b, c := e.topicCalled(name+"a"), e.topicCalled(name+"b"), e.topicCalled(name+"c")
			e.give(ofTopic(toDescribe, a), ofTopic(toDescribe, c))
			results := map[code]string{none: "described", topicDenied: "denied"}
			page := func(from topic, topics ...topic) (said string) {
				req := request(kmsg.NewPtrDescribeTopicPartitionsRequest(), 0)
				req.ResponsePartitionLimit, req.Cursor = 1, &kmsg.DescribeTopicPartitionsRequestCursor{Topic: from.name}
				for _, t := range topics {
					req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: t.name})
				}
				e.asAlice(func() {
					resp := ask[*kmsg.DescribeTopicPartitionsResponse](e, e.A, req)
					for _, t := range resp.Topics {
						said += fmt.Sprintf("%s %s, ", (*t.Topic)[len(name):], cmp.Or(results[code(t.ErrorCode)], fmt.Sprint(code(t.ErrorCode))))
					}
					if next := resp.NextCursor; next != nil && len(next.Topic) > len(name) {
						said += "next " + next.Topic[len(name):]
					}
				})
				return said
			}
			check(e, "all topics", page(a), "a described, next c")
			check(e, "named topics", page(a, a, b, c), "a described, b denied, next c")
			check(e, "from the closed topic on", page(b, a, b, c), "c described, b denied, ")
			check(e, "after the closed topic", page(c, a, b, c), "c described, ")
		}},
		{id: "L44", title: "all offsets of a group leave out a closed topic, also if a transaction is changing its offset", run: func(e *env) {
			t, g, p := e.topic(), e.group(), e.txnProducer()
			check(e, "committing", e.commitOffset(g, t, simple(1)), none)
			check(e, "adding the group", p.addOffsets(g), none)
			check(e, "committing in the transaction", p.commitOffset(g, t, simple(2)), none)
			e.give(allowing(toDescribe, ofGroups, g.name))
			req := offsetQuery{stable: true}.request(g, t)
			req.Topics = nil
			e.asAlice(func() { check(e, "topics", len(ask[*kmsg.OffsetFetchResponse](e, g.coordinator, req).Topics), 0) })
			p.abort()
		}},
		{id: "L45", title: "Metadata for the id of a closed topic does not tell its name", run: func(e *env) {
			t := e.topic()
			req := request(kmsg.NewPtrMetadataRequest(), 12)
			req.Topics = []kmsg.MetadataRequestTopic{{TopicID: t.id}}
			e.asAlice(func() {
				got := ask[*kmsg.MetadataResponse](e, e.A, req).Topics[0]
				check(e, "response", code(got.ErrorCode), topicDenied)
				check(e, "is the name hidden", got.Topic == nil, true)
			})
		}},
	}...)
}

// aclSessionRows are about share sessions.
func aclSessionRows() []row {
	member := func(e *env) (*sharer, topic) {
		s, t := e.shared()
		e.give(allowing(toRead, ofGroups, s.group.name))
		e.asAlice(func() { s.to(e.A) })
		return s, t
	}
	// refused checks that a fetch is denied its partition, and which error its acknowledgements get.
	refused := func(s *sharer, what string, f shareFetch, ofAcks code) {
		got := s.fetchAs(s.e.A, f, s.session.epoch)
		s.session.epoch++
		check(s.e, what+": the response", got.top, none)
		check(s.e, what+": the partition", got.code, topicDenied)
		check(s.e, what+": the acknowledgements", got.ack, ofAcks)
		check(s.e, what+": the records", got.String(), "")
	}
	return []row{
		{id: "L40", title: "a share session gets no records of a topic that was closed meanwhile, and cannot acknowledge any", apis: shareAPIs(), run: func(e *env) {
			s, t := member(e)
			e.give(ofTopic(toRead, t))
			e.put(t, "a")
			s.gets(e.A, shareFetch{topic: t}, "0-0 x1")
			e.take(ofTopic(toRead, t))
			e.put(t, "b")
			refused(s, "the next fetch", shareFetch{none: true}, none)
			refused(s, "a fetch that acknowledges", shareFetch{topic: t, acks: []acked{acking(ackAccept, 0, 0)}}, topicDenied)
			check(e, "ShareAcknowledge", s.acks(e.A, t, acking(ackAccept, 0, 0)), topicDenied)
			e.give(ofTopic(toRead, t))
			s.acknowledges(e.A, t, acking(ackAccept, 0, 0))
			s.gets(e.A, shareFetch{topic: t}, "1-1 x1")
		}},
		{id: "L41", title: "a share session gets the records of a topic that was opened meanwhile", apis: shareAPIs(), run: func(e *env) {
			s, t := member(e)
			e.put(t, "a")
			refused(s, "the first fetch", shareFetch{topic: t}, none)
			e.give(ofTopic(toRead, t))
			s.gets(e.A, shareFetch{topic: t}, "0-0 x1")
		}},
	}
}
