package socket_test

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/base/socket"
)

// failingListener returns its errors one after the other.
type failingListener struct {
	net.Listener
	errs []error
}

func (l *failingListener) Accept() (net.Conn, error) {
	err := l.errs[0]
	l.errs = l.errs[1:]
	return nil, err
}

func TestAcceptWaitsForFileDescriptors(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, err := socket.Accept(&failingListener{errs: []error{syscall.EMFILE, syscall.ENFILE, net.ErrClosed}})
		if !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept gave up with %v", err)
		}
	})
}
