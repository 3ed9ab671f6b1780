package control

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/minikafka/minikafka/internal/socket"
	"github.com/minikafka/minikafka/server/cluster"
)

// Serve executes requests until stop is called, which returns after the last response.
func (c *Socket) Serve(do func(Request) Response) (stop func()) {
	c.do = do
	close(c.ready)
	return func() {
		c.Close()
		c.serving.Wait()
	}
}

func (c *Socket) accept() {
	for {
		conn, err := socket.Accept(c.listener)
		if err != nil {
			return
		}
		c.serving.Go(func() { answer(conn, c.doWhenReady) })
	}
}

// doWhenReady executes a request when the cluster has started. A ping does not wait for that.
func (c *Socket) doWhenReady(req Request) Response {
	if req.Verb == ping {
		return Response{}
	}
	select {
	case <-c.ready:
		return c.do(req)
	default:
	}
	var timeout <-chan time.Time
	if req.Timeout > 0 {
		timeout = time.After(req.Timeout)
	}
	select {
	case <-c.ready:
		return c.do(req)
	case <-timeout:
		return failure(fmt.Errorf("%w: the cluster is still starting", cluster.ErrTimeout))
	case <-c.closed:
		return failure(fmt.Errorf("%w: it could not start", cluster.ErrClosed))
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
	if len(resp.Packed) > 0 {
		_, _ = conn.Write(resp.Packed)
	}
}
