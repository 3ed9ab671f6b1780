// Package kafka is the engine that lets tests run on Apache Kafka: on a cluster that runs elsewhere, with [Connect], or on
// processes of an unpacked release, with [Start]. Clients connect through a proxy, which causes faults of requests, and
// audits them.
package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/engine/kafka/processes"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Cluster is a [cluster.Cluster] of Apache Kafka.
type Cluster struct {
	*proxy.Proxy
	config Config
	dir    string
	// processes is nil if the nodes run elsewhere, and controllers are the ids of its controllers.
	processes   *processes.Cluster
	controllers []int32
	// removeDir is set if dir is removed with the cluster.
	removeDir func() error
	// fencesLate is set if the processes run with Kafka's own timings.
	fencesLate bool

	linking sync.Mutex // held while a link is changed
	mu      sync.Mutex // guards the following
	nodes   map[name]*Node
	holds   map[*hold]struct{}

	closing sync.Once
	closed  chan struct{}
	audited *audit.Report // the last one; read after closed
	// latest saves Close an audit after the verdict. Each one waits long for brokers that are gone.
	latest atomic.Pointer[audit.Report]
	err    error // of Close; read after closed
}

// Config configures a [Cluster] behind a proxy.
type Config struct {
	cluster.ProxyConfig
	// Authority has issued the certificates of ClientTLS; nil means they come from elsewhere.
	Authority *security.Authority
	// Wait is how long methods wait for the cluster; zero means [proxy.Patience].
	Wait time.Duration
}

// Connect connects to a cluster that runs elsewhere.
func Connect(config Config) (*Cluster, error) {
	p, err := proxy.Start(config.ProxyConfig)
	if err != nil {
		return nil, err
	}
	c := newCluster(config)
	c.use(p)
	return c, nil
}

func newCluster(config Config) *Cluster {
	config.Wait = cmp.Or(config.Wait, proxy.Patience)
	return &Cluster{config: config, nodes: map[name]*Node{}, holds: map[*hold]struct{}{}, closed: make(chan struct{})}
}

// unsupported is the error of what cannot be done, and why.
func unsupported(why string) error { return fmt.Errorf("%w: %s", cluster.ErrUnsupported, why) }

var errElsewhere = unsupported("its nodes run elsewhere")

// deadline is how long a method may wait.
func (c *Cluster) deadline() (context.Context, context.CancelFunc) { return c.Stage().Deadline() }

// waitMs is the same time for the timeouts in requests.
func (c *Cluster) waitMs() int32 { return durations.Millis32(c.config.Wait) }

// ID implements [cluster.Cluster]. It is empty if no broker answers.
func (c *Cluster) ID() string {
	ctx, cancel := c.deadline()
	defer cancel()
	m, err := c.Metadata(ctx)
	if err != nil || m.ClusterID == nil {
		return ""
	}
	return *m.ClusterID
}

// DataDir implements [cluster.Cluster].
func (c *Cluster) DataDir() string { return c.dir }

// DialContext implements [cluster.Cluster].
func (c *Cluster) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", address)
}

// Close implements [cluster.Cluster]. It ends the nodes unless they run elsewhere.
func (c *Cluster) Close() error {
	c.closing.Do(func() {
		if c.Proxy != nil { // nil if the start has failed
			c.Stage().Close()
			c.audited = c.latest.Load()
			if isJudged := c.Stage().OwnerIsTest && !c.Stage().AwaitsVerdict(); !isJudged || c.audited == nil {
				c.audited = c.audit()
			}
			defer c.Proxy.Close()
		}
		if c.processes != nil {
			c.err = c.processes.Close()
		}
		if c.audited != nil {
			c.err = errors.Join(c.err, c.Stage().CheckNoLoss(c.audited))
		}
		if c.removeDir != nil {
			c.err = errors.Join(c.err, c.removeDir())
		}
		close(c.closed)
	})
	return c.err
}

// Audit implements [cluster.Cluster].
func (c *Cluster) Audit() *audit.Report { return c.Stage().Owner().Report() }

func (c *Cluster) audit(expected ...auditor.Expectation) *audit.Report {
	ctx, cancel := c.deadline()
	defer cancel()
	r := c.AuditExpecting(ctx, expected...)
	c.latest.Store(r)
	return r
}

// Fault implements [cluster.Cluster].
func (c *Cluster) Fault(all ...faults.Fault) (cluster.FaultHandle, error) {
	return c.Stage().AddFault(all...)
}

// Faults implements [cluster.Cluster].
func (c *Cluster) Faults() []cluster.FaultHandle {
	return c.Stage().FaultHandles()
}

// WaitRequest implements [cluster.Cluster].
func (c *Cluster) WaitRequest(which faults.Fault) error { return c.Stage().WaitRequest(which) }

// Chaos implements [cluster.Cluster].
func (c *Cluster) Chaos(uint64, cluster.ChaosOptions) (*cluster.ChaosRun, error) {
	return nil, unsupported("only minikafka's own brokers have chaos")
}
