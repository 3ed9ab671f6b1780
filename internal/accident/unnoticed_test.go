package accident_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// namedLeader asks a broker for the leader of orders/0.
func namedLeader(t *testing.T, c *minikafka.Cluster, asked *minikafka.Node) int32 {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(asked.Addr()), kgo.Dialer(c.DialContext))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	q := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
	m, err := q.RequestWith(deadline(t), cl.Broker(int(asked.ID())))
	if err != nil {
		t.Fatal(err)
	}
	return m.Topics[0].Partitions[0].Leader
}

// trigger sends a record that the accident fails.
func trigger(c *minikafka.Cluster) { _, _ = c.Unchecked().Produce("orders", 0, cluster.Values("a")...) }

func TestMetadataNamesTheDeadLeader(t *testing.T) {
	t.Parallel()
	for name, option := range map[string]minikafka.Option{
		"default timings": minikafka.InMemory(),
		"Kafka's timings": minikafka.KafkaTimings(),
		"short session":   minikafka.Config("broker.session.timeout.ms", "100"),
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, c *minikafka.Cluster) {
				old, other := c.Leader("orders", 0), c.Followers("orders", 0)[0]
				c.Accident(minikafka.UnnoticedCrash, "orders", 0)
				began := time.Now()
				trigger(c)
				time.Sleep(9900*time.Millisecond - time.Since(began))
				if got := namedLeader(t, c, other); got != old.ID() {
					t.Errorf("just before the end of the outage, metadata names broker %d", got)
				}
				if _, err := c.Dial("tcp", old.Addr()); err == nil {
					t.Error("the dead leader accepts connections")
				}
				time.Sleep(200 * time.Millisecond)
				if got := namedLeader(t, c, other); got != other.ID() {
					t.Errorf("just after the outage, metadata names broker %d", got)
				}
			}, option)
		})
	}
}

func TestUnnoticedCrashShowsEachMistake(t *testing.T) {
	t.Parallel()
	plain := kgo.DisableIdempotentWrite()
	for finding, options := range map[audit.Kind][]kgo.Opt{
		"":                  nil,
		audit.Lost:          {plain, kgo.RequiredAcks(kgo.LeaderAck())},
		audit.Duplicated:    {plain},
		audit.UnknownStored: {plain, kgo.RecordDeliveryTimeout(5 * time.Second)},
	} {
		t.Run(string(finding), func(t *testing.T) {
			virtual(t, func(t *testing.T, c *minikafka.Cluster) {
				c.Accept("lost")
				a := c.Accident(minikafka.UnnoticedCrash, "later", minikafka.AnyPartition)
				c.CreateTopic("later", 2)
				producer := client(t, c, append(options, kgo.Dialer(c.DialContext))...)
				err := producer.ProduceSync(deadline(t), &kgo.Record{Topic: "later", Value: []byte("a")}).FirstErr()
				producer.Close()
				a.Wait()
				r := c.Audit()
				var got audit.Kind
				for _, f := range r.Findings {
					got += f.Kind
				}
				if got != finding || (err != nil) != (finding == audit.UnknownStored) {
					t.Errorf("the send has returned %v: %v", err, r)
				}
			})
		})
	}
}

func TestUnnoticedCrashRefusesWhatCannotExist(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		for _, target := range []accident.Target{{Topic: "orders", Partition: 1}, {Topic: "two words"}, {Topic: "later", Partition: -2}} {
			_, err := accident.Arm(c.Unchecked(), accident.Accident{Kind: accident.UnnoticedCrash, Target: target})
			if !errors.Is(err, cluster.ErrUnknownTopic) {
				t.Errorf("%v: %v", target, err)
			}
		}
	})
}

func TestUnnoticedCrashIsRepairedWhateverTheTestDoes(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*minikafka.Cluster){
		"deletes the topic":   func(c *minikafka.Cluster) { c.DeleteTopic("orders") },
		"restarts the leader": func(c *minikafka.Cluster) { c.Broker(0).Restart() },
		"crashes the controller": func(c *minikafka.Cluster) {
			controller := c.Controller()
			controller.Crash()
			controller.Restart()
		},
		"crashes a follower": func(c *minikafka.Cluster) { c.Broker(1).Crash() },
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, c *minikafka.Cluster) {
				a := c.Accident(minikafka.UnnoticedCrash, "orders", 0)
				trigger(c)
				synctest.Wait()
				meanwhile(c)
				a.Wait()
				if state := c.Broker(0).State(); state != minikafka.Running {
					t.Errorf("the old leader is %s", state)
				}
			})
		})
	}
}

func TestUnnoticedCrashEndsWithItsTest(t *testing.T) {
	t.Parallel()
	shared := start(t).Unchecked()
	for _, name := range []string{"first", "second"} {
		t.Run(name, func(t *testing.T) {
			c := minikafka.Use(t, shared, minikafka.RequireNoLoss())
			if p := c.Partition("orders", 0); len(p.ISR) != 3 {
				t.Fatalf("the test begins with %+v", p)
			}
			c.Accident(minikafka.UnnoticedCrash, "orders", 0, minikafka.Outage(time.Hour))
			_, _ = shared.Produce("orders", 0, cluster.Values(name)...)
		})
	}
}
