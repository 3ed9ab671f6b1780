package mini_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// The new coordinator has the last commit, but too few replicas to raise its high watermark over it. The audit at the
// end of the test must not call that commit lost.
func TestAuditOfACoordinatorWhoseHighWatermarkIsBehind(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1),
			minikafka.Config("min.insync.replicas", "2"), minikafka.Config("offsets.topic.num.partitions", "1"))
		c.MoveCoordinator("g", 0)
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		c.Broker(2).Shutdown()
		c.Delay(c.Broker(0), c.Broker(1), 100*time.Millisecond, 0)
		for offset := range int64(3) {
			var offsets kadm.Offsets
			offsets.AddOffset("orders", 0, offset, -1)
			if err := kadm.NewClient(client).CommitAllOffsets(t.Context(), "g", offsets); err != nil {
				t.Fatal(err)
			}
		}
		c.Broker(0).Crash()
		time.Sleep(time.Second)
		if p := c.Partition("__consumer_offsets", 0); p.Leader != 1 || p.HighWatermark == p.Log(1).LogEnd {
			t.Errorf("want broker 1 to lead, with a high watermark that is behind: %+v", p)
		}
	})
}
