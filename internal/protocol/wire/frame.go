package wire

import (
	"encoding/binary"
	"fmt"
	"io"
)

// ChunkSize is the most that ReadFrame allocates before the first byte of a frame arrives.
const ChunkSize = 64 << 10

// growth is the size of the next allocation, relative to the bytes that have arrived.
const growth = 4

// Limits are the limits of ReadFrame for one connection.
type Limits struct {
	// MaxBytes is the largest frame that is read (socket.request.max.bytes).
	MaxBytes int

	// Budget is shared by the connections of a broker; nil means no limit.
	Budget *Budget

	// Stop ends a wait for the budget when it is closed. To end a read, close the
	// connection.
	Stop <-chan struct{}

	// Begun, if not nil, is called after the length of a frame was read: the connection
	// is no longer idle.
	Begun func()

	// Reuse, if not nil, may become the memory of the frame.
	Reuse []byte

	// Received is how many bytes the connection's earlier frames had. A frame may grow to that size at
	// once, which saves a busy producer's records from being copied.
	Received int
}

// ReadFrame reads one frame: a length of 4 bytes, and that many bytes, which it returns.
// Return them to the budget with [Budget.Release].
//
// A false length costs no memory: the frame grows while its bytes arrive. A frame above
// [ChunkSize] takes its length from the budget after its first ChunkSize bytes, all at
// once, so that no reader holds a share while it waits for another.
//
// ReadFrame returns io.EOF if the connection ends between two frames,
// io.ErrUnexpectedEOF if it ends within one, ErrFrameSize, ErrStopped, or the connection's
// error. Use a bufio.Reader to save a system call for each small frame.
func ReadFrame(conn io.Reader, limits Limits) ([]byte, error) {
	size, err := readSize(conn, limits)
	if err != nil {
		return nil, err
	}
	if limits.Begun != nil {
		limits.Begun()
	}
	buf, err := fill(conn, limits.Reuse[:0], min(size, ChunkSize))
	if err != nil || len(buf) == size {
		return buf, err
	}
	if limits.Budget != nil && !limits.Budget.take(size, limits.Stop) {
		return nil, ErrStopped
	}
	for len(buf) < size {
		next := min(size, max(growth*len(buf), cap(buf), limits.Received))
		if buf, err = fill(conn, buf, next); err != nil {
			limits.Budget.Release(size)
			return nil, err
		}
	}
	return buf, nil
}

func readSize(conn io.Reader, limits Limits) (int, error) {
	var b [4]byte
	if _, err := io.ReadFull(conn, b[:]); err != nil {
		return 0, err
	}
	size := int(int32(binary.BigEndian.Uint32(b[:])))
	if size < 0 || size > limits.MaxBytes {
		return 0, fmt.Errorf("%w: %d bytes, the limit is %d", ErrFrameSize, size, limits.MaxBytes)
	}
	return size, nil
}

// fill reads until buf is n bytes long. It allocates no more than that.
func fill(conn io.Reader, buf []byte, n int) ([]byte, error) {
	if cap(buf) < n {
		buf = append(make([]byte, 0, n), buf...)
	}
	_, err := io.ReadFull(conn, buf[len(buf):n])
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, err
	}
	return buf[:n], nil
}
