package mini_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

func TestSilentMemberIsRemovedAfterAFailedWrite(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1))
		join := kmsg.ConsumerGroupHeartbeatRequest{
			Group: "billing", MemberID: "silent", RebalanceTimeoutMillis: 3000,
			SubscribedTopicNames: []string{"orders"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		}
		if resp, err := join.RequestWith(t.Context(), client(t, c)); err != nil || resp.ErrorCode != 0 {
			t.Fatal(resp, err)
		}
		c.SetTopicConfig("__consumer_offsets", "max.message.bytes", "100")
		time.Sleep(46 * time.Second) // The session has 45 s.
		if len(c.Group("billing").Members) == 0 {
			t.Fatal("the removal has not failed")
		}
		c.SetTopicConfig("__consumer_offsets", "max.message.bytes", "1000000")
		time.Sleep(time.Second)
		if members := c.Group("billing").Members; len(members) > 0 {
			t.Errorf("the group still has %v", members)
		}
	})
}
