package socket

import (
	"net"
	"syscall"
	"time"
)

// retryAccept is how long Accept waits for file descriptors to be closed.
const retryAccept = 50 * time.Millisecond

// Accept is l.Accept, but it waits while the process or the system has no file descriptor left.
func Accept(l net.Listener) (net.Conn, error) {
	for {
		conn, err := l.Accept()
		if !OutOfFiles(err) {
			return conn, err
		}
		time.Sleep(retryAccept) //nolint:forbidigo // Closing the listener ends the loop.
	}
}

// OutOfFiles reports whether an error means that no file descriptor is left.
func OutOfFiles(err error) bool { return Is(err, syscall.EMFILE) || Is(err, syscall.ENFILE) }
