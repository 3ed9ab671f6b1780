package mini_test

import (
	"net"
	"runtime"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

func TestConsumerThatHasHungUpReadsNothing(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux delivers to a local socket at once")
	}
	fetch := &kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxBytes: 1000, Topics: []kmsg.FetchRequestTopic{{
		Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: 1, PartitionMaxBytes: 1000}},
	}}}
	commit := &kmsg.OffsetCommitRequest{Version: 5, Group: "billing", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
		Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 2}},
	}}}
	other := kmsg.NewPtrApiVersionsRequest()
	for _, test := range []struct {
		first, second kmsg.Request
		hangsUp       bool
		want          string
	}{
		{fetch, other, false, ""},
		{fetch, other, true, "skipped b"},
		{other, fetch, true, "skipped b"},
	} {
		c := newAudited(t, 1)
		dial := func() *net.TCPConn {
			socket, err := net.Dial("tcp", c.Broker(0).Addr())
			c.must(nil, err)
			t.Cleanup(func() { _ = socket.Close() })
			return socket.(*net.TCPConn)
		}
		c.Produce("orders", 0, minikafka.Values("a")...)
		c.read(1, true)
		c.Produce("orders", 0, minikafka.Values("b")...)

		socket := dial()
		consumer := rawclient.New(socket, "kgo")
		c.must(consumer.Request(other))
		c.Broker(0).Pause()
		c.must(nil, consumer.Write(append(consumer.Frame(test.first), consumer.Frame(test.second)...)))
		if test.hangsUp { // A broker cannot tell this from Close, and the test can still see when the request is over.
			c.must(nil, socket.CloseWrite())
		}
		c.Broker(0).Resume()
		c.must(consumer.Receive(test.first))
		c.must(consumer.Receive(test.second))
		c.must(rawclient.New(dial(), "kgo").Request(commit))
		c.finds(test.want)
	}
}
