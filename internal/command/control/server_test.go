package control

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestMayBeSlowUntilTheSocketCloses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Socket{closed: make(chan struct{})}
		begin := func() net.Conn {
			client, server := net.Pipe()
			t.Cleanup(func() { client.Close() })
			go c.answer(server)
			_, err := io.WriteString(client, `{"verb":`)
			must(t, err)
			return client
		}
		slow, silent := begin(), begin()
		time.Sleep(time.Hour)
		_, err := io.WriteString(slow, `"ping"}`)
		must(t, err)
		if resp, err := readResponse(slow); err != nil || resp.Error != "" {
			t.Errorf("the slow client gets %+v, %v", resp, err)
		}
		close(c.closed)
		if resp, err := readResponse(silent); !resp.Usage {
			t.Errorf("the silent client gets %+v, %v", resp, err)
		}
	})
}

func TestSuspendedClientDelaysTheEndOnlyBriefly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Socket{closed: make(chan struct{})}
		begin := func() net.Conn {
			client, server := net.Pipe()
			t.Cleanup(func() { client.Close() })
			c.serving.Go(func() { c.answer(server) })
			_, err := io.WriteString(client, `{"verb":"ping"}`)
			must(t, err)
			return client
		}
		resumed, suspended := begin(), begin()
		time.Sleep(time.Hour)
		close(c.closed)
		time.Sleep(lastTransferWithin - time.Millisecond)
		if _, err := readResponse(resumed); err != nil {
			t.Errorf("the client that has resumed in time gets %v", err)
		}
		time.Sleep(2 * time.Millisecond)
		if _, err := readResponse(suspended); err == nil {
			t.Error("the socket has waited longer for the suspended client")
		}
		c.serving.Wait()
	})
}
