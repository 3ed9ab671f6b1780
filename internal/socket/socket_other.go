//go:build !unix

package socket

import (
	"io"
	"net"
)

// arrived reads until the connection's deadline.
func arrived(c net.Conn) io.Reader { return c }

// hungUp cannot know on this system: only a failed read or write shows it.
func hungUp(net.Conn) bool { return false }
