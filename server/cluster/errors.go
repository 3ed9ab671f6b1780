package cluster

import (
	"errors"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/storage/datadir"
)

// Errors of this package; test for them with errors.Is. Every method that acts on the
// cluster may fail with ErrClosed, and every one that waits with ErrTimeout.
var (
	// ErrOption is an option that New cannot accept.
	ErrOption = errors.New("minikafka: bad option")
	// ErrArgument is an argument that a method cannot accept.
	ErrArgument = backstage.ErrArgument
	// ErrUnknownNode is a broker or controller that the cluster does not have.
	ErrUnknownNode = errors.New("minikafka: unknown node")
	// ErrUnknownTopic is a topic or partition that does not exist.
	ErrUnknownTopic = backstage.ErrUnknownTopic
	// ErrRunning is a Restart of a node that is running or paused.
	ErrRunning = errors.New("minikafka: the node is running")
	// ErrNotRunning is a request to a node that is down.
	ErrNotRunning = errors.New("minikafka: the node is not running")
	// ErrPaused is a request that a paused node cannot carry out.
	ErrPaused = errors.New("minikafka: the node is paused")
	// ErrNoLeader is a partition without a running leader.
	ErrNoLeader = backstage.ErrNoLeader
	// ErrTimeout is a wait that took longer than Options.WaitTimeout. Its message says
	// for what, and shows the state of the cluster.
	ErrTimeout = backstage.ErrTimeout
	// ErrClosed is a cluster that has been closed.
	ErrClosed = backstage.ErrClosed
	// ErrInUse is a data directory that another cluster uses.
	ErrInUse = datadir.ErrInUse
	// ErrDataDir is a data directory that is damaged, cannot be written, or does not fit the options.
	ErrDataDir = datadir.ErrRefused
	// ErrInvariant is a broken promise of the cluster: a bug of minikafka, not of the
	// test.
	ErrInvariant = errors.New("minikafka: invariant broken, please report this")
)
