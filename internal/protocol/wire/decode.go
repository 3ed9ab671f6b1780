package wire

import (
	"fmt"
	"io"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Decode checks that the body of a request is safe to decode, and decodes it.
func Decode(h Header, body []byte) (kmsg.Request, error) {
	q, _, err := DecodeWithSurplus(h, body)
	return q, err
}

// DecodeWithSurplus is like [Decode], and also returns the number of bytes that it has ignored after the last field.
func DecodeWithSurplus(h Header, body []byte) (q kmsg.Request, surplus int, err error) {
	surplus, err = scan(h.Key, h.Version, body)
	if err != nil {
		return nil, 0, err
	}
	q = kmsg.RequestForKey(h.Key)
	q.SetVersion(h.Version)
	if err := q.ReadFrom(body); err != nil {
		return nil, 0, fmt.Errorf("%w: %s version %d: %w", ErrMalformed, kmsg.NameForKey(h.Key), h.Version, err)
	}
	return q, surplus, nil
}

// DecodeProduce decodes a frame if it is a valid Produce request. Otherwise q is nil.
func DecodeProduce(frame []byte) (clientID string, q kmsg.Request) {
	h, body, err := ParseHeader(frame)
	if err == nil && kmsg.Key(h.Key) == kmsg.Produce {
		q, _ = Decode(h, body)
	}
	return string(h.ClientID), q
}

// Frames returns the frames of a reader until the first error.
func Frames(r io.Reader, maxBytes int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for {
			if frame, err := ReadFrame(r, Limits{MaxBytes: maxBytes}); err != nil || !yield(frame) {
				return
			}
		}
	}
}
