package kafka_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine/kafka"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// hopelessWaits returns waits for things that never happen in the cluster.
func hopelessWaits(t *testing.T, c cluster.Cluster) map[string]func() error {
	t.Helper()
	produce := minikafka.Fault{APIs: []string{"Produce"}, Effect: minikafka.Observe}
	fault, err := c.Fault(produce)
	if err != nil {
		t.Fatal(err)
	}
	listed := c.Faults()[0]
	return map[string]func() error{
		"Wait":                 func() error { return c.Wait("nothing", func() bool { return false }) },
		"WaitISR":              func() error { return c.WaitISR("orders", 0, 7) },
		"WaitRequest":          func() error { return c.WaitRequest(produce) },
		"Wait of a fault":      func() error { return fault.Wait(1) },
		"Wait of a listed one": func() error { return listed.Wait(1) },
		"WaitLeader": func() error {
			_, err := c.WaitLeader("unknown", 0)
			return err
		},
	}
}

// TestWaitsFromOutside checks that waits end with the same errors as those of minikafka's own engine.
func TestWaitsFromOutside(t *testing.T) {
	t.Parallel()
	const limit = 100 * time.Millisecond
	brokers := minikafka.Start(t, minikafka.Topic("orders", 1))
	outside, err := kafka.Connect(kafka.Config{ProxyConfig: cluster.ProxyConfig{To: brokers.Addrs()}, Wait: limit})
	if err != nil {
		t.Fatal(err)
	}
	waits := hopelessWaits(t, outside)
	waits["WaitHealthy"] = outside.WaitHealthy
	waits["Records"] = func() error {
		_, err := outside.Records("orders")
		return err
	}
	brokers.Broker(0).Crash()
	wantAll := func(want error) {
		var all sync.WaitGroup
		for name, wait := range waits {
			all.Go(func() {
				begin := time.Now()
				err := wait()
				if !errors.Is(err, want) {
					t.Errorf("%s: got %v, want %v", name, err, want)
				}
				if time.Since(begin) >= proxy.Patience {
					t.Errorf("%s ignores the cluster's time limit", name)
				}
			})
		}
		all.Wait()
	}
	wantAll(cluster.ErrTimeout)
	if err := outside.Close(); err != nil {
		t.Fatal(err)
	}
	wantAll(cluster.ErrClosed)
}

func TestTimeoutsAreWordedTheSameFromOutside(t *testing.T) {
	t.Parallel()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, side := range bothSides(t, minikafka.Start(t, minikafka.Topic("orders", 1))) {
		_, noLeader := side.WaitLeaderContext(ended, "unknown", 0)
		for what, err := range map[string]error{
			"a leader of unknown/0":         noLeader,
			"the ISR of orders/0 to be [7]": side.WaitISRContext(ended, "orders", 0, 7),
		} {
			text := fmt.Sprint(err)
			if !strings.HasPrefix(text, "minikafka: timed out waiting for "+what) {
				t.Errorf("%s: the wait for %s ends with: %s", name, what, text)
			}
			if strings.Count(text, "timed out") != 1 || strings.Count(text, "the cluster now:") != 1 {
				t.Errorf("%s: want the timeout and the state once each, got: %s", name, text)
			}
		}
	}
}

func TestRequestEndsWithItsBrokerFromOutside(t *testing.T) {
	t.Parallel()
	brokers := minikafka.Start(t, minikafka.Topic("orders", 1))
	outside := minikafka.Connect(t, brokers.Addrs()...)
	afterCrash := make(chan error, 1)
	held := outside.Fault(minikafka.Fault{APIs: []string{"Produce"}, Handle: func(q *faults.Request) (kmsg.Response, error) {
		<-q.Context.Done()
		resp, err := q.Work()
		afterCrash <- err
		return resp, err
	}})
	client, err := kgo.NewClient(kgo.SeedBrokers(outside.Addrs()...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	client.Produce(t.Context(), kgo.StringRecord("a"), nil)
	held.Wait(1)
	brokers.Broker(0).Crash()
	brokers.Broker(0).Restart()
	outside.Wait("the context of the request to end", func() bool { return len(afterCrash) > 0 })
	if err := <-afterCrash; !errors.Is(err, faults.ErrClosed) {
		t.Errorf("Work after the crash: got %v, want %v", err, faults.ErrClosed)
	}
}

func TestHandleNoticesThatItsClientHasGone(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not show that a client has closed a connection with unread requests")
	}
	for name, side := range bothSides(t, minikafka.Start(t)) {
		for _, requests := range []int{1, 3} {
			t.Run(fmt.Sprintf("%s/%d requests", name, requests), func(t *testing.T) {
				var noticed atomic.Bool
				held, err := side.Fault(minikafka.Fault{APIs: []string{"ListGroups"}, ClientID: t.Name(), Handle: func(q *faults.Request) (kmsg.Response, error) {
					<-q.Context.Done()
					noticed.Store(true)
					return nil, q.Context.Err()
				}})
				conn, dialErr := net.Dial("tcp", side.Addrs()[0])
				if err := errors.Join(err, dialErr); err != nil {
					t.Fatal(err)
				}
				client := rawclient.New(conn, t.Name())
				for range requests {
					if err := errors.Join(client.Send(kmsg.NewPtrListGroupsRequest()), held.Wait(1)); err != nil {
						t.Fatal(err)
					}
				}
				if noticed.Load() {
					t.Fatal("the context has ended while the client is waiting")
				}
				if err := errors.Join(client.Close(), side.Wait("the context of the request to end", noticed.Load)); err != nil {
					t.Fatal(err)
				}
			})
		}
	}
}
