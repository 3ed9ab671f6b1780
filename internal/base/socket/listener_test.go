package socket_test

import (
	"errors"
	"net"
	"testing"

	"github.com/minikafka/minikafka/internal/base/socket"
)

func TestClosingAHeldListenerEndsAccept(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	held := socket.Hold(l, make(chan struct{}))
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	go held.Close()
	if _, err := held.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept has returned %v, want %v", err, net.ErrClosed)
	}
}
