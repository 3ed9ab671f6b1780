package acls_test

import (
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// The conformance table has the rules for IPv4 in the latest release.
func TestDeniedHosts(t *testing.T) {
	t.Parallel()
	const ipv6 = "[::1]:0"
	denied := kerr.TopicAuthorizationFailed.Code
	for _, c := range []struct {
		name, host         string
		option             minikafka.Option
		needsIPv6          bool
		creation, metadata int16
	}{
		{name: "in memory", host: "127.0.0.0/8", option: minikafka.InMemory(), metadata: denied},
		{name: "older release", host: "127.0.0.0/8", option: minikafka.KafkaVersion("4.3")},
		{name: "older metadata", host: "127.0.0.0/8", option: minikafka.Feature("metadata.version", 31), creation: kerr.UnsupportedVersion.Code},
		{name: "first metadata with subnets", host: "127.0.0.0/8", option: minikafka.Feature("metadata.version", 32), metadata: denied},
		{name: "IPv6 address", host: "0:0:0:0:0:0:0:1", option: minikafka.Listen(ipv6), needsIPv6: true, metadata: denied},
		{name: "IPv6 subnet", host: "::/127", option: minikafka.Listen(ipv6), needsIPv6: true, metadata: denied},
		{name: "other IPv6 subnet", host: "::/128", option: minikafka.Listen(ipv6), needsIPv6: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.needsIPv6 {
				l, err := net.Listen("tcp", ipv6)
				if err != nil {
					t.Skip(err)
				}
				_ = l.Close()
			}
			if creation, metadata := denyHost(t, c.host, c.option); creation != c.creation || metadata != c.metadata {
				t.Errorf("CreateAcls and Metadata get the errors %d and %d, want %d and %d", creation, metadata, c.creation, c.metadata)
			}
		})
	}
}

// denyHost opens a topic to all hosts but one. It returns the error codes of that ACL, and of a request for the topic.
func denyHost(t *testing.T, host string, option minikafka.Option) (creation, metadata int16) {
	s := &stage{t: t, Cluster: minikafka.Start(t, option, minikafka.Topic("orders", 1),
		minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		minikafka.Config("allow.everyone.if.no.acl.found", "true"))}
	nc, err := s.DialContext(t.Context(), "tcp", s.Broker(0).Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	conn := rawclient.New(nc, "shop")
	allow := kmsg.CreateACLsRequestCreation{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "orders", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:*", Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
	}
	deny := allow
	deny.Host = host
	deny.PermissionType = kmsg.ACLPermissionTypeDeny
	created := ask[*kmsg.CreateACLsResponse](s, conn, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{deny, allow}})
	if err := engine.Of(s.Unchecked()).Propagate(); err != nil {
		t.Fatal(err)
	}
	described := ask[*kmsg.MetadataResponse](s, conn, &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}})
	return created.Results[0].ErrorCode, described.Topics[0].ErrorCode
}
