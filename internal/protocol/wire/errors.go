package wire

import "errors"

// After each of these errors the connection is closed without an answer, as in Kafka's
// SocketServer.
var (
	// ErrFrameSize means that the length of a frame is negative or above the limit
	// (InvalidReceiveException).
	ErrFrameSize = errors.New("wire: invalid frame size")

	// ErrStopped means that [Limits.Stop] ended the wait for memory.
	ErrStopped = errors.New("wire: stopped")

	// ErrHeader means that a request header is malformed (InvalidRequestException).
	ErrHeader = errors.New("wire: malformed request header")

	// ErrUnknownRequest means that clients may not send this key or version.
	ErrUnknownRequest = errors.New("wire: unknown request")

	// ErrMalformed means that a body ends too early, or has an invalid length, count or
	// null.
	ErrMalformed = errors.New("wire: malformed request body")

	// ErrTooMany means that an array has more than [MaxArrayElements], or a struct more
	// than [MaxTaggedFields].
	ErrTooMany = errors.New("wire: too many elements in request body")

	// ErrTooLarge means that decoding a body would take more than [MaxAllocation], or
	// that an answer has more than 2 GiB.
	ErrTooLarge = errors.New("wire: too large")
)
