package adapter

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Cluster returns the cluster of the run, which is in the parent. It only has what a client needs to connect.
func (c *Child) Cluster() cluster.Cluster { return remote{c} }

type remote struct{ child *Child }

func (r remote) ID() string        { return r.child.ClusterID }
func (r remote) Addrs() []string   { return slices.Clone(r.child.Addrs) }
func (r remote) Bootstrap() string { return strings.Join(r.child.Addrs, ",") }

func (remote) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", address)
}

func (r remote) ClientTLS(name string) (*tls.Config, error) {
	response, err := r.child.ask(message{Verb: verbCertificate, Text: name})
	if err != nil {
		return nil, err
	}
	return response.Certificate.config()
}

func (r remote) OAuthToken(user string, lifetime time.Duration) (string, error) {
	response, err := r.child.ask(message{Verb: verbToken, Text: user, Lifetime: lifetime})
	return response.Text, err
}

// Unavailable ends the test, because the user has called a method that needs the cluster itself. It returns the value for a panic,
// which keeps the caller from continuing.
func Unavailable() string {
	reason := "with Processes, the cluster is in another process, so " + calledMethod() + " cannot work: use only Addrs, Bootstrap, " +
		"ID, Dial, DialContext, ClientTLS and OAuthToken, and set the cluster up with options such as minikafka.Topic"
	refuse(reason)
	return reason
}

// calledMethod names the function with which the user's code has entered minikafka, and the line of that call.
func calledMethod() string {
	counters := make([]uintptr, 30)
	frames := runtime.CallersFrames(counters[:runtime.Callers(1, counters)])
	for method := ""; ; {
		frame, _ := frames.Next()
		if !strings.HasPrefix(frame.Function, "github.com/minikafka/minikafka") || strings.HasSuffix(frame.File, "_test.go") {
			return fmt.Sprintf("%s (%s:%d)", method, path.Base(frame.File), frame.Line)
		}
		method = frame.Function[strings.LastIndexByte(frame.Function, '.')+1:]
	}
}

// All other methods are unavailable. ClientFiles is among them because the parent would have to link its templates.

func (remote) Stage() *engine.Stage { panic(Unavailable()) }

func (remote) ClientFiles(string) error { panic(Unavailable()) }

func (remote) DataDir() string { panic(Unavailable()) }

func (remote) Close() error { panic(Unavailable()) }

func (remote) Fault(...faults.Fault) (cluster.FaultHandle, error) { panic(Unavailable()) }

func (remote) Faults() []cluster.FaultHandle { panic(Unavailable()) }

func (remote) WaitRequest(faults.Fault) error { panic(Unavailable()) }

func (remote) Chaos(uint64, cluster.ChaosOptions) (*cluster.ChaosRun, error) { panic(Unavailable()) }

func (remote) Audit() *audit.Report { panic(Unavailable()) }

func (remote) Batches() cluster.BatchReport { panic(Unavailable()) }

func (remote) ResetBatches() { panic(Unavailable()) }

func (remote) Status() cluster.Status { panic(Unavailable()) }

func (remote) Broker(int32) (cluster.Node, error) { panic(Unavailable()) }

func (remote) Brokers() []cluster.Node { panic(Unavailable()) }

func (remote) AddBroker() (cluster.Node, error) { panic(Unavailable()) }

func (remote) RemoveBroker(int32) error { panic(Unavailable()) }

func (remote) Controller() (cluster.Node, error) { panic(Unavailable()) }

func (remote) Controllers() []cluster.Node { panic(Unavailable()) }

func (remote) Leader(string, int32) (cluster.Node, error) { panic(Unavailable()) }

func (remote) Coordinator(string) (cluster.Node, error) { panic(Unavailable()) }

func (remote) TransactionCoordinator(string) (cluster.Node, error) { panic(Unavailable()) }

func (remote) Split(...cluster.Node) error { panic(Unavailable()) }

func (remote) Cut(cluster.Node, cluster.Node) error { panic(Unavailable()) }

func (remote) Lose(cluster.Node, cluster.Node, float64) error { panic(Unavailable()) }

func (remote) Heal() error { panic(Unavailable()) }

func (remote) HoldReplication(string, int32) (func(), error) { panic(Unavailable()) }

func (remote) CreateTopic(cluster.Topic) error { panic(Unavailable()) }

func (remote) DeleteTopic(string) error { panic(Unavailable()) }

func (remote) Topics() []string { panic(Unavailable()) }

func (remote) Partition(string, int32) (cluster.PartitionState, error) { panic(Unavailable()) }

func (remote) Elect(string, int32, bool) (cluster.Node, error) { panic(Unavailable()) }

func (remote) Produce(string, int32, ...cluster.Record) (int64, error) { panic(Unavailable()) }

func (remote) Records(string, ...int32) ([]cluster.Record, error) { panic(Unavailable()) }

func (remote) Read(*cluster.Reading) ([]cluster.Record, error) { panic(Unavailable()) }

func (remote) Groups() ([]cluster.GroupState, error) { panic(Unavailable()) }

func (remote) Group(string) (cluster.GroupState, error) { panic(Unavailable()) }

func (remote) Transactions() ([]cluster.TransactionState, error) { panic(Unavailable()) }

func (remote) Transaction(string) (cluster.TransactionState, error) { panic(Unavailable()) }

func (remote) Wait(string, func() bool) error { panic(Unavailable()) }

func (remote) WaitLeader(string, int32) (cluster.Node, error) { panic(Unavailable()) }

func (remote) WaitISR(string, int32, ...int32) error { panic(Unavailable()) }

func (remote) WaitISRContext(context.Context, string, int32, ...int32) error { panic(Unavailable()) }

func (remote) WaitHealthy() error { panic(Unavailable()) }

func (remote) WaitHealthyContext(context.Context) error { panic(Unavailable()) }

func (remote) Delay(cluster.Node, cluster.Node, time.Duration, time.Duration) error {
	panic(Unavailable())
}

func (remote) WaitLeaderContext(context.Context, string, int32) (cluster.Node, error) {
	panic(Unavailable())
}
