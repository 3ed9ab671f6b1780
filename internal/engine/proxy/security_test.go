package proxy_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/cluster"
)

const patience = 20 * time.Second

// produce writes a record through the proxy, after a request whose error names the reason of a refusal.
func produce(t *testing.T, p *proxy.Proxy, opts ...kgo.Opt) error {
	t.Helper()
	cl := newClient(t, p.Addrs(), opts...)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := cl.Ping(ctx); err != nil {
		return err
	}
	return cl.ProduceSync(ctx, kgo.StringRecord("a book")).FirstErr()
}

func login(password string) scram.Auth { return scram.Auth{User: "alice", Pass: password} }

// Clients need neither TLS nor a password if the proxy has them.
func TestProxyAuthenticates(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.TLS(), minikafka.User("alice", "secret"), minikafka.Brokers(2), minikafka.Topic("orders", 2))
	for _, m := range []sasl.Mechanism{
		plain.Auth{User: "alice", Pass: "secret"}.AsMechanism(), login("secret").AsSha256Mechanism(), login("secret").AsSha512Mechanism(),
		oauth.Auth{Token: c.OAuthToken("alice", time.Hour)}.AsMechanism(),
	} {
		t.Run(m.Name(), func(t *testing.T) {
			p := start(t, c, cluster.ProxyConfig{TLS: c.ClientTLS("proxy"), SASL: m})
			if err := produce(t, p); err != nil {
				t.Error(err)
			}
			if err := produce(t, p, kgo.SASL(login("secret").AsSha256Mechanism())); err != nil {
				t.Errorf("a client that authenticates itself: %v", err)
			}
			if err := produce(t, p, kgo.SASL(login("wrong").AsSha256Mechanism())); !errors.Is(err, kerr.SaslAuthenticationFailed) {
				t.Errorf("a client with a wrong password: %v", err)
			}
		})
	}
	if n := len(c.Records("orders")); n != 8 {
		t.Errorf("%d records, want 8", n)
	}
}

func TestClientsAuthenticateWithProxy(t *testing.T) {
	t.Parallel()
	upstream, certificates := minikafka.Start(t, minikafka.Topic("orders", 1)), minikafka.Start(t, minikafka.TLS())
	trust := certificates.ClientTLS("client")
	p := start(t, upstream, cluster.ProxyConfig{Users: map[string]string{"alice": "secret"}, ClientTLS: &tls.Config{Certificates: trust.Certificates}})
	trust.InsecureSkipVerify = true // it is no certificate of a host
	encrypted := kgo.DialTLSConfig(trust)
	for _, m := range []sasl.Mechanism{
		plain.Auth{User: "alice", Pass: "secret"}.AsMechanism(), login("secret").AsSha256Mechanism(), login("secret").AsSha512Mechanism(),
	} {
		if err := produce(t, p, encrypted, kgo.SASL(m)); err != nil {
			t.Errorf("%s: %v", m.Name(), err)
		}
	}
	if err := produce(t, p, encrypted, kgo.SASL(login("wrong").AsSha256Mechanism())); !errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("a wrong password: %v", err)
	}
	if err := produce(t, p, encrypted); err == nil {
		t.Error("a client without a password was served")
	}
}

// A client with one connection to each broker keeps it for longer than a session of SASL lasts.
func TestSessionsAreRenewed(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.User("alice", "secret"), minikafka.Topic("orders", 1), minikafka.Config("connections.max.reauth.ms", "1300"))
	p := start(t, c, cluster.ProxyConfig{SASL: login("secret").AsSha256Mechanism()})
	var ended disconnects
	cl := newClient(t, p.Addrs(), kgo.WithHooks(&ended))
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); time.Since(began) < 4*time.Second; <-tick.C {
		if err := cl.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if _, err := p.WaitLeader(t.Context(), "orders", 0); err != nil {
			t.Fatal(err)
		}
	}
	if n := ended.Load(); n != 0 {
		t.Errorf("%d connections ended", n)
	}
}

type disconnects struct{ atomic.Int32 }

func (d *disconnects) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) { d.Add(1) }

// Errors say which setting is wrong.
func TestNoAccess(t *testing.T) {
	t.Parallel()
	without := minikafka.Start(t).Addrs()
	c := minikafka.Start(t, minikafka.TLS(), minikafka.User("alice", "secret"), minikafka.Config("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"))
	other := minikafka.Start(t, minikafka.TLS())
	trust, elsewhere := c.ClientTLS("proxy"), c.ClientTLS("proxy")
	elsewhere.ServerName = "kafka.example.com"
	web, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = web.Close() })
	go func() {
		if c, err := web.Accept(); err == nil {
			_, _ = c.Write([]byte("HTTP/1.1 400 Bad Request\r\n"))
		}
	}()
	for _, tc := range []struct {
		config cluster.ProxyConfig
		says   string
	}{
		{cluster.ProxyConfig{To: []string{web.Addr().String()}}, "not a Kafka broker"},
		{cluster.ProxyConfig{To: c.Addrs()}, "choose security.protocol SSL or SASL_SSL"},
		{cluster.ProxyConfig{To: without, TLS: trust}, "choose security.protocol PLAINTEXT or SASL_PLAINTEXT"},
		{cluster.ProxyConfig{To: c.Addrs(), TLS: trust}, "sasl.mechanism PLAIN or SCRAM-SHA-512"},
		{cluster.ProxyConfig{To: without, SASL: login("secret").AsSha256Mechanism()}, "choose security.protocol PLAINTEXT or SSL"},
		{cluster.ProxyConfig{To: c.Addrs(), TLS: trust, SASL: login("secret").AsSha256Mechanism()}, "choose PLAIN or SCRAM-SHA-512"},
		{cluster.ProxyConfig{To: c.Addrs(), TLS: trust, SASL: login("wrong").AsSha512Mechanism()}, "invalid credentials"},
		{cluster.ProxyConfig{To: c.Addrs(), TLS: elsewhere}, "ssl.endpoint.identification.algorithm"},
		{cluster.ProxyConfig{To: c.Addrs(), TLS: other.ClientTLS("proxy")}, "ssl.truststore.location"},
	} {
		p, err := proxy.Start(tc.config)
		if err == nil {
			p.Close()
		}
		if err == nil || !strings.Contains(err.Error(), tc.says) {
			t.Errorf("%v, want an error with %q", err, tc.says)
		}
	}
}
