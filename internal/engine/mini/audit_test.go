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

// The end of each test makes a report, so it must not wait for an election that cannot take place.
func TestAuditWaitsOnlyForPossibleElections(t *testing.T) {
	t.Parallel()
	for name, breakIt := range map[string]func(*minikafka.Cluster){
		"the controller is cut off": func(c *minikafka.Cluster) { c.Isolate(c.Controller()) },
		"the controller is down": func(c *minikafka.Cluster) {
			leader := c.Leader("orders", 0)
			c.Controller().Crash()
			leader.Crash()
		},
		"the only replica is cut off": func(c *minikafka.Cluster) {
			c.CreateTopic("bills", 1, minikafka.ReplicationFactor(1))
			c.Isolate(c.Leader("bills", 0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
				breakIt(c)
				time.Sleep(5 * time.Second) // Sessions end.
				began := time.Now()
				c.Audit()
				if took := time.Since(began); took > time.Second {
					t.Errorf("the audit took %v of virtual time", took)
				}
			})
		})
	}
}

func TestAuditWaitsForTheElectionAfterARepairedLink(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		c.Produce("orders", 0, minikafka.Values("a book")...)
		c.Isolate(c.Controller())
		time.Sleep(5 * time.Second) // Sessions end.
		c.Audit()
		c.Heal()
		c.Audit()
		if p := c.Partition("orders", 0); p.Leader < 0 {
			t.Errorf("the audit has returned before the election: %+v", p)
		}
	})
}
