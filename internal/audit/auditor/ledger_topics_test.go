package auditor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// topicStory is a ledger whose topic "orders" comes and goes.
type topicStory struct {
	*fakeCluster
	name string
	id   log.TopicID // the newest
}

func newTopicStory() *topicStory {
	return &topicStory{fakeCluster: &fakeCluster{Ledger: NewLedger()}, name: "orders"}
}

// do stages some steps. Those that are not about the topic itself are Produce requests.
func (s *topicStory) do(steps string) {
	first := log.TopicID{1}
	for step := range strings.FieldsSeq(steps) {
		switch step {
		case "proxy":
			s.Outside = true
		case "create", "create-internal":
			s.id[0]++
			s.Lead(Leadership{Topic: s.name, ID: log.PartitionID{Topic: s.id}, Internal: step == "create-internal"})
		case "elect":
			s.Lead(Leadership{Topic: s.name, ID: log.PartitionID{Topic: s.id}, Broker: 1, Epoch: 1})
		case "grow-first":
			s.Lead(Leadership{Topic: s.name, ID: log.PartitionID{Topic: first, Partition: 1}})
		case "delete":
			s.ForgetTopic(s.id)
		case "close-first":
			s.closeTopic(first)
		case "ask-delete", "forge-delete", "deny-delete":
			answer := kmsg.DeleteTopicsResponseTopic{Topic: &s.name}
			if step == "deny-delete" {
				answer.ErrorCode = kerr.TopicAuthorizationFailed.Code
			}
			resp := &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{answer}}
			s.Answer(&Exchange{Request: &kmsg.DeleteTopicsRequest{}, Response: resp, Forged: step == "forge-delete"})
		default:
			s.send(step)
		}
	}
}

// send stages a request that names the topic or its first id. It has the record "a", or the one after a colon.
func (s *topicStory) send(step string) {
	step, value, _ := strings.Cut(step, ":")
	batch := s.batch(sentBatch{}, cmp.Or(value, "a"))
	sent := kmsg.ProduceRequestTopic{Topic: s.name, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Raw}}}
	answer := kmsg.ProduceResponseTopicPartition{ErrorCode: kerr.UnknownTopicOrPartition.Code}
	q := &kmsg.ProduceRequest{Version: 12, Acks: -1}
	x := &Exchange{ClientID: "shop", Request: q}
	switch step {
	case "refuse-other":
		sent.Topic = "payments"
	case "refuse-internal":
		sent.Topic = "__consumer_offsets"
	case "refuse-nameless":
		sent.Topic = ""
	case "acks=0-id":
		q.Acks = 0
		sent.Topic = ""
		sent.TopicID = log.TopicID{1}
	case "garbage":
		sent.Partitions[0].Records = []byte("no batch")
		answer.ErrorCode = kerr.InvalidRecord.Code
	case "too-large":
		sent.Partitions[0].Records = []byte("no batch")
		answer.ErrorCode = kerr.MessageTooLarge.Code
	case "time-out":
		x.Appends = []Append{{Topic: s.name, ID: log.PartitionID{Topic: s.id}, Batch: batch}}
		answer.ErrorCode = kerr.RequestTimedOut.Code
	case "stop-first":
		x.Appends = []Append{{Topic: s.name, ID: log.PartitionID{Topic: log.TopicID{1}}, Batch: batch, First: -1, Last: -1}}
		answer.ErrorCode = kerr.InvalidRecord.Code
	case "not-leader":
		answer.ErrorCode = kerr.NotLeaderForPartition.Code
	case "refuse-id":
		sent.Topic = ""
		sent.TopicID = log.TopicID{1}
		answer.ErrorCode = kerr.UnknownTopicID.Code
	case "refuse-partition":
		sent.Partitions[0].Partition = 7
		answer.Partition = 7
	case "acks=0":
		q.Acks = 0
	case "version-2":
		q.Version = 2
		sent.Partitions[0].Records = []byte("a message set")
	case "store":
		x.Appends = []Append{{Topic: s.name, ID: log.PartitionID{Topic: s.id}, Batch: batch}}
		answer.ErrorCode = 0
	}
	q.Topics = append(q.Topics, sent)
	if q.Acks != 0 && q.Version > 2 {
		x.Response = &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{
			{Topic: sent.Topic, TopicID: sent.TopicID, Partitions: []kmsg.ProduceResponseTopicPartition{answer}},
		}}
	}
	s.Answer(x)
}

func TestRefusalsThatNoRetryHelps(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]struct{ found, remedy string }{
		"acks=0":                         {"lost a", existingTopic.In("")},
		"refuse refuse":                  {"abandoned a", existingTopic.In("")},
		"refuse-id":                      {"abandoned a", existingTopic.In("")},
		"create refuse-partition":        {"abandoned a", existingTopic.In("")},
		"create delete refuse":           {"abandoned a", existingTopic.In("")},
		"refuse create":                  {"abandoned a", keepTrying.In("")},
		"create delete create refuse-id": {"abandoned a", "Create a new producer"},
		"create version-2":               {"abandoned 1", "Upgrade the client"},
		"acks=0 create store":            {"lost a", existingTopic.In("")},
		"refuse refuse create store":     {},
		"create delete refuse close-first create store":      {},
		"create delete refuse not-leader create store":       {},
		"create refuse delete create store":                  {},
		"create not-leader store delete refuse create store": {},
		"refuse-id create store":                             {},
		"create delete refuse create store":                  {},
		"create delete refuse-id create store":               {},
		"create delete create refuse-id store":               {},
	} {
		s := newTopicStory()
		s.do(steps)
		r := s.Report(s)
		if named(r) != want.found || len(r.Limits) > 0 || (want.found != "" && !strings.HasPrefix(r.Findings[0].Remedy, want.remedy)) {
			t.Errorf("%s: want %q, got:\n%v", steps, want, r)
		}
	}
}

// A record belongs to the topic that has stored it, or else to the one in which its retry can succeed.
func TestTopicOfARecord(t *testing.T) {
	t.Parallel()
	for _, row := range []situation{
		{"a topic gets another partition", "create refuse-id grow-first", "abandoned a", longRetries.In("")},
		{"a paused broker reports a deleted topic", "create delete create grow-first refuse store", "", ""},
		{"it reports one that is forgotten", "create delete close-first create grow-first refuse store", "", ""},
		{"a request names no topic", "refuse-nameless refuse", "abandoned a; abandoned a", ""},
		{"a request names an internal topic", "refuse-internal", "", ""},
		{"a request has the id of an internal topic", "create-internal refuse-id", "", ""},
		{"only one of two topics is created", "refuse refuse-other create store", "abandoned a", existingTopic.In("")},
		{"a retry has succeeded in the deleted topic", "create not-leader:b store:b delete refuse create store", "", ""},
		{"the deleted topic has stored a failed request", "create time-out:b delete refuse create elect", "abandoned a; unknown-stored b", ""},
		{"an earlier topic of the name is forgotten", "create delete create stop-first:b close-first refuse store", "abandoned b", ""},
		{"a forgotten topic gets a request", "create delete close-first stop-first", "?late requests to orders", ""},
		{"a producer without acks keeps the old id", "create delete create acks=0-id", "lost a", "deleted and created again"},
		{"a new client sends no batch", "create garbage", "abandoned 1", "refused with INVALID_RECORD"},
		{"a batch is too large to be decoded", "create too-large", "abandoned 1", "Send smaller records"},
		{"a client of a proxy deletes the topic", "proxy create ask-delete refuse", "abandoned a", existingTopic.In("")},
		{"it may not delete the topic", "proxy create deny-delete refuse", "abandoned a", longRetries.In("")},
		{"a fault only pretends to delete it", "proxy create forge-delete refuse", "abandoned a", longRetries.In("")},
		{"a late response to a deletion follows the next topic", "create delete create ask-delete refuse", "abandoned a", longRetries.In("")},
	} {
		s := newTopicStory()
		s.do(row.steps)
		if found, says := summarize(s.Report(s)); found != row.found || !strings.Contains(says, row.says) {
			t.Errorf("%s: found %q with %q, want %q with %q", row.name, found, says, row.found, row.says)
		}
	}
}

func TestDestinationOfABatch(t *testing.T) {
	t.Parallel()
	deleted, created, unseen := log.PartitionID{Topic: log.TopicID{1}}, log.PartitionID{Topic: log.TopicID{2}}, log.PartitionID{Topic: log.TopicID{3}}
	for _, row := range []struct {
		name, steps string
		outcome     Append
		want        log.PartitionID
		exists      bool
	}{
		{"an error follows the append", "", Append{Topic: "orders", ID: deleted, Refused: true}, deleted, true},
		{"a stopping broker may have stored it", "", Append{Topic: "orders", ID: deleted, First: -1}, deleted, true},
		{"a deleted topic refuses it", "", Append{Topic: "orders", ID: deleted, First: -1, Refused: true}, created, true},
		{"a proxy knows only the name", "proxy", Append{Topic: "orders", First: -1}, created, true},
		{"a proxy knows only the id", "proxy", Append{ID: unseen, First: -1}, unseen, false},
		{"a forgotten topic refuses it", "close-first", Append{ID: deleted, First: -1, Refused: true}, deleted, false},
	} {
		s := newTopicStory()
		s.do("create delete create " + row.steps)
		if p := s.destination(&row.outcome, basis.NoResponse); p == nil || p.id != row.want || p.unknown == row.exists {
			t.Errorf("%s: the partition is %+v, want %v", row.name, p, row.want)
		}
	}
}

// Each topic is created because a client asks for it, and has a name of its own.
func TestDeletedTopicsLeaveNoNames(t *testing.T) {
	t.Parallel()
	s := newTopicStory()
	s.bounds.deleted = 2
	for i := range closedKept {
		s.closedIDs[inventedID(fmt.Sprint(i))] = "old"
		s.closedTopics[fmt.Sprint(i)] = time.Time{}
	}
	const topics = 50
	for i := range topics {
		s.name = fmt.Sprint("orders-", i)
		s.do("refuse create store delete")
	}
	if len(s.topics) > 3 || s.unknown > 3 {
		t.Errorf("the ledger still has %d names, and %d unknown partitions", len(s.topics), s.unknown)
	}
	if len(s.closedIDs) > closedKept || len(s.closedTopics) > closedKept {
		t.Errorf("the ledger has %d ids and %d names of forgotten topics", len(s.closedIDs), len(s.closedTopics))
	}
}

func TestTooManyUnknownPartitions(t *testing.T) {
	t.Parallel()
	s := newTopicStory()
	for n := range int32(unknownKept) {
		s.addressee("payments", log.TopicID{}, n)
	}
	s.do("refuse")
	if found, _ := summarize(s.Report(s)); found != "?some records for unknown partitions" {
		t.Errorf("found %q, want only that the record is not judged", found)
	}
}

// A client has the topic id of a replaced cluster, and then learns the new one.
func TestForeignTopicID(t *testing.T) {
	t.Parallel()
	s := newTopicStory()
	s.id[0] = 7
	s.do("create refuse-id store")
	if r := s.Report(s); len(r.Findings) > 0 || len(r.Unjudged) != 1 {
		t.Error(r)
	}
}

func TestDeletedTopicsLeaveOnlyFindings(t *testing.T) {
	t.Parallel()
	s := newTopicStory()
	s.bounds.deleted = 2
	const topics = 50
	for i := range topics {
		s.do("create store")
		if i%2 == 0 {
			s.Lead(Leadership{Topic: "orders", ID: log.PartitionID{Topic: s.id}, Broker: 1, Epoch: 1, Unclean: true})
		}
		s.do("delete delete") // Each broker reports it.
	}
	if n := max(len(s.partitions), len(s.journal.attempts), len(s.clients["shop"].routes), len(s.inherited)); n > 3 {
		t.Errorf("the ledger still has %d topics", n)
	}
	for range 2 { // A report does not change what is kept.
		r := s.ReportExpecting(s, Expectation{Topic: "orders", Count: topics})
		if named(r) != "lost"+strings.Repeat(" a", topics/2) || fmt.Sprint(r.Unjudged) != "[missing records of orders]" {
			t.Error(r)
		}
	}
}

func TestDeletedGroupsLeaveOnlyFindings(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	p := s.partitions[s.id]
	p.reader(s.connection(&Exchange{}), "shop", 0).Read(fetchOf(0, 0, 1))
	p.end = 3
	s.commit(&Exchange{ClientID: "shop"}, "gone", p, 3, true)
	s.commit(&Exchange{ClientID: "shop"}, "busy", p, 1, true)
	s.commit(&Exchange{ClientID: "shop"}, "expired", p, 1, true)
	s.Answer(&Exchange{Request: &kmsg.DeleteGroupsRequest{}, Response: &kmsg.DeleteGroupsResponse{Groups: []kmsg.DeleteGroupsResponseGroup{
		{Group: "gone"}, {Group: "busy", ErrorCode: kerr.NonEmptyGroup.Code}, {Group: "expired", ErrorCode: kerr.GroupIDNotFound.Code},
	}}})
	forged := &kmsg.DeleteGroupsResponse{Groups: []kmsg.DeleteGroupsResponseGroup{{Group: "busy"}}}
	s.Answer(&Exchange{Request: &kmsg.DeleteGroupsRequest{}, Response: forged, Forged: true})
	if r := s.Report(s); r.Count(audit.Skipped) != 2 || !slices.Equal(p.reads.Groups(), []string{"busy"}) {
		t.Errorf("the ledger has the groups %v, and says:\n%v", p.reads.Groups(), r)
	}
}

func TestSilentGroupsLeaveOnlyFindings(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	p := s.partitions[s.id]
	p.reader(s.connection(&Exchange{}), "shop", 0).Read(fetchOf(0, 0, 1))
	p.end = 3
	commit := func(group string, offset int64) {
		s.now = s.now.Add(time.Second)
		s.commit(&Exchange{ClientID: "shop"}, group, p, offset, true)
	}
	commit("busy", 1)
	commit("silent", 3)
	for i := range groupsKept - 2 {
		commit(fmt.Sprint(i), 1)
	}
	commit("busy", 1)
	if p.groups["silent"] == nil || omitsKind(s.Report(s), audit.Skipped, p.topic) {
		t.Error("a group is forgotten although there is room for it")
	}
	commit("new", 1)
	if p.groups["silent"] != nil || len(p.groups) != groupsKept || len(p.reads.Groups()) != groupsKept {
		t.Errorf("the ledger has %d groups, want %d without the silent one", len(p.reads.Groups()), groupsKept)
	}
	if r := s.Report(s); r.Count(audit.Skipped) != 2 || !omitsKind(r, audit.Skipped, p.topic) {
		t.Errorf("want the finding of the silent group, and a note that its reads are forgotten:\n%v", r)
	}
}

// A broker takes a batch for the resend of another one. That is a defect of the client only if both are its own.
func TestAdviceForAReusedProducerID(t *testing.T) {
	t.Parallel()
	for clientID, defect := range map[string]bool{"shop": true, "survivor": false} {
		s := newFakePartition(t)
		s.produce(0, 0, 7, 0, log.Record{Value: []byte("a book")})
		second := newFakePartition(t).produce(0, 0, 7, 0, log.Record{Value: []byte("a pen")})
		second.ClientID = clientID
		second.Appends[0].Duplicate = true
		s.Answer(second)
		r := s.Report(s)
		if named(r) != "lost a pen" || strings.Contains(r.Findings[0].Cause, "defect") != defect || strings.HasPrefix(r.Findings[0].Remedy, "Upgrade the client") != defect {
			t.Errorf("%s: %v", clientID, r)
		}
	}
}
