package network

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// pipeBuffer is the number of bytes that a connection buffers each way before its writer
// waits.
const pipeBuffer = 256 << 10

// stream is one direction of a connection: a bounded buffer between the writing
// and the reading end.
type stream struct {
	mu      sync.Mutex // guards the fields below
	changed sync.Cond
	buf     []byte // a ring, which grows up to pipeBuffer
	start   int    // of the unread bytes
	size    int    // of the unread bytes
	total   int64  // of all bytes, read or not

	finished    bool // nothing more will be written: EOF after the last byte
	writeClosed bool // the writing end is closed
	readClosed  bool // the reading end is closed
	broken      bool // reset
	dropped     int  // unread bytes at the reset
	// unaware is set while the writer cannot know that the reading end is closed. Over TCP it learns that from a reset, and
	// after a clean close only its next write causes one. So that write succeeds, and its bytes vanish.
	unaware bool

	readDeadline, writeDeadline deadline
}

type deadline struct {
	timer   *time.Timer
	expired bool
}

func newStream() *stream {
	s := &stream{}
	s.changed.L = &s.mu
	return s
}

func (s *stream) read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case s.readClosed:
			return 0, net.ErrClosed
		case s.readDeadline.expired:
			return 0, os.ErrDeadlineExceeded
		case s.broken:
			return 0, syscall.ECONNRESET
		case len(p) == 0:
			return 0, nil
		case s.size > 0:
			n := s.take(p)
			s.changed.Broadcast()
			return n, nil
		case s.finished:
			return 0, io.EOF
		}
		s.changed.Wait()
	}
}

func (s *stream) write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	written := 0
	for {
		switch {
		case s.writeClosed:
			return written, net.ErrClosed
		case s.writeDeadline.expired:
			return written, os.ErrDeadlineExceeded
		case s.broken:
			return written, syscall.ECONNRESET
		case s.unaware && !s.finished && len(p) <= pipeBuffer:
			s.unaware = len(p) == 0
			return len(p), nil
		case s.readClosed, s.finished:
			s.unaware = false
			return written, syscall.EPIPE
		case written == len(p):
			return written, nil
		case s.size < pipeBuffer:
			written += s.put(p[written:])
			s.changed.Broadcast()
			if written == len(p) {
				return written, nil
			}
		default:
			s.changed.Wait()
		}
	}
}

// take moves bytes out of the ring; s.mu is held and the ring is not empty.
func (s *stream) take(p []byte) int {
	n := copy(p, s.buf[s.start:min(s.start+s.size, len(s.buf))])
	if n < s.size && n < len(p) {
		n += copy(p[n:], s.buf[:s.size-n])
	}
	s.start = (s.start + n) % len(s.buf)
	s.size -= n
	return n
}

// put moves bytes into the ring, as many as fit; s.mu is held.
func (s *stream) put(p []byte) int {
	if free := len(s.buf) - s.size; free < len(p) && len(s.buf) < pipeBuffer {
		s.grow(s.size + len(p))
	}
	n := min(len(p), len(s.buf)-s.size)
	first := copy(s.buf[(s.start+s.size)%len(s.buf):], p[:n])
	copy(s.buf, p[first:n])
	s.size += n
	s.total += int64(n)
	return n
}

// grow makes the ring hold at least want bytes, or as many as it may.
func (s *stream) grow(want int) {
	size := max(len(s.buf), 4<<10)
	for size < want && size < pipeBuffer {
		size *= 2
	}
	buf := make([]byte, size)
	kept := s.size
	if kept > 0 {
		s.take(buf[:kept])
	}
	s.buf, s.start, s.size = buf, 0, kept
}

// closeRead closes the reading end. unread reports whether bytes were left, already
// whether it was closed before. With quietly, the next write succeeds unless bytes were left.
func (s *stream) closeRead(quietly bool) (unread, already bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	unread, already = s.size > 0, s.readClosed
	if !already {
		s.unaware = quietly && !unread
	}
	s.readClosed = true
	s.readDeadline.stop()
	s.changed.Broadcast()
	return unread, already
}

// closeWrite closes the writing end. It reports whether bytes are left that nobody reads.
func (s *stream) closeWrite() (left bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writeClosed, s.finished = true, true
	s.writeDeadline.stop()
	s.changed.Broadcast()
	return s.readClosed && s.size > 0
}

func (s *stream) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finished = true
	s.changed.Broadcast()
}

// reset drops unread bytes, and makes both ends fail. It reports whether there were any.
func (s *stream) reset() (dropped bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropped += s.size
	dropped, s.broken = s.size > 0, true
	s.buf, s.start, s.size = nil, 0, 0
	s.changed.Broadcast()
	return dropped
}

// setDeadline sets d, which is one of the stream's own.
func (s *stream) setDeadline(d *deadline, t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if (d == &s.readDeadline && s.readClosed) || (d == &s.writeDeadline && s.writeClosed) {
		return net.ErrClosed
	}
	d.stop()
	d.expired = false
	if t.IsZero() {
		return nil
	}
	wait := time.Until(t)
	if wait <= 0 {
		d.expired = true
		s.changed.Broadcast()
		return nil
	}
	var timer *time.Timer
	timer = time.AfterFunc(wait, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if d.timer == timer { // else the deadline has changed
			d.expired = true
			s.changed.Broadcast()
		}
	})
	d.timer = timer
	return nil
}

// stop stops the timer; the stream's mu is held.
func (d *deadline) stop() {
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
}
