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
