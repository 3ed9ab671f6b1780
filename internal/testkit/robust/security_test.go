package robust_test

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"net"
	"runtime"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

// strangers is how many clients connect and never authenticate.
const strangers = 1000

// TestHostileAuthentication attacks a broker from outside of its authentication. No client gets in,
// memory stays bounded, and a client of another listener notices nothing.
func TestHostileAuthentication(t *testing.T) {
	before := measure(t)
	c := minikafka.Start(t, minikafka.InMemory(), minikafka.Topic(topic, 1), minikafka.User("alice", "secret"), func(o *cluster.Options) {
		o.Listeners = []cluster.Listener{
			{Name: "INNER", Protocol: cluster.Plaintext}, {Name: "SASL", Protocol: cluster.SASLPlaintext}, {Name: "TLS", Protocol: cluster.SASLSSL},
		}
	})
	defer func() {
		c.Close()
		before.waitBack(t)
	}()
	other := startBystander(t, c)
	defer other.stop(t, c)
	other.check(t)
	addrs := c.Broker(0).Addrs()
	rng := seed.Rand(t)
	heap := heapInUse()
	for name, attack := range map[string]func(t *testing.T){
		"half a handshake": func(t *testing.T) {
			hello := clientHello(t)
			for range 100 {
				conn := dial(t, c, addrs["TLS"])
				defer conn.Close()
				if _, err := conn.Write(hello[:rng.IntN(len(hello))]); err != nil {
					t.Fatal(err)
				}
			}
		},
		"a token of 100 MB": func(t *testing.T) {
			for version := range int16(2) {
				w := rawclient.New(dial(t, c, addrs["SASL"]), "hostile")
				defer w.Close()
				shakeHands(t, w, version, "PLAIN")
				if err := w.Write(binary.BigEndian.AppendUint32(nil, 100<<20)); err != nil {
					t.Fatal(err)
				}
				if err := w.WaitClosed(); err != nil {
					t.Error(err)
				}
			}
		},
		"tokens out of order": func(t *testing.T) {
			tokens := []string{"", "\x00", "\x01", "n,,n=alice,r=x", "c=biws,r=x,p=AAAA", "n,a=bob,n=alice,r=x,tokenauth=true", "n,,\x01auth=Bearer a.b.c\x01\x01"}
			for range 200 {
				w := rawclient.New(dial(t, c, addrs["SASL"]), "hostile")
				shakeHands(t, w, 1, []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}[rng.IntN(4)])
				for {
					q := kmsg.NewPtrSASLAuthenticateRequest()
					q.SASLAuthBytes = []byte(tokens[rng.IntN(len(tokens))])
					resp, err := w.Request(q)
					if err != nil || resp.(*kmsg.SASLAuthenticateResponse).ErrorCode != 0 {
						break
					}
				}
				if err := w.WaitClosed(); err != nil {
					t.Error(err)
				}
				_ = w.Close()
			}
		},
		"clients that never authenticate": func(t *testing.T) {
			for i := range strangers {
				conn := dial(t, c, addrs[[]string{"SASL", "TLS"}[i%2]])
				defer conn.Close()
			}
			other.check(t)
			if grown := heapInUse() - heap; grown > 100<<20 {
				t.Errorf("%d connections cost %d MiB", strangers, grown>>20)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			attack(t)
			other.check(t)
		})
	}
}

func heapInUse() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse)
}

func shakeHands(t *testing.T, w *rawclient.Conn, version int16, mechanism string) {
	t.Helper()
	q := kmsg.NewPtrSASLHandshakeRequest()
	q.Version, q.Mechanism = version, mechanism
	if _, err := w.Request(q); err != nil {
		t.Fatal(err)
	}
}

// clientHello returns the first message of a client of TLS.
func clientHello(t *testing.T) []byte {
	t.Helper()
	client, server := net.Pipe()
	defer server.Close()
	go func() {
		_ = tls.Client(client, &tls.Config{ServerName: "localhost"}).HandshakeContext(context.Background())
	}() // it ends with the pipe
	hello := make([]byte, 4096)
	n, err := server.Read(hello)
	if err != nil {
		t.Fatal(err)
	}
	return hello[:n]
}
