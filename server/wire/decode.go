package wire

import (
	"fmt"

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
