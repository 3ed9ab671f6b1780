package socket

import (
	"context"
	"net"
)

type peerKey struct{}

// WithPeer returns a context for the requests of a connection, which knows the address of its client.
func WithPeer(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, peerKey{}, c.RemoteAddr())
}

// Peer returns the address of the client, or nil if it has not come over TCP. Each connection has a pointer of its own.
func Peer(ctx context.Context) *net.TCPAddr {
	address, _ := ctx.Value(peerKey{}).(*net.TCPAddr)
	return address
}
