package bubble

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/minikafka/minikafka/internal/protocol/network"
)

// The first port of each bubble is one of these.
const (
	lowestPort = 10000
	firstPorts = 1000
)

// Network is a network in memory whose free ports differ from those of earlier bubbles. A kafka-go client that lacks the
// dialer uses a global transport, which keeps channels for each list of addresses. If a later bubble had the same addresses, it
// would get these channels, and Go would end the process.
type Network struct {
	*network.Pipes
	lastPort atomic.Int64
}

// NewNetwork returns a network for the bubble's cluster.
func (b *Bubble) NewNetwork() *Network {
	n := &Network{Pipes: network.NewPipes()}
	n.lastPort.Store(lowestPort + b.id.Load()%firstPorts)
	return n
}

// Listen is [network.Pipes.Listen], but replaces port 0 by the bubble's next free port.
func (n *Network) Listen(address string) (net.Listener, error) {
	host, anyPort := strings.CutSuffix(address, ":0")
	if !anyPort {
		return n.Pipes.Listen(address)
	}
	for {
		l, err := n.Pipes.Listen(fmt.Sprintf("%s:%d", host, n.lastPort.Add(1)))
		if !errors.Is(err, syscall.EADDRINUSE) {
			return l, err
		}
	}
}
