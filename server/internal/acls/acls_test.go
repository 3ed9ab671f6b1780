package acls_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/requests"
	"github.com/minikafka/minikafka/server"
)

// form is one way to ask: it changes a request that names one thing of each kind.
type form struct {
	name   string
	change func(q reflect.Value)
}

func without(fields ...string) func(reflect.Value) {
	var clear func(v reflect.Value)
	clear = func(v reflect.Value) {
		for i := range v.NumField() {
			f := v.Field(i)
			if slices.Contains(fields, v.Type().Field(i).Name) {
				f.SetZero()
			}
			if f.Kind() == reflect.Slice && f.Len() > 0 && f.Index(0).Kind() == reflect.Struct {
				clear(f.Index(0))
			}
		}
	}
	return clear
}

var forms = []form{
	{"by name", without("TopicID")},
	{"by id", without("Topic", "TopicNames")},
	{"all", without("Topics", "TopicNames", "StatesFilter", "TypesFilter", "StateFilters", "ProducerIDFilters", "TransactionalIDPattern", "ResourceTypes")},
	{"first page", func(q reflect.Value) {
		if page, is := q.Addr().Interface().(*kmsg.DescribeTopicPartitionsRequest); is {
			page.Topics, page.ResponsePartitionLimit = nil, 1
		}
	}},
	{"next page", func(q reflect.Value) {
		if page, is := q.Addr().Interface().(*kmsg.DescribeTopicPartitionsRequest); is {
			page.Topics, page.Cursor = nil, &kmsg.DescribeTopicPartitionsRequestCursor{Topic: "q"}
		}
	}},
}

// everyRequest calls f with each request that brokers serve, in each version and form.
func (s *stage) everyRequest(names requests.Names, f func(what string, q kmsg.Request)) {
	for _, api := range ask[*kmsg.ApiVersionsResponse](s, s.admin, &kmsg.ApiVersionsRequest{}).ApiKeys {
		key := kmsg.Key(api.ApiKey)
		if key == kmsg.SASLHandshake || key == kmsg.SASLAuthenticate {
			continue
		}
		if key == kmsg.Produce {
			api.MinVersion = 3
		}
		for version := api.MinVersion; version <= api.MaxVersion; version++ {
			var sent [][]byte
			for _, form := range forms {
				q := s.request(key, version, names)
				form.change(reflect.ValueOf(q).Elem())
				encoded := q.AppendTo(nil)
				if slices.ContainsFunc(sent, func(b []byte) bool { return bytes.Equal(b, encoded) }) {
					continue
				}
				sent = append(sent, encoded)
				f(fmt.Sprintf("%s v%d %s", key.Name(), version, form.name), q)
			}
		}
	}
}

// request names one thing of each kind, and asks for as much as it can.
func (s *stage) request(key kmsg.Key, version int16, names requests.Names) kmsg.Request {
	q, err := requests.New(int16(key), version, names)
	if err != nil {
		s.t.Fatal(err)
	}
	switch q := q.(type) {
	case *kmsg.OffsetFetchRequest:
		q.RequireStable = true
		for i := range q.Groups {
			q.Groups[i].MemberID, q.Groups[i].MemberEpoch = nil, -1
		}
	case *kmsg.FetchRequest:
		q.MaxBytes, q.Topics[0].Partitions[0].PartitionMaxBytes = 1<<20, 1<<20
	case *kmsg.ProduceRequest:
		q.Topics[0].Partitions[0].Records = rawclient.NewBatch("written").Bytes()
	}
	return q
}

var secrets = regexp.MustCompile(`secret-[a-z]+`)

// revealed returns the secret names, values and ids that are in an answer, but not in its request.
func (s *stage) revealed(q kmsg.Request, answer kmsg.Response) (found []string) {
	asked, answered := q.AppendTo(nil), answer.AppendTo(nil)
	for _, secret := range secrets.FindAll(answered, -1) {
		if !slices.ContainsFunc(secrets.FindAll(asked, -1), func(b []byte) bool { return bytes.HasPrefix(b, secret) || bytes.HasPrefix(secret, b) }) {
			found = append(found, string(secret))
		}
	}
	if bytes.Contains(answered, s.secretID[:]) && !bytes.Contains(asked, s.secretID[:]) {
		found = append(found, "the id of secret-topic")
	}
	return found
}

// needsNothing are the requests that everybody may send. Their answers still depend on rights.
var needsNothing = []kmsg.Key{
	kmsg.ApiVersions, kmsg.DescribeCluster, kmsg.ListGroups, kmsg.ListTransactions,
	kmsg.CreateDelegationToken, kmsg.RenewDelegationToken, kmsg.ExpireDelegationToken, kmsg.DescribeDelegationToken,
}

func isRefusal(code int16) bool {
	return slices.Contains([]error{
		kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed,
	}, kerr.ErrorForCode(code))
}

// TestEveryRequest sends all requests as a user without rights, and as one who may describe the groups and the transaction
// that use a secret topic. Both learn no secret, and change nothing. The conformance table compares the errors with Kafka's.
func TestEveryRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		s.fill("secret")
		s.fill("public")
		for _, kind := range []kmsg.ACLResourceType{kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId} {
			s.allow(kmsg.ACLOperationDescribe, kind, "public")
		}
		before := s.state()
		refused := map[kmsg.Key]bool{}
		for user, prefix := range map[string]string{"stranger": "secret", "alice": "public"} {
			conn := s.login(user)
			for _, group := range []string{"classic", "consumer", "share", "streams"} {
				names := requests.Names{
					Topic: "secret-topic", TopicID: s.secretID, Group: prefix + "-" + group, TransactionalID: prefix + "-txn", Other: "secret-topic",
				}
				s.everyRequest(names, func(what string, q kmsg.Request) {
					answer := ask[kmsg.Response](s, conn, q)
					if found := s.revealed(q, answer); len(found) > 0 {
						t.Errorf("%s tells %s of %q", what, user, found)
					}
					whole, entries, _ := requests.Codes(answer) // It has been decoded before.
					if user == "stranger" && slices.ContainsFunc(append(whole, entries...), isRefusal) {
						refused[kmsg.Key(q.Key())] = true
					}
				})
			}
		}
		for _, key := range server.Keys() {
			if free := slices.Contains(needsNothing, key) || key == kmsg.SASLHandshake || key == kmsg.SASLAuthenticate; refused[key] == free {
				t.Errorf("%s is refused: %t", key.Name(), refused[key])
			}
		}
		if after := s.state(); after != before {
			t.Errorf("the cluster has changed from\n%s\nto\n%s", before, after)
		}
	})
}

// state returns all that the requests could change.
func (s *stage) state() string {
	all := []any{s.Status().Brokers}
	for _, topic := range []string{"secret-topic", "public-topic", "__consumer_offsets", "__transaction_state", "__share_group_state"} {
		all = append(all, s.Partition(topic, 0)) // Each change of a group or a transaction is a record.
	}
	for _, q := range []kmsg.Request{
		&kmsg.MetadataRequest{Version: 12},
		&kmsg.DescribeACLsRequest{Version: 3, ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1},
		&kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: 2, ResourceName: "secret-topic"}}},
		&kmsg.DescribeClientQuotasRequest{Version: 1},
		&kmsg.DescribeUserSCRAMCredentialsRequest{},
	} {
		all = append(all, ask[kmsg.Response](s, s.admin, q))
	}
	text, err := json.Marshal(all)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text)
}
