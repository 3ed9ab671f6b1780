package proxy_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/internal/protocol/wire"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/wine"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Clients get a reset if the broker resets the connection, and if it is down.
func TestDeadBroker(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2))
	p := start(t, c, cluster.ProxyConfig{})
	client, err := net.DialTimeout("tcp", p.Addrs()[0], patience)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	_ = client.SetDeadline(time.Now().Add(patience))
	answer := make([]byte, 10_000)
	_, writing := client.Write(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 1))
	if _, err := client.Read(answer); err != nil || writing != nil {
		t.Fatal(writing, err)
	}
	c.Broker(0).CloseClientConnections()
	if _, err := client.Read(answer); !socket.Is(err, syscall.ECONNRESET) && !wine.HidesReset(err) {
		t.Errorf("a client with a connection got %v", err)
	}
	c.Broker(0).Crash()
	again, err := net.DialTimeout("tcp", p.Addrs()[0], patience)
	if err == nil {
		defer again.Close()
		_, err = again.Read(answer)
	}
	if !socket.Is(err, syscall.ECONNRESET) && !wine.HidesReset(err) {
		t.Errorf("a client that connected later got %v", err)
	}
}

// A response can name a new leader at an address that the proxy has not heard of. The client must not learn that address.
func TestNewLeaderIsReachedThroughTheProxy(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t)
	p := start(t, c, cluster.ProxyConfig{NoAudit: true})
	client, err := rawclient.Dial(t.Context(), p.Addr(0))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	added := c.AddBroker()
	c.CreateTopic("orders", 1, minikafka.Replicas(0, added.ID()))
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch("paid").Bytes()}}
	resp, err := client.Request(&kmsg.ProduceRequest{
		Version: 10, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: partitions}},
	})
	if err != nil {
		t.Fatal(err)
	}
	named := resp.(*kmsg.ProduceResponse).Brokers
	if len(named) != 1 || fmt.Sprint(named[0].Host, ":", named[0].Port) != p.Addr(added.ID()) {
		t.Errorf("the response names %v, but the proxy listens on %v", named, p.Addrs())
	}
}

// dial returns a client, and its connection.
func dial(t *testing.T, p *proxy.Proxy) (*rawclient.Conn, net.Conn) {
	t.Helper()
	conn, err := net.DialTimeout("tcp", p.Addr(0), patience)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return rawclient.New(conn, "test"), conn
}

// observe makes the proxy decode all requests, as it does while it has any fault.
func observe(t *testing.T, p *proxy.Proxy) {
	t.Helper()
	if _, err := p.Stage().AddFault(faults.Fault{Effect: faults.Observe, Count: faults.Always}); err != nil {
		t.Fatal(err)
	}
}

// After version 0 of SaslHandshake, client and broker exchange tokens without headers.
func TestBareTokensPass(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.User("alice", "secret"), minikafka.User("A", "two"))
	for _, hasFaults := range []bool{false, true} {
		p := start(t, c, cluster.ProxyConfig{SASL: login("secret").AsSha256Mechanism()})
		if hasFaults {
			observe(t, p)
		}
		// The token of the user A begins like the request with the key 65.
		for _, m := range []sasl.Mechanism{plain.Auth{User: "A", Pass: "two"}.AsMechanism(), login("secret").AsSha512Mechanism()} {
			client, conn := dial(t, p)
			_, err := client.Request(&kmsg.SASLHandshakeRequest{Mechanism: m.Name()})
			session, token, _ := m.Authenticate(t.Context(), "")
			for done := false; err == nil && !done; {
				_ = client.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(token))), token...))
				if token, err = wire.ReadFrame(conn, wire.Limits{MaxBytes: 1000}); err == nil {
					done, token, err = session.Challenge(token)
				}
			}
			if err != nil {
				t.Fatalf("%s, faults %v: %v", m.Name(), hasFaults, err)
			}
			resp, err := client.Request(&kmsg.MetadataRequest{Version: 1})
			if err != nil || !strings.HasSuffix(p.Addr(0), fmt.Sprint(":", resp.(*kmsg.MetadataResponse).Brokers[0].Port)) {
				t.Errorf("%s, faults %v: the metadata does not name the proxy: %+v, %v", m.Name(), hasFaults, resp, err)
			}
		}
	}
}

func TestErrorsOfApiVersionsPass(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t)
	for _, hasFaults := range []bool{false, true} {
		p := start(t, c, cluster.ProxyConfig{})
		if hasFaults {
			observe(t, p)
		}
		client, _ := dial(t, p)
		for want, q := range map[*kerr.Error]*kmsg.ApiVersionsRequest{
			kerr.InvalidRequest:     {Version: 3, ClientSoftwareName: "no spaces allowed", ClientSoftwareVersion: "1"},
			kerr.UnsupportedVersion: {Version: 99},
		} {
			_ = client.Send(q)
			frame, err := client.ReadFrame()
			if err != nil || int16(binary.BigEndian.Uint16(frame[4:])) != want.Code { // behind the correlation id
				t.Errorf("faults %v: got %x, %v; want %v", hasFaults, frame, err, want)
			}
		}
	}
}

// echoUnknown answers as a cluster of one broker. It sends each request that it cannot decode back, behind its correlation id.
func echoUnknown(conn net.Conn) {
	defer conn.Close()
	for {
		frame, err := wire.ReadFrame(conn, wire.Limits{MaxBytes: 1000})
		if err != nil {
			return
		}
		h, _, _ := wire.ParseHeader(frame)
		answer := slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(4+len(frame))), frame[4:8], frame)
		switch kmsg.Key(h.Key) {
		case kmsg.ApiVersions:
			keys := []kmsg.ApiVersionsResponseApiKey{{ApiKey: kmsg.Metadata.Int16(), MaxVersion: 1}}
			answer, _ = wire.AppendResponse(nil, h.CorrelationID, &kmsg.ApiVersionsResponse{Version: h.Version, ApiKeys: keys})
		case kmsg.Metadata:
			own := conn.LocalAddr().(*net.TCPAddr)
			brokers := []kmsg.MetadataResponseBroker{{Host: own.IP.String(), Port: int32(own.Port)}}
			answer, _ = wire.AppendResponse(nil, h.CorrelationID, &kmsg.MetadataResponse{Version: h.Version, Brokers: brokers})
		default: // Other requests get their echo.
		}
		_, _ = conn.Write(answer)
	}
}

func TestUnknownRequestsPass(t *testing.T) {
	t.Parallel()
	broker, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	go func() {
		for conn, err := broker.Accept(); err == nil; conn, err = broker.Accept() {
			go echoUnknown(conn)
		}
	}()
	for _, hasFaults := range []bool{false, true} {
		p, err := proxy.Start(cluster.ProxyConfig{To: []string{broker.Addr().String()}})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		if hasFaults {
			observe(t, p)
		}
		// The second one is known to kmsg, but minikafka's brokers do not have it.
		for _, key := range []kmsg.Key{10_000, kmsg.UpdateRaftVoter} {
			client, _ := dial(t, p)
			request := append(binary.BigEndian.AppendUint16(nil, uint16(key)), "\x00\x00\x00\x00\x00\x07\xff\xffthe body"...)
			_ = client.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(request))), request...))
			if answer, err := client.ReadFrame(); err != nil || !bytes.HasSuffix(answer, request) {
				t.Errorf("key %d, faults %v: got %q, %v; want the request back", key, hasFaults, answer, err)
			}
		}
	}
}
