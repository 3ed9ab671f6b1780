package socket

import "sync"

// counter counts the bytes that have been read from a connection.
type counter struct {
	mu   sync.Mutex // guards the following; see [receiver]
	read int64
	// consumed is the value of read when the latest Read began, or -1 if that Read has failed.
	consumed int64
}

// receive reads from the connection, and counts.
func (c *Conn) receive(p []byte) (int, error) {
	c.count.mu.Lock()
	c.count.consumed = c.count.read
	c.count.mu.Unlock()
	c.Progress.Signal()
	n, err := c.receiver.read(c.Conn, &c.count, p)
	if err != nil {
		c.count.mu.Lock()
		c.count.consumed = -1
		c.count.mu.Unlock()
	}
	return n, err
}

// readAndCount is for connections that cannot do both in one step.
func readAndCount(read func([]byte) (int, error), count *counter, p []byte) (int, error) {
	n, err := read(p)
	count.mu.Lock()
	defer count.mu.Unlock()
	count.read += int64(n)
	return n, err
}

// Consumed returns how many bytes the reader had got when it last asked for more. A reader that only asks when it lacks
// bytes has finished with those.
func (c *Conn) Consumed() int64 {
	c.count.mu.Lock()
	defer c.count.mu.Unlock()
	return c.count.consumed
}

// Arrived returns how many bytes the connection has received, whether they have been read or not. On Windows it misses
// those of a Read that is about to return.
func (c *Conn) Arrived() int64 {
	if p, ok := c.Conn.(pipe); ok {
		return p.Arrived()
	}
	c.count.mu.Lock()
	defer c.count.mu.Unlock()
	return c.count.read + int64(unread(c.Conn))
}

// Acknowledge sends TCP's delayed acknowledgement now, for which a client with Nagle's algorithm holds back what it has
// written. Only Linux can do that.
func (c *Conn) Acknowledge() { acknowledge(c.Conn) }
