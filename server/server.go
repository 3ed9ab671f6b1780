package server

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/protocol/wire"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/acls"
	"github.com/minikafka/minikafka/server/internal/clientlog"
	"github.com/minikafka/minikafka/server/internal/groups"
	"github.com/minikafka/minikafka/server/internal/quotas"
	"github.com/minikafka/minikafka/server/internal/recordapi"
	"github.com/minikafka/minikafka/server/internal/txnapi"
)

// Server is one running broker, from [Start] to Crash, PowerOff, Halt or Shutdown: a
// [broker.Broker], its listeners and its connections (BrokerServer).
type Server struct {
	*broker.Broker
	listeners []*listener
	accepting chan struct{} // closed when the listeners accept connections
	conns     connections
	sessions  *recordapi.FetchSessions
	acls      *acls.Authorizer // nil: clients may do everything
	meters    *quotas.Meters
	budget    *wire.Budget // limits the memory of large requests in progress
	// buffers has *[]byte for responses. It is a pointer, because Go keeps a pool for two more
	// collections, and would keep an ended broker with it.
	buffers *sync.Pool
	endOnce sync.Once
	dying   atomic.Bool // the broker ends as a killed process does

	unknownTopics clientlog.UnknownTopics
	errors        clientlog.Errors
}

// defaultRequestMemory is the limit of Server.budget unless queued.max.request.bytes is set.
const defaultRequestMemory = 256 << 20

// Start opens the broker's file, listens, and joins the cluster. It returns when the
// listeners are open; [broker.Broker.Ready] is closed when clients can use the broker. Errors
// say what to change, such as an address or a file in use.
func Start(c broker.Config) (*Server, error) {
	s := newServer(c)
	if err := s.OpenFile(); err != nil {
		return nil, err
	}
	err := s.listen()
	if err == nil {
		err = s.Join(s.accepting)
	}
	if err != nil {
		s.closeListeners()
		_ = s.DB.Close()
		return nil, err
	}
	s.Spawn(func() { s.unknownTopics.NoteDeletions(s.Broker) })
	s.Spawn(s.serve)
	return s, nil
}

func newServer(c broker.Config) *Server {
	s := &Server{accepting: make(chan struct{}), buffers: &sync.Pool{}}
	if c.Release == nil {
		c.Release, _ = release.Find(release.Latest)
	}
	s.Broker = broker.New(c)
	s.sessions = recordapi.NewFetchSessions(int(s.Settings.MaxIncrementalFetchSessionCacheSlots))
	s.acls, s.meters = acls.New(s.Settings), quotas.New(s.Settings)
	s.APIs = apis(s.sessions)
	s.NewCoordinators(txnapi.FinishTransaction)
	memory := s.Settings.QueuedMaxRequestBytes
	if memory <= 0 {
		memory = defaultRequestMemory
	}
	s.budget = wire.NewBudget(int(memory))
	s.Configured = s.conns.allow
	s.conns.allow(s.Settings)
	return s
}

// CloseClientConnections resets every connection; the listeners stay open.
func (s *Server) CloseClientConnections() {
	for _, c := range s.conns.list(false) {
		c.reset()
	}
}

// Awaited is [groups.Shard.Awaited] for the groups that the broker coordinates.
func (s *Server) Awaited(ctx context.Context, group string) map[string]time.Duration {
	r := &broker.Request{Ctx: ctx, Broker: s.Broker}
	left, _ := broker.ReadGroups(r, s.GroupPartition(group), func(shard *groups.Shard, _ int64) (map[string]time.Duration, error) {
		return shard.Awaited(group), nil
	})
	return left // After an error, another broker coordinates the group.
}
