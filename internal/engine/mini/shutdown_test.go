package mini_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// connectTo returns a connection that retries nothing.
func connectTo(t *testing.T, c *minikafka.Cluster, broker int32) *rawclient.Conn {
	t.Helper()
	nc, err := c.DialContext(t.Context(), "tcp", c.Broker(broker).Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	return rawclient.New(nc, "test")
}

func responseTo[R kmsg.Response](t *testing.T, conn *rawclient.Conn, q kmsg.Request) R {
	t.Helper()
	resp, err := conn.Request(q)
	if err != nil {
		t.Fatal(err)
	}
	return resp.(R)
}

func fetchOfOrders(maxWaitMs int32) *kmsg.FetchRequest {
	return &kmsg.FetchRequest{
		Version: 4, ReplicaID: -1, MaxWaitMillis: maxWaitMs, MinBytes: 1, MaxBytes: 1000,
		Topics: []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}}},
	}
}

func TestShutdownRefusesBeforeItCloses(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		option minikafka.Option
		lasts  time.Duration
	}{
		"fast timings":                      {minikafka.Brokers(2), 200 * time.Millisecond},
		"Kafka's timings":                   {minikafka.KafkaTimings(), 2 * time.Second},
		"a heartbeat beyond the time limit": {minikafka.Config("broker.heartbeat.interval.ms", "3600000"), 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1), row.option)
				conn := connectTo(t, c, 0)
				responseTo[*kmsg.FindCoordinatorResponse](t, conn, &kmsg.FindCoordinatorRequest{CoordinatorKey: "a"})
				began := time.Now()
				ended := make(chan error, 1)
				go func() { ended <- c.Unchecked().Brokers()[0].Shutdown() }()
				time.Sleep(row.lasts - time.Millisecond)
				fetched := responseTo[*kmsg.FetchResponse](t, conn, fetchOfOrders(0))
				if code := fetched.Topics[0].Partitions[0].ErrorCode; code != kerr.NotLeaderForPartition.Code {
					t.Errorf("a fetch gets %v", kerr.ErrorForCode(code))
				}
				for _, group := range []string{"a", "b"} { // Each broker has coordinated one of them.
					beat := responseTo[*kmsg.HeartbeatResponse](t, conn, &kmsg.HeartbeatRequest{Group: group, MemberID: "m"})
					if beat.ErrorCode != kerr.NotCoordinator.Code {
						t.Errorf("a heartbeat gets %v", kerr.ErrorForCode(beat.ErrorCode))
					}
				}
				if err := <-ended; err != nil || time.Since(began) != row.lasts {
					t.Errorf("the shutdown has ended after %v with %v, want %v", time.Since(began), err, row.lasts)
				}
			})
		})
	}
}

func TestShutdownClosesAllConnectionsTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1), minikafka.Config("controlled.shutdown.enable", "false"))
		conn := connectTo(t, c, 0)
		if err := conn.Send(fetchOfOrders(10)); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		c.Broker(0).Shutdown()
		if _, err := conn.ReadFrame(); err == nil {
			t.Error("a waiting fetch has got a response after the end of idle connections")
		}
	})
}

func TestCloseWaitsForNoHeartbeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, err := minikafka.New(minikafka.Brokers(3), minikafka.Topic("orders", 3), minikafka.KafkaTimings(), minikafka.DataDir(t.TempDir()))
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- c.Brokers()[0].Shutdown() }()
		synctest.Wait()
		began := time.Now()
		if err := c.Close(); err != nil || time.Since(began) > 0 {
			t.Errorf("Close has ended after %v with %v", time.Since(began), err)
		}
		if err := <-ended; err != nil {
			t.Errorf("the shutdown that was under way: %v", err)
		}
	})
}
