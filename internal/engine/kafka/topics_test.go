package kafka_test

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

func TestSlowResponseFailsNoChangeOfATopic(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2))
	outside := minikafka.Connect(t, c.Addrs()...).Unchecked()
	creates := func(q kmsg.Request) bool { return !q.(*kmsg.CreateTopicsRequest).ValidateOnly }
	slow := c.Fault(
		faults.Fault{APIs: []string{"CreateTopics"}, Match: creates, DelayAnswer: faults.UntilRemoved},
		faults.Fault{APIs: []string{"DeleteTopics"}, DelayAnswer: faults.UntilRemoved})
	defer slow.Remove()
	for _, want := range []error{nil, kerr.TopicAlreadyExists} {
		if err := outside.CreateTopic(cluster.Topic{Name: "orders", Partitions: 1}); !errors.Is(err, want) {
			t.Errorf("create: got %v, want %v", err, want)
		}
	}
	for _, want := range []error{nil, cluster.ErrUnknownTopic} {
		if err := outside.DeleteTopic("orders"); !errors.Is(err, want) {
			t.Errorf("delete: got %v, want %v", err, want)
		}
	}
	if slow.Hits() != 2 {
		t.Errorf("%d responses were slow, want 2", slow.Hits())
	}
}
