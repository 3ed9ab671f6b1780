package control

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"sync"
	"time"
)

// Serve answers requests until stop is called, which returns after the last answer.
func (c *Socket) Serve(do func(Request) Response) (stop func()) {
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := c.listener.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { answer(conn, do) })
		}
	})
	return func() {
		c.Close()
		serving.Wait()
	}
}

// answer reads one request and writes its response.
func answer(conn net.Conn, do func(Request) Response) {
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second)) // a client sends its request at once
	var req Request
	var resp Response
	in := json.NewDecoder(conn)
	in.DisallowUnknownFields()
	if err := in.Decode(&req); err != nil {
		resp = failure(badRequest(`%v: send a line such as {"verb":"crash","args":["1"]}`, err))
	} else {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		if req.Version >= 1 {
			_ = conn.SetReadDeadline(time.Time{})
			go func() {
				defer cancel()
				_, _ = io.Copy(io.Discard, conn) // until either side closes
			}()
		}
		resp = do(req.WithContext(ctx))
	}
	_ = json.NewEncoder(conn).Encode(resp) // the client may have gone
}
