//go:build !linux

package socket

import "net"

// fionread is FIONREAD, which asks how many bytes a socket has received.
const fionread = 0x4004667f

func acknowledge(net.Conn) {}

func queueOfPeer(net.Conn) (bytes int64, isKnown bool) { return 0, false }
