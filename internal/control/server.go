package control

import (
	"encoding/json"
	"net"
	"time"
)

// Serve answers requests until stop is called, which returns after the last answer.
func (c *Socket) Serve(do func(Request) Response) (stop func()) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			conn, err := c.listener.Accept()
			if err != nil {
				break
			}
			c.requests.Go(func() { answer(conn, do) })
		}
		c.requests.Wait()
	}()
	return func() {
		c.Close()
		<-ended
	}
}

// answer reads one request and writes its response.
func answer(conn net.Conn, do func(Request) Response) {
	defer conn.Close()
	// A client that has connected sends its request at once.
	_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	var req Request
	if err := json.NewDecoder(conn).Decode(&req); err != nil {
		return // see alive
	}
	// If the client has gone, the command was executed all the same.
	_ = json.NewEncoder(conn).Encode(do(req))
}
