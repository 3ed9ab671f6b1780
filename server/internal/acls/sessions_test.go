package acls_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/faults"
)

// A session returns the function that sends alice's next request. That returns the new values of secret-topic, or its error.
// As clients do, it names the partition only if it has news about it.
type session func(s *stage) (next func() string)

func content(s *stage, code int16, records []byte) string {
	batches, _, err := rawclient.ParseBatches(records)
	if err != nil {
		s.t.Fatal(err)
	}
	var said []string
	if code != 0 {
		said = append(said, kerr.TypedErrorForCode(code).Message)
	}
	for _, b := range batches {
		said = append(said, string(b.Records[0].Value))
	}
	return strings.Join(said, " ")
}

func fetchSession(version int16) session {
	return func(s *stage) func() string {
		conn := s.login("alice")
		q := &kmsg.FetchRequest{Version: version, ReplicaID: -1, MaxBytes: 1 << 20}
		q.ReplicaState.Default()
		p := kmsg.NewFetchRequestTopicPartition()
		p.PartitionMaxBytes = 1 << 20
		q.Topics = []kmsg.FetchRequestTopic{{Topic: "secret-topic", TopicID: s.secretID, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		named := q.Topics
		return func() (said string) {
			answer := ask[*kmsg.FetchResponse](s, conn, q)
			q.SessionID, q.SessionEpoch, q.Topics = answer.SessionID, q.SessionEpoch+1, nil
			for _, t := range answer.Topics {
				got := t.Partitions[0]
				said += content(s, got.ErrorCode, got.RecordBatches)
				if len(got.RecordBatches) > 0 {
					named[0].Partitions[0].FetchOffset, q.Topics = got.HighWatermark, named
					must[kmsg.Response](s, conn, q)
					q.SessionEpoch, q.Topics = q.SessionEpoch+1, nil
				}
			}
			return said
		}
	}
}

func shareSession(s *stage) func() string {
	must[kmsg.Response](s, s.admin, &kmsg.AlterShareGroupOffsetsRequest{GroupID: "g", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{
		Topic: "secret-topic", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: 0}},
	}}})
	s.allow(kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, "g")
	conn := s.login("alice")
	q := &kmsg.ShareFetchRequest{
		Version: 2, GroupID: new("g"), MemberID: new("m"), MaxWaitMillis: 500, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 10, BatchSize: 10,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: s.secretID, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}},
	}
	return func() (said string) {
		answer := ask[*kmsg.ShareFetchResponse](s, conn, q)
		q.ShareSessionEpoch, q.Topics = q.ShareSessionEpoch+1, nil
		for _, t := range answer.Topics {
			said += content(s, t.Partitions[0].ErrorCode, t.Partitions[0].Records)
		}
		return said
	}
}

// TestSessions closes and opens a topic while a session reads it, by an ACL or by a fault. A record is read only while the
// topic is open, and none is missed.
func TestSessions(t *testing.T) {
	t.Parallel()
	const closed = "TOPIC_AUTHORIZATION_FAILED"
	sessions := map[string]session{"Fetch by name": fetchSession(12), "Fetch by id": fetchSession(17), "ShareFetch": shareSession}
	closers := map[string]func(s *stage) (open func()){
		"ACL": func(s *stage) func() {
			s.forbid(kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, "secret")
			return func() { s.allow(kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, "secret") }
		},
		"fault": func(s *stage) func() {
			return s.Fault(faults.Fault{APIs: []string{"Fetch", "ShareFetch"}, Topic: "secret-topic", Error: closed, Count: faults.Always}).Remove
		},
	}
	for name, begin := range sessions {
		for by, closeTopic := range closers {
			t.Run(name+"/"+by, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					s := newStage(t)
					s.allow(kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, "secret")
					next := begin(s)
					for _, value := range []string{"at the beginning", "later"} {
						open := closeTopic(s)
						s.Produce("secret-topic", 0, minikafka.Values(value)...)
						got := []string{next(), next()}
						open()
						got = append(got, next(), next())
						if want := []string{closed, closed, value, ""}; fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
							t.Errorf("closed %s: got %q, want %q", value, got, want)
						}
					}
				})
			})
		}
	}
}
