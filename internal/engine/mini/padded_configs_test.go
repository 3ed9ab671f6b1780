package mini_test

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/minikafka/minikafka"
)

func TestWhiteSpaceAroundValues(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Config("num.partitions", "3 "), minikafka.Config("default.replication.factor", " 2"),
			minikafka.Config("min.insync.replicas", "2\t"), minikafka.Config("delete.topic.enable", " false"),
			minikafka.Topic("own", 1, minikafka.TopicConfig("min.insync.replicas", " 2 ")))
		created, err := kadm.NewClient(client(t, c)).CreateTopic(t.Context(), -1, -1, nil, "defaults")
		if err != nil || created.NumPartitions != 3 || created.ReplicationFactor != 2 {
			t.Fatalf("%d partitions with %d replicas: %v", created.NumPartitions, created.ReplicationFactor, err)
		}
		c.Broker(1).Shutdown()
		for _, topic := range []string{"defaults", "own"} {
			if p := c.Partition(topic, 0); len(p.ELR) != 1 {
				t.Errorf("%s has the ISR %v, but the ELR %v", topic, p.ISR, p.ELR)
			}
		}
		if c.Unchecked().DeleteTopic("own") == nil {
			t.Error("the topic was deleted")
		}
	})
}
