package engine_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/faults"
)

// mechanisms are those that the users of [minikafka.User] can use.
var mechanisms = map[string]func(user, password string) sasl.Mechanism{
	"PLAIN":         func(u, p string) sasl.Mechanism { return plain.Auth{User: u, Pass: p}.AsMechanism() },
	"SCRAM-SHA-256": func(u, p string) sasl.Mechanism { return scram.Auth{User: u, Pass: p}.AsSha256Mechanism() },
	"SCRAM-SHA-512": func(u, p string) sasl.Mechanism { return scram.Auth{User: u, Pass: p}.AsSha512Mechanism() },
}

// sell produces a record to the topic orders, with more options of the client.
func sell(t *testing.T, c *minikafka.Cluster, opts ...kgo.Opt) error {
	t.Helper()
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"))...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.Ping(t.Context()); err != nil { // ProduceSync would try for ever
		return err
	}
	return client.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr()
}

func TestUser(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.User("alice", "secret"))
	for name, mechanism := range mechanisms {
		for _, wrong := range []sasl.Mechanism{mechanism("alice", "wrong"), mechanism("bob", "secret")} {
			if err := sell(t, c, kgo.SASL(wrong)); !errors.Is(err, kerr.SaslAuthenticationFailed) {
				t.Errorf("%s with a wrong user or password: %v", name, err)
			}
		}
		if err := sell(t, c, kgo.SASL(mechanism("alice", "secret"))); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if got := len(c.Records("orders")); got != len(mechanisms) {
		t.Errorf("%d records, want %d", got, len(mechanisms))
	}
}

// TestACLs lets alice sell after an administrator has allowed it, also when the controller has crashed since.
func TestACLs(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.User("admin", "secret"), minikafka.User("alice", "secret"),
		minikafka.Config("authorizer.class.name", standardAuthorizer), minikafka.Config("super.users", "User:root; User:admin"))
	alice := kgo.SASL(mechanisms["PLAIN"]("alice", "secret"))
	if err := sell(t, c, alice); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("without the right: %v", err)
	}
	allowAlice(t, c, kgo.SASL(mechanisms["PLAIN"]("admin", "secret")))
	controller := c.Controller()
	controller.Crash()
	controller.Restart()
	c.WaitHealthy()
	if err := sell(t, c, alice); err != nil {
		t.Errorf("with the right: %v", err)
	}
}

func TestAllowEveryoneIfNoACLIsFound(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1),
		minikafka.Config("authorizer.class.name", standardAuthorizer), minikafka.Config("allow.everyone.if.no.acl.found", "true"))
	if err := sell(t, c); err != nil {
		t.Errorf("without ACLs: %v", err)
	}
	allowAlice(t, c)
	if err := sell(t, c); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("with an ACL for alice: %v", err)
	}
}

const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// allowAlice lets alice write to the topic orders.
func allowAlice(t *testing.T, c *minikafka.Cluster, opts ...kgo.Opt) {
	t.Helper()
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...))...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	right := kadm.NewACLs().Topics("orders").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpWrite).Allow("User:alice").AllowHosts()
	results, err := kadm.NewClient(client).CreateACLs(t.Context(), right)
	if err != nil || len(results) != 1 || results[0].Err != nil {
		t.Fatalf("creating an ACL: %v, %v", results, err)
	}
}

// TLS and SASL work in virtual time, where connections are in memory.
func TestSecureInMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.TLS(), minikafka.User("alice", "secret"))
		config := c.ClientTLS("shop")
		dial := func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := c.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			own := config.Clone()
			own.ServerName, _, _ = net.SplitHostPort(address)
			return tls.Client(conn, own), nil
		}
		if err := sell(t, c, kgo.Dialer(dial), kgo.SASL(mechanisms["SCRAM-SHA-512"]("alice", "secret"))); err != nil {
			t.Error(err)
		}
		if got := len(c.Records("orders")); got != 1 {
			t.Errorf("%d records", got)
		}
	})
}

func TestTLS(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.TLS(), minikafka.Config("ssl.client.auth", "required"))
	config := c.ClientTLS("shop")
	if err := sell(t, c, kgo.DialTLSConfig(config)); err != nil {
		t.Error(err)
	}
	nameless := config.Clone()
	nameless.Certificates = nil
	if err := sell(t, c, kgo.DialTLSConfig(nameless)); err == nil {
		t.Error("a client without a certificate is served")
	}
	if got := len(c.Records("orders")); got != 1 {
		t.Errorf("%d records", got)
	}
}

// A client authenticates again before each end of its session, for an hour.
func TestSessionsEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.User("alice", "secret"), minikafka.Config("connections.max.reauth.ms", "60000"))
		tokens := c.Fault(faults.Fault{APIs: []string{"SASLAuthenticate"}, Effect: faults.Observe, Count: faults.Always})
		var connections atomic.Int32
		dial := func(ctx context.Context, network, address string) (net.Conn, error) {
			connections.Add(1)
			return c.DialContext(ctx, network, address)
		}
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(dial), kgo.DefaultProduceTopic("orders"),
			kgo.ConnIdleTimeout(10*time.Minute), kgo.SASL(mechanisms["PLAIN"]("alice", "secret")))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		for range 120 {
			if err := client.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(30 * time.Second)
		}
		if tokens.Hits() < 60 || connections.Load() > 10 {
			t.Errorf("the client authenticated %d times in an hour, on %d connections", tokens.Hits(), connections.Load())
		}
	})
}
