package wire

import (
	"fmt"
	"io"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Decode checks the body of a request with [Scan], and decodes it.
func Decode(h Header, body []byte) (kmsg.Request, error) {
	if err := Scan(h.Key, h.Version, body); err != nil {
		return nil, err
	}
	q := kmsg.RequestForKey(h.Key)
	q.SetVersion(h.Version)
	if err := q.ReadFrom(body); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return q, nil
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
