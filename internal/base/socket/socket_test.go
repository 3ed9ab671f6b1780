package socket_test

import (
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/socket"
)

// connect returns both ends of a connection.
func connect(t *testing.T) (client, server net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = net.DialTimeout("tcp", l.Addr().String(), time.Minute); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	_ = server.SetDeadline(time.Now().Add(time.Minute))
	return client, server
}

// The client's system answers with a reset when data arrives for a socket that was closed.
func TestIsKnowsAReset(t *testing.T) {
	t.Parallel()
	client, server := connect(t)
	client.Close()
	var err error
	for err == nil {
		_, err = server.Write([]byte("a"))
	}
	if !socket.Is(err, syscall.ECONNRESET) && !socket.Is(err, syscall.EPIPE) {
		t.Errorf("%#v is not known as a reset", err)
	}
}

func TestSealKeepsWhatHasArrived(t *testing.T) {
	t.Parallel()
	client, server := connect(t)
	c := &socket.Conn{Conn: server}
	if _, err := client.Write([]byte("abc")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Read(make([]byte, 1)); err != nil { // so the rest has arrived too
		t.Fatal(err)
	}
	unread := c.Seal()
	c.Close()
	if rest, _ := io.ReadAll(c); !unread || string(rest) != "bc" {
		t.Errorf("unread is %v, and the rest %q; want bc", unread, rest)
	}
}
