package conformance_test

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The operations and resources of ACLs.
const (
	toDoAll    = kmsg.ACLOperationAll
	toRead     = kmsg.ACLOperationRead
	toWrite    = kmsg.ACLOperationWrite
	toCreate   = kmsg.ACLOperationCreate
	toDelete   = kmsg.ACLOperationDelete
	toAlter    = kmsg.ACLOperationAlter
	toDescribe = kmsg.ACLOperationDescribe
	ofGroups   = kmsg.ACLResourceTypeGroup
	ofTopics   = kmsg.ACLResourceTypeTopic
	ofTxnIDs   = kmsg.ACLResourceTypeTransactionalId
)

// aclRows is part L of the table.
func aclRows() []row {
	rows := slices.Concat(aclRuleRows(), aclRecordRows(), aclGroupRows(), aclAdminRows(), aclHiddenRows())
	for i := range rows {
		rows[i].secure = true
	}
	return append(rows, row{id: "L01", title: "without an authorizer, ACLs cannot be listed, created or deleted: SECURITY_DISABLED", run: func(e *env) {
		check(e, "listing", code(ask[*kmsg.DescribeACLsResponse](e, e.A, everyACL()).ErrorCode), securityDisabled)
		check(e, "creating", e.createACLs(allowing(toRead, ofTopics, "x"))[0], securityDisabled)
		check(e, "deleting", code(e.deleteACLs(allowing(toRead, ofTopics, "x")).ErrorCode), securityDisabled)
	}})
}

// rights are the codes that alice gets for reading, writing and describing a topic.
type rights struct{ read, write, describe code }

// rightsTo tries what alice may do with a topic.
func (e *env) rightsTo(t topic) (got rights) {
	leader := e.partition(t).leader
	e.asAlice(func() {
		got.read, got.write = e.fetch(leader, read{topic: t}).code, e.produce(leader, writing(t, "x")).code
		got.describe = e.listOffsets(leader, listed{topic: t, time: latest}).code
	})
	return got
}

// aclRuleRows are about which ACLs apply.
func aclRuleRows() []row {
	refused := rights{topicDenied, topicDenied, topicDenied}
	// A rule is what alice may do with the topic "NAME" when there are the ACLs.
	rule := func(id, title string, want rights, acls func(t topic) []acl) row {
		return row{id: id, title: title, run: func(e *env) {
			t := e.topic()
			if acls := acls(t); len(acls) > 0 {
				e.give(acls...)
			}
			check(e, "answers", e.rightsTo(t), want)
		}}
	}
	named := func(a acl, name string) acl {
		a.ResourceName = name
		return a
	}
	return []row{
		rule("L02", "without an ACL for the client a topic is closed: TOPIC_AUTHORIZATION_FAILED", refused, func(topic) []acl { return nil }),
		rule("L03", "who may read may describe, but not write", rights{none, topicDenied, none}, func(t topic) []acl { return []acl{ofTopic(toRead, t)} }),
		rule("L04", "who may write may describe, but not read", rights{topicDenied, none, none}, func(t topic) []acl { return []acl{ofTopic(toWrite, t)} }),
		rule("L05", "who may describe may do no more", rights{topicDenied, topicDenied, none}, func(t topic) []acl { return []acl{ofTopic(toDescribe, t)} }),
		rule("L06", "who may delete or alter may describe", rights{topicDenied, topicDenied, none}, func(t topic) []acl { return []acl{ofTopic(toDelete, t)} }),
		rule("L07", "a prefix opens all topics that begin with it", rights{none, none, none}, func(t topic) []acl {
			return []acl{prefixed(named(ofTopic(toDoAll, t), t.name[:len(t.name)-2]))}
		}),
		rule("L08", "a literal name opens no other topic that begins with it", refused, func(t topic) []acl {
			return []acl{named(ofTopic(toDoAll, t), t.name[:len(t.name)-2])}
		}),
		rule("L09", "what is denied is not allowed, whichever ACL is more precise", rights{topicDenied, none, none}, func(t topic) []acl {
			return []acl{ofTopic(toDoAll, t), denying(prefixed(named(ofTopic(toRead, t), t.name[:len(t.name)-2])))}
		}),
		rule("L10", "denying to describe denies neither reading nor writing", rights{none, none, topicDenied}, func(t topic) []acl {
			return []acl{ofTopic(toDoAll, t), denying(ofTopic(toDescribe, t))}
		}),
		rule("L11", "an ACL for another address or another user changes nothing", refused, func(t topic) []acl {
			elsewhere, other := ofTopic(toDoAll, t), ofTopic(toDoAll, t)
			elsewhere.Host, other.Principal = "127.0.0.9", "User:bob"
			return []acl{elsewhere, other}
		}),
		rule("L12", "an ACL can name an address and all users", rights{none, topicDenied, none}, func(t topic) []acl {
			a := ofTopic(toRead, t)
			a.Principal, a.Host = "User:*", "127.0.0.1"
			return []acl{a}
		}),
		rule("L46", "an ACL can allow or deny a subnet", rights{none, topicDenied, none}, func(t topic) []acl {
			return []acl{fromHost("127.0.0.0/31", ofTopic(toDoAll, t)), fromHost("127.9.9.9/8", denying(ofTopic(toWrite, t)))}
		}),
		rule("L47", "an ACL for another subnet, or for all of IPv6, does not apply to a client of IPv4", refused, func(t topic) []acl {
			return []acl{fromHost("127.0.0.2/31", ofTopic(toDoAll, t)), fromHost("::/0", ofTopic(toDoAll, t))}
		}),
	}
}

// aclRecordRows are about records, and who gets to see a topic.
func aclRecordRows() []row {
	return []row{
		{id: "L13", title: "Produce to two topics, one of them closed: the records of the other are stored", run: func(e *env) {
			open, closed := e.topic(on(e.A)), e.topic(on(e.A))
			e.give(ofTopic(toWrite, open))
			req := writing(open, "a").request()
			req.Topics = append(req.Topics, writing(closed, "b").request().Topics...)
			e.asAlice(func() {
				codes := map[string]code{}
				for _, t := range ask[*kmsg.ProduceResponse](e, e.A, req).Topics {
					codes[t.Topic] = code(t.Partitions[0].ErrorCode)
				}
				check(e, "answer for the open topic", codes[open.name], none)
				check(e, "answer for the closed topic", codes[closed.name], topicDenied)
			})
			e.holds(open, "a")
			e.holds(closed)
		}},
		{id: "L14", title: "Produce with acks=0 to a closed topic closes the connection", run: func(e *env) {
			t := e.topic(on(e.A))
			e.asAlice(func() {
				conn := e.conn(e.A)
				w := writing(t, "a")
				w.acks = acksNone
				if err := conn.Send(w.request()); err != nil {
					e.fatalf("sending: %v", err)
				}
				e.closed("after the refusal", conn)
			})
			e.holds(t)
		}},
		{id: "L15", title: "a fetch session sees that a topic was closed meanwhile", run: func(e *env) {
			t := e.topic(on(e.A))
			e.give(ofTopic(toRead, t))
			e.put(t, "a")
			q := read{topic: t}.request()
			q.SessionEpoch = 0
			e.asAlice(func() {
				resp := ask[*kmsg.FetchResponse](e, e.A, q)
				check(e, "first response", e.fetched(resp).code, none)
				q.SessionID, q.SessionEpoch, q.Topics = resp.SessionID, 1, nil
			})
			e.take(ofTopic(toRead, t))
			e.asAlice(func() { check(e, "next answer", e.fetched(ask[*kmsg.FetchResponse](e, e.A, q)).code, topicDenied) })
		}},
		{id: "L16", title: "Metadata of all topics leaves closed ones out; asked by name they are refused, known or not", run: func(e *env) {
			open, closed := e.topic(), e.topic()
			e.give(ofTopic(toDescribe, open))
			e.asAlice(func() {
				all := request(kmsg.NewPtrMetadataRequest(), 12)
				names := map[string]bool{}
				for _, t := range ask[*kmsg.MetadataResponse](e, e.A, all).Topics {
					names[*t.Topic] = true
				}
				check(e, "is the open topic there", names[open.name], true)
				check(e, "is the closed topic there", names[closed.name], false)
				check(e, "answer for the closed topic", e.metadataCreating(closed, false), topicDenied)
				check(e, "answer for an unknown one", e.metadataCreating(topic{name: e.freshName()}, true), topicDenied)
			})
		}},
		{id: "L17", title: "Metadata creates an unknown topic only for who may create it", run: func(e *env) {
			t := topic{name: e.freshName()}
			e.give(ofTopic(toDescribe, t))
			e.asAlice(func() { check(e, "without the right", e.metadataCreating(t, true), topicDenied) })
			check(e, "is it unknown", e.metadataCreating(t, false), unknownTopicOrPartition)
			e.give(ofTopic(toCreate, t))
			e.asAlice(func() { check(e, "with the right", e.metadataCreating(t, true), unknownTopicOrPartition) })
			e.waitTopic(t.name)
		}},
		{id: "L18", title: "who may write to any topic gets a producer id", run: func(e *env) {
			e.give(ofTopic(toWrite, topic{name: e.freshName()}))
			e.asAlice(func() { e.initProducerID(e.A) })
		}},
		{id: "L19", title: "DeleteRecords needs the right to delete", run: func(e *env) {
			t := e.topic(on(e.A))
			e.put(t, "a", "b")
			e.give(ofTopic(toWrite, t))
			e.asAlice(func() { check(e, "without it", e.deleteRecords(e.A, t, 1, 30*time.Second).code, topicDenied) })
			e.holds(t, "a", "b")
			e.give(ofTopic(toDelete, t))
			e.asAlice(func() { check(e, "with it", e.deleteRecords(e.A, t, 1, 30*time.Second).code, none) })
		}},
	}
}
