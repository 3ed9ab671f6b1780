package mini_test

import (
	"context"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// earlyClients is a network in which a client sends a request to each broker as soon as that listens.
type earlyClients struct {
	*network.Pipes
	request kmsg.Request
	conns   chan *rawclient.Conn
}

func (n earlyClients) Listen(address string) (net.Listener, error) {
	l, err := n.Pipes.Listen(address)
	if err != nil {
		return nil, err
	}
	conn, err := n.Dial(context.Background(), l.Addr().String())
	if err != nil {
		return nil, err
	}
	client := rawclient.New(conn, "early")
	n.conns <- client
	return l, client.Send(n.request)
}

func TestEarlyClientsFindACompleteCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, start := range []struct{ name, dir, topic string }{
		{"without a data directory", "", "orders"},
		{"with a new data directory", dir, "orders"},
		{"with stored data and a further topic", dir, "bills"},
	} {
		// This version of Metadata creates the topics that it asks for.
		request := &kmsg.MetadataRequest{Version: 1, Topics: []kmsg.MetadataRequestTopic{{Topic: &start.topic}}}
		early := earlyClients{network.NewPipes(), request, make(chan *rawclient.Conn, 3)}
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(start.topic, 6), minikafka.DataDir(start.dir), minikafka.Network(early))
		for range 3 {
			response, err := (<-early.conns).Receive(request)
			if err != nil {
				t.Fatalf("%s: %v", start.name, err)
			}
			m := response.(*kmsg.MetadataResponse)
			if brokers, partitions := len(m.Brokers), len(m.Topics[0].Partitions); brokers != 3 || partitions != 6 {
				t.Errorf("%s: an early client has found %d brokers and %d partitions, want 3 and 6", start.name, brokers, partitions)
			}
		}
		c.Close()
	}
}
