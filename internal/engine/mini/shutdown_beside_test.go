package mini_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// Each helper is called in a cluster of three brokers. Broker 0 leads orders, broker 1 leads refunds, and broker 2 has
// the busy producer's topic, which no helper disturbs.
var helpers = map[string]func(*minikafka.Cluster){
	"AddBroker":       func(c *minikafka.Cluster) { c.AddBroker() },
	"RemoveBroker":    func(c *minikafka.Cluster) { c.RemoveBroker(0) },
	"Audit":           func(c *minikafka.Cluster) { c.Audit() },
	"Batches":         func(c *minikafka.Cluster) { c.Batches(); c.ResetBatches() },
	"Close":           func(c *minikafka.Cluster) { c.Close() },
	"Controller":      func(c *minikafka.Cluster) { c.Controller() },
	"Coordinator":     func(c *minikafka.Cluster) { c.Coordinator("g"); c.CommittedOffset("g", "orders", 0); c.Groups() },
	"MoveCoordinator": func(c *minikafka.Cluster) { c.MoveCoordinator("g", 0); c.MoveCoordinator("g", 2) },
	"TransactionCoordinator": func(c *minikafka.Cluster) {
		c.TransactionCoordinator("t")
		c.MoveTransactionCoordinator("t", 0)
		c.Transactions()
	},
	"CreateTopic":    func(c *minikafka.Cluster) { c.CreateTopic("new", 3); c.WaitLeader("new", 2) },
	"DeleteTopic":    func(c *minikafka.Cluster) { c.DeleteTopic("orders"); c.Topics() },
	"EmptyTopic":     func(c *minikafka.Cluster) { c.EmptyTopic("orders") },
	"SetTopicConfig": func(c *minikafka.Cluster) { c.SetTopicConfig("orders", "retention.ms", "-1") },
	"Produce":        func(c *minikafka.Cluster) { c.Produce("refunds", 0, minikafka.Values("a")...) },
	"Records":        func(c *minikafka.Cluster) { c.Records("orders"); c.Broker(0).Records("orders", 0) },
	"ExpectCount":    func(c *minikafka.Cluster) { c.ExpectCount("orders", 1); c.Audit() },
	"Leader":         func(c *minikafka.Cluster) { c.Leader("refunds", 0); c.Followers("refunds", 0) },
	"MoveLeader":     func(c *minikafka.Cluster) { c.MoveLeader("orders", 0, 2) },
	"Status":         func(c *minikafka.Cluster) { c.Status(); c.Partition("orders", 0) },
	"WaitHealthy":    func(c *minikafka.Cluster) { c.WaitHealthy() },
	"Fault": func(c *minikafka.Cluster) {
		c.Fault(minikafka.Fault{APIs: []string{"Fetch"}, Error: "UNKNOWN_SERVER_ERROR"}).Hits()
	},
	"Isolate": func(c *minikafka.Cluster) { c.Isolate(c.Broker(0)); c.Heal() },
	"HoldReplication": func(c *minikafka.Cluster) {
		release := c.HoldReplication("orders", 0)
		release()
	},
	"CloseClientConnections": func(c *minikafka.Cluster) { c.Broker(0).CloseClientConnections() },
	"Disk":                   func(c *minikafka.Cluster) { c.Broker(0).Disk(minikafka.Disk{SlowReads: time.Second}) },
	"Pause":                  func(c *minikafka.Cluster) { c.Broker(0).Pause(); c.Broker(0).Resume() },
	"Crash":                  func(c *minikafka.Cluster) { c.Broker(0).Crash(); rejoin(c, c.Broker(0)) },
	"PowerOff":               func(c *minikafka.Cluster) { c.Broker(0).PowerOff(); rejoin(c, c.Broker(0)) },
	"Shutdown":               func(c *minikafka.Cluster) { c.Broker(0).Shutdown(); rejoin(c, c.Broker(0)) },
	"RestartAt":              func(c *minikafka.Cluster) { c.Broker(0).Shutdown(); c.Broker(0).RestartAt("127.0.0.1:0") },
	"Elect": func(c *minikafka.Cluster) {
		c.Broker(0).Shutdown()
		rejoin(c, c.Broker(0))
		c.Elect("orders", 0, false)
	},
	"faults of links": func(c *minikafka.Cluster) {
		c.Cut(c.Broker(0), c.Broker(1))
		c.Delay(c.Broker(1), c.Broker(0), time.Second, 0)
		c.Lose(c.Broker(0), c.Broker(2), 0.5)
		c.Split(c.Broker(0))
		c.Heal()
	},
	"RestartAs": func(c *minikafka.Cluster) {
		c.Broker(0).Shutdown()
		c.Broker(0).RestartAs("4.4")
		c.WaitISR("orders", 0)
	},
	"Sent": func(c *minikafka.Cluster) { c.Sent("orders", "a book", nil); c.Audit() },
	"a controller's Shutdown": func(c *minikafka.Cluster) {
		controller := c.Controller()
		controller.Shutdown()
		controller.Restart()
	},
}

// rejoin restarts a broker, and waits until it is in sync.
func rejoin(c *minikafka.Cluster, n *minikafka.Node) {
	n.Restart()
	c.WaitHealthy()
}

func startForHelpers(t *testing.T) *minikafka.Cluster {
	t.Helper()
	c := minikafka.Start(t, minikafka.Brokers(3),
		minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)),
		minikafka.Topic("refunds", 1, minikafka.Replicas(0, 1, 2, 0)),
		minikafka.Topic("busy", 1, minikafka.Replicas(0, 2)))
	c.Produce("orders", 0, minikafka.Values("a book")...)
	return c
}

// beginShutdown returns while broker 1 waits for the heartbeat that ends its shutdown. The broker then restarts.
func beginShutdown(t *testing.T, c *minikafka.Cluster) (await func()) {
	t.Helper()
	ended := make(chan error, 1)
	go func() {
		n := c.Unchecked().Brokers()[1]
		ended <- n.Shutdown()
		_ = n.Restart() // The cluster may have closed.
		close(ended)
	}()
	synctest.Wait()
	if state := c.Broker(1).State(); state != minikafka.Stopping {
		t.Fatalf("broker 1 is %s", state)
	}
	return func() {
		for err := range ended {
			if err != nil {
				t.Error(err)
			}
		}
	}
}

// keepBusy calls send until stop is called, which keeps the clock from moving. A wait for a timer ends only when
// keepBusy gives up. That fails the test, and so does an error of send, after which nothing would be busy.
func keepBusy(t *testing.T, send func() error) (stop func()) {
	t.Helper()
	const giveUpAfter = 100_000
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for range giveUpAfter {
			if notify.Closed(stopping) {
				return
			}
			if err := send(); err != nil {
				t.Errorf("the busy producer has stopped: %v", err)
				return
			}
		}
		t.Error("the call has not returned beside the busy producer")
	}()
	return func() {
		close(stopping)
		<-stopped
	}
}

func requestWith(topic, value string) *kmsg.ProduceRequest {
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch(value).Bytes()}}
	topics := []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}}
	return &kmsg.ProduceRequest{Version: 9, Acks: 1, TimeoutMillis: 1000, Topics: topics}
}

// sender returns a function that sends one record to a broker, and ignores the response's error code.
func sender(t *testing.T, c *minikafka.Cluster, broker int32, topic, value string) func() error {
	t.Helper()
	conn := connectTo(t, c, broker)
	q := requestWith(topic, value)
	return func() error {
		_, err := conn.Request(q)
		return err
	}
}

func TestHelpersReturnBesideShutdownsAndBusyProducers(t *testing.T) {
	t.Parallel()
	for name, helper := range helpers {
		for _, beside := range []string{"a shutdown", "a busy producer", "a shutdown and a busy producer"} {
			t.Run(name+" beside "+beside, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					c := startForHelpers(t)
					if strings.Contains(beside, "shutdown") {
						defer beginShutdown(t, c)()
					}
					if strings.Contains(beside, "producer") {
						send := sender(t, c, 2, "busy", "a")
						defer keepBusy(t, func() error {
							if err := send(); name != "Close" { // Close ends the producer's connection.
								return err
							}
							return nil
						})()
					}
					helper(c)
				})
			})
		}
	}
}

func TestRollingRestartReturnsBesideProduce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 3))
		defer keepBusy(t, func() error {
			_, _ = c.Unchecked().Produce("orders", 0, minikafka.Values("a")...) // It can fail when the leader moves.
			return nil
		})()
		for _, n := range c.Brokers() {
			n.Shutdown()
			rejoin(c, n)
		}
	})
}

// Such a loop fills the queue of a client that waits for a timer after a refusal.
func TestShutdownsReturnBesideALoopThatReachesNoBroker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startForHelpers(t)
		began := time.Now()
		var stopping sync.WaitGroup
		for _, n := range c.Brokers()[:2] {
			stopping.Go(n.Shutdown)
		}
		defer stopping.Wait()
		// With one thread, the two shutdowns take over 20 s.
		for deadline := realNow() + 180; c.Broker(0).State() != minikafka.ShutDown || c.Broker(1).State() != minikafka.ShutDown; {
			if realNow() > deadline {
				t.Fatal("the shutdowns have not ended")
			}
		}
		if time.Since(began) > 0 {
			t.Error("the loop has let the clock move")
		}
	})
}

// realNow returns the seconds of the system's clock, also in a bubble.
func realNow() int64 {
	var now syscall.Timeval
	_ = syscall.Gettimeofday(&now)
	return now.Nano() / 1e9
}

func TestOnlyAStandingClockShortensAShutdown(t *testing.T) {
	t.Parallel()
	const heartbeat = 200 * time.Millisecond
	for _, row := range []struct {
		before, requests, bytes int // before is the number of requests before the shutdown
		pause, lasts            time.Duration
	}{
		{before: 5, requests: 99, lasts: heartbeat},
		{before: 5, requests: 100, lasts: 0},
		{requests: 104, lasts: heartbeat}, // The first five of a connection hardly count.
		{requests: 105, lasts: 0},
		{before: 300, requests: 99, lasts: heartbeat},
		{requests: 300, pause: time.Microsecond, lasts: heartbeat},
		{requests: 3, bytes: 1_000_000, lasts: heartbeat},
		{requests: 4, bytes: 1_000_000, lasts: 0},
	} {
		t.Run(fmt.Sprintf("%+v", row), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := startForHelpers(t)
				send := sender(t, c, 2, "orders", strings.Repeat("a", row.bytes)) // Refused requests count too.
				sendAll := func(requests int) {
					for range requests {
						time.Sleep(row.pause)
						if err := send(); err != nil {
							t.Fatal(err)
						}
					}
				}
				sendAll(row.before)
				began := time.Now()
				await := beginShutdown(t, c)
				sendAll(row.requests)
				await()
				if lasted := time.Since(began); lasted != row.lasts {
					t.Errorf("the shutdown has lasted %v, want %v", lasted, row.lasts)
				}
			})
		})
	}
}

func TestClientsMayStartDuringAShutdown(t *testing.T) {
	t.Parallel()
	// Each client makes five requests. So many of them can only be a loop that connects again and again.
	for clients, lasts := range map[int]time.Duration{399: 200 * time.Millisecond, 400: 0} {
		t.Run(fmt.Sprint(clients, " clients"), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := startForHelpers(t)
				began := time.Now()
				await := beginShutdown(t, c)
				for range clients {
					conn := connectTo(t, c, 2)
					for range 5 {
						responseTo[*kmsg.MetadataResponse](t, conn, &kmsg.MetadataRequest{Version: 9})
					}
				}
				await()
				if lasted := time.Since(began); lasted != lasts {
					t.Errorf("the shutdown has lasted %v, want %v", lasted, lasts)
				}
			})
		})
	}
}

func TestUnreadRequestsShortenAShutdownToo(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startForHelpers(t)
		c.Accept("lost")
		began := time.Now()
		await := beginShutdown(t, c)
		conn := connectTo(t, c, 1)
		q := requestWith("refunds", "a")
		q.Acks = 0 // The broker closes the connection when it refuses the first one.
		if err := conn.Write(bytes.Repeat(conn.Frame(q), 105)); err != nil {
			t.Fatal(err)
		}
		if await(); time.Since(began) > 0 {
			t.Errorf("the shutdown has lasted %v", time.Since(began))
		}
	})
}

func TestCreateTopicWaitsOnlyForAShutdownInItsWay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startForHelpers(t)
		defer beginShutdown(t, c)()
		began := time.Now()
		c.CreateTopic("two", 1, minikafka.ReplicationFactor(2))
		if err := c.Unchecked().CreateTopic(cluster.Topic{Name: "orders", Partitions: 1}); !errors.Is(err, election.ErrTopicExists) {
			t.Errorf("an existing topic gets %v", err)
		}
		three := []kmsg.CreateTopicsRequestTopic{{Topic: "three", NumPartitions: 1, ReplicationFactor: 3}}
		q := &kmsg.CreateTopicsRequest{Version: 5, Topics: three, TimeoutMillis: 1000}
		refusal := responseTo[*kmsg.CreateTopicsResponse](t, connectTo(t, c, 0), q)
		if code := refusal.Topics[0].ErrorCode; code != kerr.InvalidReplicationFactor.Code {
			t.Errorf("a client gets %v", kerr.ErrorForCode(code))
		}
		if waited := time.Since(began); waited > 0 {
			t.Errorf("these calls have waited for %v", waited)
		}
		c.CreateTopic("three", 1)
		if replicas := c.Partition("three", 0).Replicas; len(replicas) != 3 {
			t.Errorf("the topic has the replicas %v, want three", replicas)
		}
	})
}
