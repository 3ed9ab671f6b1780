package kfake

import (
	"context"
	"crypto/tls"
	"net"
	"strconv"
	"sync"

	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/protocol/network"
)

// VirtualNetwork connects clients and brokers in memory, as testing/synctest needs it. The
// zero value is ready for use.
type VirtualNetwork struct {
	once  sync.Once
	pipes *network.Pipes
}

func (v *VirtualNetwork) network() *network.Pipes {
	v.once.Do(func() { v.pipes = network.NewPipes() })
	return v.pipes
}

// Listen is the function for [ListenFn].
func (v *VirtualNetwork) Listen(_, address string) (net.Listener, error) {
	return v.network().Listen(address)
}

// DialContext is the dialer for clients.
func (v *VirtualNetwork) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	return v.network().Dial(ctx, address)
}

// listeners is the brokers' network, with the options [ListenFn] and [TLS].
type listeners struct {
	*network.TCP
	listen func(network, address string) (net.Listener, error)
	tls    *tls.Config
	// complete is closed when the users and ACLs exist. Clients wait for that.
	complete chan struct{}
}

func (n *listeners) Listen(address string) (l net.Listener, err error) {
	if n.listen != nil {
		l, err = n.listen("tcp", address)
	} else {
		l, err = n.TCP.Listen(address)
	}
	if err != nil {
		return nil, err
	}
	if n.tls != nil {
		l = tls.NewListener(l, n.tls)
	}
	return socket.Hold(l, n.complete), nil
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
