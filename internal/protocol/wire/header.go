package wire

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Header is the header of a request (RequestHeader).
type Header struct {
	Key           int16
	Version       int16  // may be unknown
	CorrelationID int32  // belongs into the answer
	ClientID      []byte // a part of the frame; nil if null, which Kafka treats as ""
}

// ParseHeader splits a frame into header and body. It accepts unknown versions, because
// an ApiVersions request of an unknown version needs an answer. Errors are
// ErrUnknownRequest for keys that clients may not use, and ErrHeader.
func ParseHeader(frame []byte) (Header, []byte, error) {
	if len(frame) < 10 {
		return Header{}, nil, fmt.Errorf("%w: the request has %d bytes, but a header needs at least 10", ErrHeader, len(frame))
	}
	h := Header{
		Key:           int16(binary.BigEndian.Uint16(frame)),
		Version:       int16(binary.BigEndian.Uint16(frame[2:])),
		CorrelationID: int32(binary.BigEndian.Uint32(frame[4:])),
	}
	// The length has 2 bytes in flexible versions too (RequestHeader.json).
	size := int(int16(binary.BigEndian.Uint16(frame[8:])))
	rest := frame[10:]
	idFits := size <= len(rest)
	if idFits && size >= 0 {
		h.ClientID, rest = rest[:size:size], rest[size:]
	}
	if !known(h.Key) {
		return h, nil, fmt.Errorf("%w: key %d", ErrUnknownRequest, h.Key)
	}
	if !idFits {
		return h, nil, fmt.Errorf("%w: %s version %d, field ClientID: its length is %d, but only %d bytes are left; "+
			"that length is an int16 in flexible versions too", ErrHeader, kmsg.NameForKey(h.Key), h.Version, size, len(rest))
	}
	if from := requests[h.Key].flexible; from >= 0 && h.Version >= int16(from) {
		w := walker{buf: rest, left: math.MaxInt}
		if !w.tags(nil) {
			return h, nil, fmt.Errorf("%w: %s version %d, field TaggedFields: %s (%w)", ErrHeader, kmsg.NameForKey(h.Key), h.Version, w.problem, w.err)
		}
		rest = rest[w.pos:]
	}
	return h, rest, nil
}

// Retains reports whether a decoded request may refer to the body that it was decoded
// from, apart from unknown tagged fields: kmsg copies strings, but not bytes.
func Retains(key, version int16) bool {
	p, ok := find(key, version)
	return !ok || p.retains
}
