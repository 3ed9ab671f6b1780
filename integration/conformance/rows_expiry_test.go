package conformance_test

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// expiryRows are about what remains of groups after idle times, and after requests that failed.
func expiryRows() []row {
	return append(refusedSuccessorRows(), []row{
		{id: "S60", title: "a share group without members does not expire, and continues where it was", cleaning: true, apis: shareAPIs(), run: func(e *env) {
			s, t := e.shared()
			e.put(t, "a")
			s.gets(e.A, shareFetch{topic: t}, "0-0 x1")
			s.acknowledges(e.A, t, acking(ackAccept, 0, 0))
			s.leave()
			s.disconnect()
			e.put(t, "b")
			e.waitExpiry(s.group)
			check(e, "state", e.describeSharers(s.group).GroupState, "Empty")
			e.sharer(s.group, t).waitPartitions(t, 1).gets(e.A, shareFetch{topic: t}, "1-1 x1")
		}},
		{id: "S61", title: "DeleteGroups fails without the share coordinator; the group stays, and begins anew", during: noShareCoordinator, apis: shareAPIs(), run: func(e *env) {
			e.next("only C has the state of share groups")
			s, t := e.shared()
			e.put(t, "a")
			s.gets(e.A, shareFetch{topic: t}, "0-0 x1")
			s.acknowledges(e.A, t, acking(ackAccept, 0, 0))
			s.leave()
			s.disconnect()
			e.next("C is shut down")
			req := request(kmsg.NewPtrDeleteGroupsRequest(), 2)
			req.Groups = []string{s.group.name}
			got := answer[*kmsg.DeleteGroupsResponse](e, e.send(e.conn(s.group.coordinator), req)).Groups[0]
			check(e, "DeleteGroups", code(got.ErrorCode), coordinatorNotAvailable)
			e.next("C is back")
			check(e, "state", e.describeSharers(s.group).GroupState, "Empty")
			e.sharer(s.group, t).waitPartitions(t, 1).gets(e.A, shareFetch{topic: t}, "0-0 x1")
		}},
		{id: "G60", title: "a topic that is created again has no committed offsets", apis: []kmsg.Key{kmsg.OffsetCommit, kmsg.OffsetFetch}, run: func(e *env) {
			g, t := e.group(), e.topic()
			for range 3 {
				check(e, "OffsetCommit", e.commitOffset(g, t, simple(7)), none)
				check(e, "deleting the topic", e.deleteTopic(t), none)
				t = e.topicCalled(t.name)
				e.wait("the coordinator to know the new topic", func() error {
					req := request(kmsg.NewPtrMetadataRequest(), 12)
					req.Topics = []kmsg.MetadataRequestTopic{{TopicID: t.id}}
					return is("response", code(ask[*kmsg.MetadataResponse](e, g.coordinator, req).Topics[0].ErrorCode), none)
				})
				e.hasOffset(g, t, -1)
			}
		}},
	}...)
}

// waitExpiry waits until the coordinator of a group has looked for expired groups: an empty one beside it is gone.
func (e *env) waitExpiry(beside group) {
	c := e.consumer(e.groupOn(offsetsPartition(beside.name, offsetsPartitions)), e.topic())
	c.beat()
	check(e, "leaving", c.in(-1), none)
	e.wait("an empty consumer group to expire", func() error {
		return is("the group", fmt.Sprint(e.listedGroup(c.group, nil, nil)), "[]")
	})
}

// refusedSuccessorRows are about static members that have left for a while.
func refusedSuccessorRows() []row {
	const (
		leftForAWhile            = -2
		invalidRegularExpression = code(128)
	)
	// With an offset, a group outlives its members.
	shortSessions := func(e *env, kind string) (group, topic) {
		g := e.shareGroup([2]string{kind + ".heartbeat.interval.ms", "100"}, [2]string{kind + ".session.timeout.ms", "4000"})
		t := e.topic()
		check(e, "OffsetCommit", e.commitOffset(g, t, simple(0)), none)
		return g, t
	}
	joinAndLeave := func(e *env, heartbeatIn func(epoch int32) code) {
		e.wait("the member to leave before its session ends", func() error {
			check(e, "joining", heartbeatIn(0), none)
			return is("response", heartbeatIn(leftForAWhile), none)
		})
	}
	waitEmpty := func(e *env, g group) {
		e.waitSession("the member's session to end", func() error {
			return is("is the group empty", e.listedGroup(g, []string{"Empty"}, nil) != nil, true)
		})
	}
	return []row{
		{id: "G61", title: "the session of a static member ends though its successor was refused", cleaning: true, apis: []kmsg.Key{kmsg.ConsumerGroupHeartbeat}, run: func(e *env) {
			g, t := shortSessions(e, "consumer")
			old, next := e.consumer(g, t), e.consumer(g)
			old.instance, next.instance, next.regex = "i", "i", "("
			joinAndLeave(e, old.in)
			check(e, "the successor", next.in(0), invalidRegularExpression)
			waitEmpty(e, g)
		}},
		{id: "K30", title: "the session of a static member ends though its successor was refused", cleaning: true, apis: []kmsg.Key{kmsg.StreamsGroupHeartbeat}, run: func(e *env) {
			g, t := shortSessions(e, "streams")
			old, next := e.application(g, t), e.application(g, e.topic())
			old.instance, next.instance = "i", "i"
			joinAndLeave(e, old.in)
			check(e, "the successor, with another topology", next.in(0), invalidRequest)
			waitEmpty(e, g)
		}},
	}
}
