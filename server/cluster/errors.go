package cluster

import "errors"

// Errors of this package; test for them with errors.Is. Every method that acts on the
// cluster may fail with ErrClosed, and every one that waits with ErrTimeout.
var (
	// ErrOption is an option that New cannot accept.
	ErrOption = errors.New("minikafka: bad option")
	// ErrArgument is an argument that a method cannot accept.
	ErrArgument = errors.New("minikafka: bad argument")
	// ErrUnknownNode is a broker or controller that the cluster does not have.
	ErrUnknownNode = errors.New("minikafka: unknown node")
	// ErrUnknownTopic is a topic or partition that does not exist.
	ErrUnknownTopic = errors.New("minikafka: unknown topic or partition")
	// ErrRunning is a Restart of a node that is running or paused.
	ErrRunning = errors.New("minikafka: the node is running")
	// ErrNotRunning is a request to a node that is down.
	ErrNotRunning = errors.New("minikafka: the node is not running")
	// ErrPaused is a request that a paused node cannot carry out.
	ErrPaused = errors.New("minikafka: the node is paused")
	// ErrNoLeader is a partition without a running leader.
	ErrNoLeader = errors.New("minikafka: the partition has no leader")
	// ErrTimeout is a wait that took longer than Options.WaitTimeout. Its message says
	// for what, and shows the state of the cluster.
	ErrTimeout = errors.New("minikafka: timed out waiting")
	// ErrClosed is a cluster that has been closed.
	ErrClosed = errors.New("minikafka: the cluster is closed")
	// ErrInUse is a data directory that another cluster uses.
	ErrInUse = errors.New("minikafka: the data directory is in use")
	// ErrDataDir is a data directory that is damaged, cannot be written, or does not fit the options.
	ErrDataDir = errors.New("minikafka: cannot use the data directory")
	// ErrInvariant is a broken promise of the cluster: a bug of minikafka, not of the
	// test.
	ErrInvariant = errors.New("minikafka: invariant broken, please report this")
	// ErrUnsupported is what an engine cannot do. Tests skip then.
	ErrUnsupported = errors.New("minikafka: not possible with this cluster")
)
