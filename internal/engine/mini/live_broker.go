package mini

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server"
	"github.com/minikafka/minikafka/server/broker"
)

// liveBroker is what the cluster uses of a broker, from one start until the broker ends.
//
// No field or method signature of this package may name [server.Server] itself. Its fields lead to
// the generic types of the coordinators, and the compiler instantiates such types again in every
// package that can reach them. That would add seconds to each edit of a user's test.
type liveBroker struct {
	brokerServer
	DB         *log.DB
	Replicas   *replication.Manager
	Controller broker.Controller
	// Listeners have their complete addresses, also where the config asked for any free port.
	Listeners []broker.Listener
	// ControlledShutdown is controlled.shutdown.enable.
	ControlledShutdown bool
}

// brokerServer lists the methods of [server.Server] that the cluster calls.
type brokerServer interface {
	// The broker's state, and the channels that signal its changes.
	Ready() <-chan struct{}
	Image() *election.Image
	Changed() <-chan struct{}
	Coordinates(topic string, partition int32) bool
	CoordinatorsChanged() []<-chan struct{}
	Producing(before time.Time) bool
	Receiving() bool
	Awaited(ctx context.Context, group string) map[string]time.Duration
	FinishProducing(ctx context.Context)

	// Requests that need no connection.
	Answer(ctx context.Context, q kmsg.Request) (kmsg.Response, error)
	Produce(ctx context.Context, topic string, partition int32, acks int16, batch []byte) (int64, error)
	AutoCreate(topics []string)

	// Faults that the broker survives.
	CloseClientConnections()
	Pause()
	Resume()

	// The ways in which the broker ends.
	Crash()
	PowerOff()
	Halt()
	MoveLeaderships(ctx context.Context) error
	Shutdown(ctx context.Context) error
	Close() error
}

// startLiveBroker starts a broker, and returns when it listens.
func startLiveBroker(config broker.Config) (*liveBroker, error) {
	s, err := server.Start(config)
	if err != nil {
		return nil, err
	}
	return &liveBroker{
		brokerServer:       s,
		DB:                 s.DB,
		Replicas:           s.Replicas,
		Controller:         s.Controller,
		Listeners:          s.Config.Listeners,
		ControlledShutdown: s.Settings.ControlledShutdownEnable,
	}, nil
}
