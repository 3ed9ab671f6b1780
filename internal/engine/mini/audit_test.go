package mini_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/faults"
)

// TestAuditOfLateAnswer: records that are read when the consumer has gone are not sent to it.
func TestAuditOfLateAnswer(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a book")...)
	c.Fault(faults.Fault{APIs: []string{"Fetch"}, Handle: func(q *faults.Request) (kmsg.Response, error) {
		resp, err := q.Work()
		c.Leader("orders", 0).CloseClientConnections()
		return resp, err
	}})
	consumer := client(t, c, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("readers"), kgo.DisableAutoCommit())
	ctx := within(t, 20*time.Second)
	for consumer.PollFetches(ctx).NumRecords() == 0 {
		if ctx.Err() != nil {
			t.Fatal("timed out waiting for the record")
		}
	}
	if err := consumer.CommitUncommittedOffsets(ctx); err != nil {
		t.Fatal(err)
	}
	if r := c.Audit(); len(r.Findings) > 0 {
		t.Errorf("found %+v, want nothing", r.Findings)
	}
}
