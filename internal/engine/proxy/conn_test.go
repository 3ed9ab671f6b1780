package proxy_test

import (
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/wine"
	"github.com/minikafka/minikafka/server/cluster"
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
