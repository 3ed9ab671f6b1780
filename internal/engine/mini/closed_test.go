package mini_test

import (
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Whatever is asked of a cluster that has been closed fails, and says so.
func TestUseAfterClose(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1))
	c.Chaos(1, cluster.ChaosOptions{For: time.Hour, Every: time.Hour})
	var fault *minikafka.FaultHandle
	if err := try(c, func(c *minikafka.Cluster) {
		fault = c.Fault(faults.Fault{Effect: faults.Observe})
		c.Close()
		fault.Wait(1)
	}); !errors.Is(err, cluster.ErrClosed) {
		t.Errorf("waiting for a request: %v", err)
	}
	c.Close()
	fails := map[string]func(c *minikafka.Cluster){
		"Crash":                      func(c *minikafka.Cluster) { c.Broker(0).Crash() },
		"PowerOff":                   func(c *minikafka.Cluster) { c.Broker(0).PowerOff() },
		"Shutdown":                   func(c *minikafka.Cluster) { c.Broker(0).Shutdown() },
		"Restart":                    func(c *minikafka.Cluster) { c.Broker(0).Restart() },
		"Pause":                      func(c *minikafka.Cluster) { c.Broker(0).Pause() },
		"Resume":                     func(c *minikafka.Cluster) { c.Broker(0).Resume() },
		"Disk":                       func(c *minikafka.Cluster) { c.Broker(0).Disk(cluster.Disk{}) },
		"CloseClientConnections":     func(c *minikafka.Cluster) { c.Broker(0).CloseClientConnections() },
		"Crash of a controller":      func(c *minikafka.Cluster) { c.Controllers()[0].Crash() },
		"Pause of a controller":      func(c *minikafka.Cluster) { c.Controllers()[0].Pause() },
		"Restart of one":             func(c *minikafka.Cluster) { c.Controllers()[0].Restart() },
		"AddBroker":                  func(c *minikafka.Cluster) { c.AddBroker() },
		"RemoveBroker":               func(c *minikafka.Cluster) { c.RemoveBroker(1) },
		"Controller":                 func(c *minikafka.Cluster) { c.Controller() },
		"Split":                      func(c *minikafka.Cluster) { c.Split(c.Broker(0)) },
		"Cut":                        func(c *minikafka.Cluster) { c.Cut(c.Broker(0), c.Broker(1)) },
		"Delay":                      func(c *minikafka.Cluster) { c.Delay(c.Broker(0), c.Broker(1), 1, 1) },
		"Lose":                       func(c *minikafka.Cluster) { c.Lose(c.Broker(0), c.Broker(1), 1) },
		"Expect":                     func(c *minikafka.Cluster) { c.Expect("orders") },
		"ExpectCount":                func(c *minikafka.Cluster) { c.ExpectCount("orders", 1) },
		"Sent":                       func(c *minikafka.Cluster) { c.Sent("orders", "order-1", nil) },
		"Heal":                       func(c *minikafka.Cluster) { c.Heal() },
		"HoldReplication":            func(c *minikafka.Cluster) { c.HoldReplication("orders", 0) },
		"Fault":                      func(c *minikafka.Cluster) { c.Fault(faults.Fault{Error: "REQUEST_TIMED_OUT"}) },
		"Chaos":                      func(c *minikafka.Cluster) { c.Chaos(1, cluster.ChaosOptions{For: time.Hour}) },
		"Elect":                      func(c *minikafka.Cluster) { c.Elect("orders", 0, false) },
		"CreateTopic":                func(c *minikafka.Cluster) { c.CreateTopic("more", 1) },
		"DeleteTopic":                func(c *minikafka.Cluster) { c.DeleteTopic("orders") },
		"EmptyTopic":                 func(c *minikafka.Cluster) { c.EmptyTopic("orders") },
		"Produce":                    func(c *minikafka.Cluster) { c.Produce("orders", 0, minikafka.Values("x")...) },
		"Records":                    func(c *minikafka.Cluster) { c.Records("orders", 0) },
		"Produce on a broker":        func(c *minikafka.Cluster) { c.Broker(0).Produce("orders", 0, minikafka.Values("x")...) },
		"Records of a broker":        func(c *minikafka.Cluster) { c.Broker(0).Records("orders", 0) },
		"Partition":                  func(c *minikafka.Cluster) { c.Partition("orders", 0) },
		"Leader":                     func(c *minikafka.Cluster) { c.Leader("orders", 0) },
		"WaitLeader":                 func(c *minikafka.Cluster) { c.WaitLeader("orders", 0) },
		"Followers":                  func(c *minikafka.Cluster) { c.Followers("orders", 0) },
		"SetTopicConfig":             func(c *minikafka.Cluster) { c.SetTopicConfig("orders", "retention.ms", "1") },
		"WaitISR":                    func(c *minikafka.Cluster) { c.WaitISR("orders", 0) },
		"WaitHealthy":                func(c *minikafka.Cluster) { c.WaitHealthy() },
		"Wait":                       func(c *minikafka.Cluster) { c.Wait("nothing", func() bool { return false }) },
		"WaitRequest":                func(c *minikafka.Cluster) { c.WaitRequest(faults.Fault{}) },
		"Group":                      func(c *minikafka.Cluster) { c.Group("readers") },
		"CommittedOffset":            func(c *minikafka.Cluster) { c.CommittedOffset("readers", "orders", 0) },
		"Coordinator":                func(c *minikafka.Cluster) { c.Coordinator("readers") },
		"Transaction":                func(c *minikafka.Cluster) { c.Transaction("copy") },
		"TransactionCoordinator":     func(c *minikafka.Cluster) { c.TransactionCoordinator("copy") },
		"Accident":                   func(c *minikafka.Cluster) { c.Accident(minikafka.CrashBeforeWrite, "orders", 0) },
		"GroupAccident":              func(c *minikafka.Cluster) { c.GroupAccident(minikafka.CrashBeforeWrite, "readers") },
		"TransactionAccident":        func(c *minikafka.Cluster) { c.TransactionAccident(minikafka.CrashBeforeWrite, "copy") },
		"Isolate":                    func(c *minikafka.Cluster) { c.Isolate(c.Broker(0)) },
		"MoveLeader":                 func(c *minikafka.Cluster) { c.MoveLeader("orders", 0, 1) },
		"MoveCoordinator":            func(c *minikafka.Cluster) { c.MoveCoordinator("readers", 1) },
		"MoveTransactionCoordinator": func(c *minikafka.Cluster) { c.MoveTransactionCoordinator("copy", 1) },
	}
	for name, do := range fails {
		if err := try(c, do); !errors.Is(err, cluster.ErrClosed) {
			t.Errorf("%s: %v, want %v", name, err, cluster.ErrClosed)
		}
	}
	// What only looks goes on: a report of a test may need it.
	if s := c.Status(); len(s.Brokers) != 2 || len(c.Addrs()) != 2 || c.Broker(0).State() == cluster.Running {
		t.Errorf("the status of a closed cluster: %+v", s)
	}
	if fault.Hits() != 0 || len(c.Unchecked().Faults()) != 1 || len(c.Batches().Producers) != 0 || len(c.Unchecked().Topics()) != 0 {
		t.Errorf("a closed cluster has %d faults, %d producers and topics %v", len(c.Unchecked().Faults()), len(c.Batches().Producers), c.Unchecked().Topics())
	}
	fault.Remove()
	looks := []string{
		"Accept", "Addrs", "Audit", "Batches", "Bootstrap", "Broker", "Brokers", "ClientTLS", "Close", "Controllers", "Dial", "DialContext",
		"DataDir", "Faults", "FirstRun", "For", "Groups", "ID", "OAuthToken", "ResetBatches", "Status", "Topics", "Transactions", "Unchecked",
	}
	for method := range reflect.TypeFor[*minikafka.Cluster]().Methods() {
		if fails[method.Name] == nil && !slices.Contains(looks, method.Name) {
			t.Errorf("what does %s do on a closed cluster?", method.Name)
		}
	}
}

// try returns the error with which a method of the cluster would fail its test.
func try(c *minikafka.Cluster, f func(*minikafka.Cluster)) error {
	return faketest.Try(func(t *faketest.T) { f(c.For(t)) })
}
