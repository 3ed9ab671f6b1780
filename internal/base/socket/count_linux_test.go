package socket

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"
)

// connected returns both ends of a new connection.
func connected(t *testing.T, address string) (client net.Conn, server *Conn) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Skipf("this system lacks the address: %v", err)
	}
	defer l.Close()
	client, err = new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = accepted.Close() })
	return client, &Conn{Conn: accepted}
}

// fillBuffers writes until TCP takes no more.
func fillBuffers(t *testing.T, c net.Conn) (written int64) {
	chunk := make([]byte, 1<<20)
	for !congested(c) {
		_ = c.SetWriteDeadline(time.Now().Add(10 * time.Millisecond))
		n, err := c.Write(chunk)
		written += int64(n)
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatal(err)
		}
	}
	return written
}

func TestSentIncludesTheQueueOfTheClient(t *testing.T) {
	t.Parallel()
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(address, func(t *testing.T) {
			client, server := connected(t, address)
			if sent := server.Sent(); sent != 0 {
				t.Errorf("a new connection has sent %d", sent)
			}
			written := fillBuffers(t, client)
			if sent := server.Sent(); sent < written || sent > 2*written {
				t.Errorf("got %d after %d bytes", sent, written)
			}
			_ = client.Close()
			if sent := server.Sent(); sent < written || server.HungUp() {
				t.Errorf("got %d, want %d bytes and a close that has not arrived yet", sent, written)
			}
		})
	}
}

// distant is a connection whose other end the kernel cannot look up.
type distant struct{ *net.TCPConn }

func (distant) RemoteAddr() net.Addr { return nil }

func TestSentAssumesAFullQueueOfADistantClient(t *testing.T) {
	t.Parallel()
	client, server := connected(t, "127.0.0.1:0")
	server.Conn = distant{server.Conn.(*net.TCPConn)}
	if sent := server.Sent(); sent != 0 {
		t.Errorf("a new connection has sent %d", sent)
	}
	fillBuffers(t, client)
	if sent := server.Sent(); sent <= usualSendBuffer {
		t.Errorf("got %d", sent)
	}
}
